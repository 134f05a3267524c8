/**
 * Runs nodes from configuration files that the user supplies. Only the settings that tie a node to a machine are
 * replaced.
 */

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, must } from "../../../core/errors.ts";
import type { Binding } from "../../../model/backend/binding.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Json } from "../../../model/plan.ts";
import { isObject, merge } from "../../merge.ts";
import type { NetworkPlan } from "../../real/network.ts";
import type { NodeDialect } from "../dialect.ts";
import { identityConfig, placeConfig } from "../files/config.ts";
import type { ChainFiles, ChainSource } from "../files/definition.ts";
import { DEPLOYMENT_FILE, keyedNodes, USER_FILE } from "../files/files.ts";
import { NODE_DIALECTS } from "../generations/releases.ts";
import { entriesOf, parseYaml, patched, readText, valueAt, writeYaml } from "./document.ts";

const LAYOUT = `--node-files takes a folder with ${DEPLOYMENT_FILE} and a file for each node: node-1.yaml, node-2.yaml and so on.`;
/**
 * The run replaces each of these settings entirely, because the user's values could point a test node at other hosts or
 * at real state.
 */
const REPLACED = [
  "network.backend.swarm.nat",
  "cryptarchia.network.bootstrap.ibd.peers",
  "storage.backend.folder_name",
  "time",
  "tracing",
];

interface FinishedNode {
  readonly config: Json;
  readonly keystore: readonly RenderedFile[];
}

/**
 * Reads the files of a network with this many nodes.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-CONFIG
 */
export async function readFinished(folder: string, count: number): Promise<ChainSource> {
  const path = join(folder, DEPLOYMENT_FILE);
  const text = await readText(path, LAYOUT);
  const parsed = parseYaml(text, path);
  const startMs = startOf(parsed, path);
  const given = await readNodes(folder, count);
  const define = async (plan: NetworkPlan, binding: Binding, dialect: NodeDialect): Promise<ChainFiles> => {
    const nodes = keyedNodes(plan, binding);
    const deployment = patched(text, plan.chain?.deploymentPatch);
    const filesOf = (name: string, patch?: Json) => {
      const index = nodes.findIndex(({ bound }) => bound.name === name);
      const { config, keystore } = must(given[index], `the file of ${name}`);
      const own = must(nodes[index], name);
      const place = merge(placeConfig(dialect, own, nodes.toSpliced(index, 1)), identityConfig(own.keys));
      const content = writeYaml(merge(merge(config, place), patch));
      return [{ path: USER_FILE, content }, { path: DEPLOYMENT_FILE, content: deployment }, ...keystore];
    };
    return { genesisId: null, startMs, deployment, filesOf };
  };
  const reading = NODE_DIALECTS.filter(({ notes }) => notes.genesisOf(parsed).some(({ type }) => type === "mint"));
  return {
    label: `the files in ${folder}`,
    // A genesis of an unknown form only means that the run knows no notes.
    definitions: (reading.length > 0 ? reading : NODE_DIALECTS.filter(({ notes }) => !notes.keep)).map((dialect) => ({
      dialect,
      define: (plan, bound) => define(plan, bound, dialect),
    })),
  };
}

async function readNodes(folder: string, count: number): Promise<FinishedNode[]> {
  const all = (await readdir(folder)).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const names = all.filter((name) => /^node-\d+\.yaml$/.test(name));
  if (names.length !== count) {
    const message = `${folder} has files for ${counted(names.length, "node")}, but the plan has ${count}`;
    throw new CodedError("NR-NODE-CONFIG", message, { hint: LAYOUT });
  }
  const read = async (name: string) => parseYaml(await readText(join(folder, name), LAYOUT), join(folder, name));
  const readNode = async (name: string): Promise<FinishedNode> => {
    const keys = name.replace("node", "keystore");
    const config = await read(name);
    return {
      config: REPLACED.reduce<Json>((rest, path) => without(rest, path.split(".")), config),
      keystore: all.includes(keys) ? [{ path: "keystore.yaml", content: writeYaml(await read(keys)) }] : [],
    };
  };
  return await Promise.all(names.map(readNode));
}

function without(value: Json, [key = "", ...below]: readonly string[]): Json {
  if (!isObject(value)) return value;
  const { [key]: inner, ...rest } = value;
  return inner === undefined || below.length === 0 ? rest : { ...value, [key]: without(inner, below) };
}

/** Reads the time of slot 0. It follows the chain's name in the inscription of the genesis. */
function startOf(deployment: Json, path: string): number {
  const hex = valueAt(deployment, "inscription");
  const bytes = Buffer.from(typeof hex === "string" ? hex : "", "hex");
  // Skip the chain's name. Its length prefix has one byte or eight. No name begins with a zero byte, so a zero in the
  // second byte means eight.
  const at = (bytes[1] === 0 ? 8 : 1) + (bytes[0] ?? 0);
  if (at + 4 <= bytes.length) return 1_000 * bytes.readUInt32LE(at);
  throw new CodedError("NR-NODE-CONFIG", `${path} has no genesis block with a start time`, {
    hint: "Use the file that the node's genesis tool wrote, not its template.",
  });
}

const SECRET_KEYS = ["!Zk", "!Ed25519", "mnemonic", "passphrase"];

/**
 * Returns the secret keys in a folder of user-supplied node files, each under the name of the placeholder that replaces
 * it in output.
 */
export async function secretsIn(folder: string): Promise<Record<string, string>> {
  // If a file can't be read, the run refuses it later, before any node gets a copy.
  const names = await readdir(folder).catch(() => []);
  const read = async (name: string) => parseYaml(await readFile(join(folder, name), "utf8"), name);
  const files = names
    .filter((name) => /^(node|keystore)-\d+\.yaml$/.test(name))
    .map((name) => read(name).catch(() => null));
  const secrets = entriesOf(await Promise.all(files)).flatMap(([key, value]) =>
    // Don't hide an all-zero key. It isn't secret, and hiding it would also hide the zero id of the genesis block's
    // parent.
    SECRET_KEYS.includes(key) && typeof value === "string" && /[^0]/.test(value) ? value : [],
  );
  return Object.fromEntries([...new Set(secrets)].map((secret, index) => [`NODE_FILES_${index + 1}_SECRET`, secret]));
}
