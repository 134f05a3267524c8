import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import { writeFileAtomically } from "../../files/atomic-files.ts";
import { attempt, jsonOrNull } from "../../files/attempt.ts";

/** The address of a Docker Engine and the settings for connecting to it. */
export interface EngineAddress {
  /** For example `unix:///var/run/docker.sock`, `tcp://10.0.0.5:2376` or `ssh://me@host`. */
  readonly url: string;
  /** Folder with `ca.pem`, `cert.pem` and `key.pem` if the engine uses TLS. */
  readonly certificates?: string;
  /** The source of the address, for messages: a variable, a context or "the default location". */
  readonly from: string;
  /** The timeout from DOCKER_CLIENT_TIMEOUT, if it is set. */
  readonly patienceMs?: number;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** Default TCP ports of an engine, without and with TLS. */
const PLAIN_PORT = "2375";
const TLS_PORT = "2376";
/** The upper limit for DOCKER_CLIENT_TIMEOUT. Anything longer is probably a mistake. */
const MAX_SECONDS = 3_600;

/**
 * Returns the address of the engine that the Docker CLI would use: DOCKER_HOST, then the context in DOCKER_CONTEXT or
 * in the user's configuration, then the default sockets, including the rootless one.
 * @throws CodedError NR-DOCKER-ADDRESS for an unknown context or an invalid address
 */
export function engineAddress(env: Environment): EngineAddress {
  const patienceMs = clientTimeoutOf(env);
  return { ...namedAddress(env), ...(patienceMs !== undefined && { patienceMs }) };
}

function namedAddress(env: Environment): EngineAddress {
  const host = env["DOCKER_HOST"] ?? "";
  const configuration = env["DOCKER_CONFIG"] || join(env["HOME"] ?? "", ".docker");
  if (host !== "") {
    const isSecure = (env["DOCKER_TLS_VERIFY"] ?? "") !== "" || host.endsWith(`:${TLS_PORT}`);
    // The path must be absolute because processes with other working folders use it too.
    const certificates = resolve(env["DOCKER_CERT_PATH"] || configuration);
    return checked({ url: host, from: "DOCKER_HOST", ...(isSecure && host.startsWith("tcp:") && { certificates }) });
  }
  const named = env["DOCKER_CONTEXT"] || currentContext(configuration);
  if (named !== "" && named !== "default") return contextAddress(configuration, named);
  const usual = [
    "/var/run/docker.sock",
    join(env["XDG_RUNTIME_DIR"] ?? "/nonexistent", "docker.sock"),
    join(env["HOME"] ?? "/nonexistent", ".docker/run/docker.sock"),
  ];
  return { url: `unix://${usual.find((path) => existsSync(path)) ?? usual[0]}`, from: "the default location" };
}

/** Returns true if the engine publishes ports on this machine, as one behind a local socket does. */
export function isLocalSocket({ url }: EngineAddress): boolean {
  return url.startsWith("unix://");
}

/** Returns the host in an engine's address; 127.0.0.1 for a local socket. */
export function engineHost({ url }: EngineAddress): string {
  return url.startsWith("unix://") ? "127.0.0.1" : hostOf(new URL(url));
}

/** Returns the host and port of a `tcp://` address. */
export function tcpPlace({ url, certificates }: EngineAddress): { readonly host: string; readonly port: number } {
  const address = new URL(url);
  const port = address.port || (certificates === undefined ? PLAIN_PORT : TLS_PORT);
  return { host: hostOf(address), port: Number(port) };
}

/** Returns the ssh arguments for an `ssh://` address, and the path of the engine's socket if the address has one. */
export function sshPlace(url: string): { readonly destination: readonly string[]; readonly socket: string | null } {
  const address = new URL(url);
  const user = address.username === "" ? "" : `${decodeURIComponent(address.username)}@`;
  return {
    destination: [...(address.port === "" ? [] : ["-p", address.port]), "--", `${user}${hostOf(address)}`],
    socket: ["", "/"].includes(address.pathname) ? null : decodeURIComponent(address.pathname),
  };
}

function checked(address: EngineAddress): EngineAddress {
  const { url } = address;
  const form = /^(unix|tcp|ssh):\/\//.exec(url)?.[1];
  if (form === "unix") return address;
  const place = form !== undefined && URL.canParse(url) ? new URL(url) : null;
  if (place && place.password !== "") {
    throw new CodedError("NR-DOCKER-ADDRESS", `${address.from} contains a password, which would appear in every log`, {
      hint: "Remove the password. ssh authenticates with your keys, and TLS with the certificates in DOCKER_CERT_PATH.",
      at: address.from,
    });
  }
  if (place && place.hostname !== "") return address;
  const message = `${address.from}: ${JSON.stringify(url)} is not the address of a Docker Engine`;
  const hint = "Use the form unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST.";
  throw new CodedError("NR-DOCKER-ADDRESS", message, { hint, at: address.from });
}

/** Returns the host without the brackets that URLs put around IPv6 addresses. */
function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.+)\]$/, "$1");
}

