import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import * as v from "valibot";
import { hexToBytes } from "../../../core/bytes.ts";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import { genesisFromJson } from "../../../model/chain/genesis-json.ts";
import { linkConditionsSchema } from "../../../model/chain/http/link-conditions.ts";
import type { Genesis } from "../../../model/chain/types.ts";
import type { NodeMachineConfig } from "../misbehaviour/create.ts";
import { MisbehaviourSchema } from "../misbehaviour/misbehaviour.ts";

const hex32 = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/, "must be 64 lower-case hex digits"));
const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65535));
const positive = v.pipe(v.number(), v.gtValue(0));
const count = v.pipe(v.number(), v.integer(), v.minValue(1));
const name = v.pipe(v.string(), v.nonEmpty(), v.maxLength(200));

/** The embedded node's configuration file. docs/background/embedded-node.md lists its fields. */
export const NodeConfigSchema = v.strictObject({
  version: v.literal(1),
  name,
  role: v.picklist(["validator", "executor"]),
  /** Ed25519 seed: the node's lottery key, which also signs its headers. */
  leaderSecret: hex32,
  /** The genesis transaction and the leaders' keys, as written by `lib/model/chain/genesis-json.ts`. */
  genesis: v.unknown(),
  /** The expected genesis id, which is checked at startup. */
  genesisId: hex32,
  consensus: v.strictObject({
    slotMs: count,
    k: count,
    f: v.pipe(v.number(), v.gtValue(0), v.maxValue(1)),
    tieBreak: v.picklist(["smaller-id", "first-seen"]),
  }),
  da: v.strictObject({ shares: count, needed: count, members: v.array(v.array(name)), samples: count }),
  /** The wall-clock time of slot 0, in ms since 1970. */
  chainStartMs: v.number(),
  /** Offset of the node's clock from this machine's wall clock. */
  clockOffsetMs: v.optional(v.number(), 0),
  http: v.strictObject({
    host: name,
    port,
    testingPort: port,
    /** Requests that take longer than this get status 408. */
    timeoutMs: v.optional(positive, 30_000),
    maxBodyBytes: v.optional(count, 10 * 1024 * 1024),
    /** The burst size and sustained request rate allowed per client address. There is no limit by default. */
    rateLimit: v.optional(v.strictObject({ burst: count, perSecond: positive })),
  }),
  peers: v.strictObject({
    host: name,
    port,
    /** All other nodes of the network. */
    nodes: v.array(v.strictObject({ name, host: name, port })),
    /** The names of this node's gossip peers. */
    neighbours: v.array(name),
    /** Initial conditions of the links to peers, by name. Conditions set at run time replace them. */
    links: v.optional(v.record(v.string(), linkConditionsSchema), {}),
  }),
  /** Fault conditions to apply at startup, as if set at run time. The clock offset is added to `clockOffsetMs`. */
  imposed: v.optional(v.strictObject({ links: v.record(v.string(), linkConditionsSchema), clockOffsetMs: v.number() })),
  /** The wallets that the node pays from: the first `count` numbered ones and the named ones, derived from the seed. */
  wallets: v.optional(
    v.strictObject({ seed: v.string(), count: v.pipe(v.number(), v.integer(), v.minValue(0)), names: v.array(name) }),
  ),
  /** Makes the node misbehave, to test which expectations catch it. The node is honest by default. */
  misbehave: v.optional(MisbehaviourSchema),
  mempoolCapacity: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(65_536))),
  /** Path of the node's state file, relative to this file. */
  store: name,
  logLevel: v.optional(v.picklist(["DEBUG", "INFO", "WARN", "ERROR"]), "INFO"),
});

/** The configuration as written in the file. */
export type NodeConfigFile = v.InferInput<typeof NodeConfigSchema>;
/** The loaded configuration, with defaults filled in and an absolute path for the store. */
export type NodeConfig = v.InferOutput<typeof NodeConfigSchema>;

/**
 * Reads and validates a JSON configuration file.
 * @throws CodedError NR-NODE-CONFIG naming the file and the field
 */
export async function loadConfig(path: string): Promise<NodeConfig> {
  const config = checkConfig(path, await readJson(path));
  return { ...config, store: resolve(dirname(path), config.store) };
}

/**
 * Validates a configuration and fills in its defaults.
 * @param where the file's name, for messages
 * @throws CodedError NR-NODE-CONFIG naming the field
 */
export function checkConfig(where: string, json: unknown): NodeConfig {
  const result = v.safeParse(NodeConfigSchema, json, { abortEarly: true });
  if (!result.success) {
    const [issue] = result.issues;
    throw invalid(where, `${v.getDotPath(issue) ?? "the file"}: ${issue.message}`);
  }
  const { name, peers, da } = result.output;
  const known = new Set(peers.nodes.map((node) => node.name));
  const unknown = [...peers.neighbours, ...Object.keys(peers.links)].find((peer) => !known.has(peer));
  if (unknown !== undefined) throw invalid(where, `peers.nodes has no entry for ${unknown}`);
  if (known.has(name)) throw invalid(where, `peers.nodes must not list ${name} itself`);
  if (da.members.length !== da.shares) {
    throw invalid(where, `da.members: ${da.shares} shares need ${da.shares} subnetworks, not ${da.members.length}`);
  }
  return result.output;
}

/**
 * Returns the genesis of the node's network.
 * @throws CodedError NR-NODE-CONFIG if its id doesn't match `genesisId`; NR-CHAIN-JSON or NR-CHAIN-GENESIS if it is
 *   invalid
 */
export function genesisOfConfig(config: NodeConfig): Genesis {
  const genesis = genesisFromJson(config.genesis);
  if (genesis.id === config.genesisId) return genesis;
  throw new CodedError("NR-NODE-CONFIG", `genesisId: the genesis has the id ${genesis.id}, not ${config.genesisId}`, {
    hint: "Use the configuration file that the run generated, without changes.",
  });
}

/** Returns the part of the configuration that the node's state machine needs. */
export function machineConfig(config: NodeConfig, genesis: Genesis): NodeMachineConfig {
  return {
    identity: { name: config.name, role: config.role, leaderSecret: hexToBytes(config.leaderSecret) },
    genesis,
    consensus: config.consensus,
    da: config.da,
    chainStart: config.chainStartMs,
    neighbours: config.peers.neighbours,
    ...(config.mempoolCapacity !== undefined && { mempoolCapacity: config.mempoolCapacity }),
    ...(config.misbehave ? { misbehave: config.misbehave } : {}),
  };
}

async function readJson(path: string): Promise<unknown> {
  const text = await readFile(path, "utf8").catch((error: unknown) => {
    throw new CodedError("NR-NODE-CONFIG", `can't read ${path}: ${systemCode(error) ?? errorText(error)}`, {
      hint: "Pass the node's configuration file: nomos-run node --config FILE",
      cause: error,
    });
  });
  try {
    return JSON.parse(text);
  } catch (error) {
    throw invalid(path, `invalid JSON: ${errorText(error)}`);
  }
}

function invalid(where: string, what: string): CodedError {
  return new CodedError("NR-NODE-CONFIG", `${where}: ${what}`, {
    hint: "See docs/background/embedded-node.md for all fields.",
  });
}
