import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import * as v from "valibot";
import { CodedError, systemCode } from "../../../core/errors.ts";
import { jsonOrNull } from "../../../host/files/attempt.ts";
import { readText } from "../../../host/files/text-file.ts";
import type { Variables } from "../client/kubeconfig-files.ts";

export interface RegistryLogin {
  readonly username: string;
  readonly password: string;
}

/** With this user name, Docker's password is an OAuth refresh token. */
export const TOKEN_USER = "<token>";
export const DOCKER_HUB = "docker.io";
/** Docker stores the login of its own registry under this name. */
const HUB_KEY = "https://index.docker.io/v1/";
const HELPER_MS = 30_000;

const text = v.nullish(v.string(), "");
const ConfigSchema = v.object({
  auths: v.nullish(
    v.record(v.string(), v.object({ auth: text, username: text, password: text, identitytoken: text })),
    {},
  ),
  credHelpers: v.nullish(v.record(v.string(), v.string()), {}),
  credsStore: text,
});
const HelperSchema = v.object({ Username: v.string(), Secret: v.string() });

/** Returns the login that `docker login` has stored for a registry, if any. @throws CodedError NR-HOST-REGISTRY */
export async function storedLogin(host: string, env: Variables): Promise<RegistryLogin | null> {
  const path = join(env["DOCKER_CONFIG"] || join(env["HOME"] ?? "/", ".docker"), "config.json");
  if (!existsSync(path)) return null;
  const parsed = v.safeParse(ConfigSchema, jsonOrNull(readText(path).trim() || "{}"));
  if (!parsed.success) throw loginError(host, `${path} is not a valid Docker configuration`);
  const { auths, credHelpers, credsStore } = parsed.output;
  const key = host === DOCKER_HUB ? HUB_KEY : host;
  const helper = credHelpers[key] ?? credsStore;
  const helped = helper === "" ? null : await askHelper(`docker-credential-${helper}`, key, env);
  if (helped) return helped;

  const entry =
    auths[key] ?? Object.entries(auths).find(([name]) => name.replace(/^https?:\/\/|\/.*/g, "") === host)?.[1];
  if (!entry) return null;
  if (entry.identitytoken !== "") return { username: TOKEN_USER, password: entry.identitytoken };
  const [, username = entry.username, password = entry.password] =
    /^(.*?):(.*)$/s.exec(Buffer.from(entry.auth, "base64").toString()) ?? [];
  return password === "" ? null : { username, password };
}

/** Errors never quote the helper's output, which may hold a password. */
async function askHelper(program: string, key: string, env: Variables): Promise<RegistryLogin | null> {
  const asked = promisify(execFile)(program, ["get"], { env, timeout: HELPER_MS, killSignal: "SIGKILL" });
  asked.child.stdin?.on("error", () => undefined).end(key); // The helper's exit code reports the failure.
  try {
    const { Username, Secret } = v.parse(HelperSchema, JSON.parse((await asked).stdout));
    return Secret === "" ? null : { username: Username, password: Secret };
  } catch (thrown) {
    if ((thrown as { stdout?: string }).stdout?.includes("credentials not found")) return null;
    throw loginError(key, `${program} ${systemCode(thrown) === "ENOENT" ? "is not installed" : "gave no credentials"}`);
  }
}

function loginError(host: string, why: string): CodedError {
  return new CodedError("NR-HOST-REGISTRY", `can't read your login for ${host}: ${why}`, {
    hint: `Check that docker login ${host} works.`,
  });
}

/** Encodes a login for HTTP's Basic scheme and for Docker's configuration. */
export function encodedLogin({ username, password }: RegistryLogin): string {
  return Buffer.from(`${username}:${password}`).toString("base64");
}
