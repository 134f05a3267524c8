import { existsSync, readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Boot } from "./protocol.ts";
import { type Difference, restoredText } from "./shared-text.ts";
import type { SupervisorContext } from "./supervised-program.ts";

/** The files in the Secrets of an exported network. Each is compressed, and cut into pieces that end in .0, .1 and so on. */
export const EXPORTED = { shared: "shared", own: "own" } as const;

/** A placeholder in an exported network's files for the wildcard address, which differs between IPv4 and IPv6. */
export const LISTEN_PLACEHOLDER = "240.255.0.0";

/** The prefix of the supervisor's variables that belong to its node. They come from a Secret of the user's. */
export const NODE_VARIABLE = "NOMOS_RUN_NODE_ENV_";

/** Reads the boot instructions of an exported node; null if the folder has none. */
export function readExportedBoot(folder: string, release: string, env: SupervisorContext["env"]): Boot | null {
  const [shared, own] = [EXPORTED.shared, EXPORTED.own].map((name) => readPieces(join(folder, name)));
  if (!shared || !own) return null;
  const text = restoredText(shared, JSON.parse(own) as Difference);
  const { placeholders = {} } = JSON.parse(text) as Boot;
  const boot = JSON.parse(withAddresses(text, placeholders, release, env)) as Boot;
  const secrets = Object.entries(env).flatMap(([name, value = ""]) =>
    name.startsWith(NODE_VARIABLE) ? [[name.slice(NODE_VARIABLE.length), value] as const] : [],
  );
  return { ...boot, launch: { ...boot.launch, env: { ...boot.launch.env, ...Object.fromEntries(secrets) } } };
}

function readPieces(path: string): string | null {
  const pieces: Buffer[] = [];
  while (existsSync(`${path}.${pieces.length}`)) pieces.push(readFileSync(`${path}.${pieces.length}`));
  return pieces.length === 0 ? null : gunzipSync(Buffer.concat(pieces)).toString();
}

/**
 * Replaces placeholders with the addresses of Services, which the kubelet passes as variables.
 * @param placeholders the names of nodes, by their placeholders
 */
export function withAddresses(
  text: string,
  placeholders: Readonly<Record<string, string>>,
  release: string,
  env: SupervisorContext["env"],
): string {
  const addresses = new Map<string, string>();
  for (const [placeholder, node] of Object.entries(placeholders)) {
    const service = `${release}-${node}`;
    const address = env[`${service.toUpperCase().replaceAll("-", "_")}_SERVICE_HOST`];
    if (address === undefined) throw new Error(`the Service ${service} doesn't exist yet`);
    addresses.set(placeholder, address).set(LISTEN_PLACEHOLDER, isIPv6(address) ? "::" : "0.0.0.0");
  }
  const replace = (found: string, protocol: string, placeholder: string, port: string) => {
    const address = addresses.get(placeholder);
    if (address === undefined) return found;
    if (!isIPv6(address)) return protocol + address + port;
    return port === "" ? protocol.replace("4", "6") + address : `[${address}]${port}`;
  };
  return text.replaceAll(/(\/ip4\/|(?<!\d))(\d{1,3}(?:\.\d{1,3}){3})(:\d+|)/g, replace);
}