/** Reads DOCKER_CLIENT_TIMEOUT, a number of seconds as in Docker's Python tools, and returns milliseconds. */
function clientTimeoutOf(env: Environment): number | undefined {
  const written = env["DOCKER_CLIENT_TIMEOUT"] ?? "";
  if (written === "") return undefined;
  const seconds = Number(written);
  if (seconds > 0 && seconds <= MAX_SECONDS) return seconds * 1_000;
  throw new CodedError(
    "NR-DOCKER-ADDRESS",
    `DOCKER_CLIENT_TIMEOUT must be a number of seconds above 0 and up to ${MAX_SECONDS}, not ${JSON.stringify(written)}`,
    { hint: "Set DOCKER_CLIENT_TIMEOUT to a timeout such as 60, or unset it.", at: "DOCKER_CLIENT_TIMEOUT" },
  );
}

function currentContext(configuration: string): string {
  const config = readJson(join(configuration, "config.json")) as { currentContext?: unknown } | null;
  const name = config?.currentContext;
  return typeof name === "string" ? name : "";
}

function contextAddress(configuration: string, name: string): EngineAddress {
  const id = createHash("sha256").update(name).digest("hex");
  const path = join(configuration, "contexts/meta", id, "meta.json");
  const meta = readJson(path) as { Endpoints?: { docker?: { Host?: unknown } } } | null;
  const url = meta?.Endpoints?.docker?.Host;
  if (typeof url !== "string") {
    throw new CodedError("NR-DOCKER-ADDRESS", `the Docker context ${JSON.stringify(name)} doesn't exist`, {
      hint: `Create the context, or choose another with DOCKER_CONTEXT or "docker context use". Its settings would be in ${path}.`,
    });
  }
  const certificates = resolve(configuration, "contexts/tls", id, "docker");
  return checked({ url, from: `context ${name}`, ...(existsSync(certificates) && { certificates }) });
}

/** Returns null if the file is missing or unreadable. */
function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch (error) {
    if (["ENOENT", "ENOTDIR", "EACCES"].includes(systemCode(error) ?? "")) return null;
    if (!(error instanceof SyntaxError)) throw error;
    throw new CodedError("NR-DOCKER-ADDRESS", `${path} is not valid JSON: ${errorText(error)}`, {
      hint: "Fix or remove the file; the Docker CLI can't read it either.",
      cause: error,
    });
  }
}

/** Command-line options that pass an engine's address to a helper process. */
export const ENGINE_OPTIONS = { engine: { type: "string" }, certificates: { type: "string" } } as const;

export function engineArguments({ url, certificates }: EngineAddress): readonly string[] {
  return ["--engine", url, ...(certificates === undefined ? [] : ["--certificates", certificates])];
}

export function addressFromOptions(options: { engine?: string; certificates?: string }): EngineAddress {
  const { engine: url = "", certificates } = options;
  return { url, from: "the run", ...(certificates !== undefined && { certificates }) };
}

const ENGINE_FILE = "engine.json";

/** Records a run's engine in its folder, so `down` finds it even after the environment or the context has changed. */
export async function recordEngine(folder: string, { url, certificates }: EngineAddress): Promise<void> {
  await writeFileAtomically(join(folder, ENGINE_FILE), `${JSON.stringify({ url, certificates }, null, 2)}\n`);
}

/** Reads the address that {@link recordEngine} saved; null if the run has none. */
export function recordedEngine(folder: string): EngineAddress | null {
  const text = attempt(() => readFileSync(join(folder, ENGINE_FILE), "utf8"), ["ENOENT"]);
  const { url, certificates } = (jsonOrNull(text ?? "") ?? {}) as Partial<EngineAddress>;
  if (typeof url !== "string") return null;
  return { url, from: ENGINE_FILE, ...(typeof certificates === "string" && { certificates }) };
}
