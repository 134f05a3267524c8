import * as v from "valibot";
import { CodedError } from "../core/errors.ts";
import { hex32Schema } from "./chain/json.ts";
import type { ChainDefinition } from "./node/chain-definition.ts";
import { chainSettingsOf } from "./node/node-settings.ts";
import { type Plan, PlanSchema, wholeFromOne } from "./plan.ts";

/** The file that describes a snapshot, in the snapshot's folder. */
export const MANIFEST = "snapshot.json";
/** Increment this when older builds would misread a snapshot. */
export const SNAPSHOT_FORMAT = 1;

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
/** A node's name becomes a file name, so it must not lead out of the folder. */
const nodeName = v.pipe(v.string(), v.regex(/^[a-z]+-\d+$/, "it must be the name of a node"));
const { chain, consensus, wallets } = PlanSchema.entries;

const state = v.object({
  node: nodeName,
  /** The last height that the run saw. */
  height: count,
  /** The state is guaranteed to contain a chain of this height, and this final block. Absent if that is unknown. */
  stored: v.optional(v.object({ height: count, lib: v.string(), libHeight: v.nullable(count) })),
  /**
   * Set if the node had itself been restored from a snapshot, so that its state contains the wallet of this other node.
   */
  walletOf: v.optional(nodeName),
  /** The digest of the node's archive. */
  sha256: v.string(),
});

const privateNote = v.object({
  value: count,
  nonce: hex32Schema,
  owner: hex32Schema,
  /** The saved nodes whose wallets have the note. */
  knownTo: v.array(nodeName),
});
/** The content of a note that the run has made, and of which the chain shows only a commitment. */
export type PrivateNote = v.InferOutput<typeof privateNote>;

/** Schema of `snapshot.json`. */
export const ManifestSchema = v.object({
  v: v.literal(SNAPSHOT_FORMAT),
  name: v.string(),
  nodeKind: v.string(),
  /** The version of the nodes' program. */
  version: v.string(),
  /** Set if the chain has dev proofs, which only test copies accept. */
  proofs: v.optional(v.literal("dev")),
  /**
   * All keys derive from the seed. The genesis derives from those keys, from the other fields of `network`, and from
   * `chain`.
   */
  network: v.object({
    seed: v.pipe(v.string(), v.nonEmpty()),
    consensus,
    nodes: v.array(v.object({ name: nodeName, stake: wholeFromOne })),
    wallets,
    chain,
  }),
  chain: v.object({
    id: v.pipe(v.string(), v.regex(/^[\w-]{1,63}$/, "it must be the id of a run")),
    /** The id of the genesis block. */
    genesis: v.string(),
    /** Wall-clock time of slot 0, in ms since 1970. Null if the chain was simulated. */
    startMs: v.nullable(count),
    /** The slot in which the snapshot was saved. */
    slot: count,
    /** The time of slot 0 in the genesis, if an earlier run has moved slot 0. */
    firstStartMs: v.optional(count),
  }),
  states: v.pipe(v.array(state), v.nonEmpty()),
  /** A later run needs these to spend the notes, and to follow the ledger. */
  privateNotes: v.optional(v.array(privateNote)),
});
export type Manifest = v.InferOutput<typeof ManifestSchema>;

/** A snapshot on disk whose files are complete. */
export interface StoredSnapshot {
  /** The absolute path of the snapshot's folder, with symbolic links resolved. */
  readonly path: string;
  readonly manifest: Manifest;
}

/** Returns the name of the file with a node's state. */
export function archiveOf(node: string): string {
  return `${node}.tgz`;
}

/** Returns the parts of a plan that its keys, its genesis and the rules of its chain depend on. */
export function networkOfPlan(plan: Plan): Manifest["network"] {
  const { seed, consensus, topology, wallets } = plan;
  // Leave out the options for the genesis time, which is already fixed when a snapshot is taken.
  const { genesisInMs: _in, genesisAgoMs: _ago, settings, ...others }: ChainDefinition = plan.chain ?? {};
  const shared = chainSettingsOf(settings);
  const rules = { ...others, ...(Object.keys(shared).length > 0 && { settings: shared }) };
  const nodes = topology.nodes.map(({ name, stake }) => ({ name, stake }));
  return { seed, consensus, nodes, wallets, ...(Object.keys(rules).length > 0 && { chain: rules }) };
}

/** Describes how the nodes of a kind start from a copy of a saved state. */
export interface SnapshotSupport {
  /** Adapts the copied state in `folder` to this node. */
  handOver?(folder: string, node: string): Promise<void>;
  /**
   * Set if a saved state contains only the wallet of the node that saved it. Another node that is restored from that
   * state can't find its own stake.
   */
  readonly holdsWallet?: true;
  /** Set if nodes make the lottery easier after each epoch without blocks, until each node wins every slot. */
  readonly infersStake?: true;
}

/** Saves and restores the states of a run's nodes. All calls do real work on files. */
export interface SnapshotStore {
  /** @param to the snapshot's folder. By default it is in the run folder */
  save(name: string, nodes: readonly string[], to: string | undefined): Promise<StoredSnapshot>;
  /** @throws CodedError NR-SNAPSHOT-* unless it is a snapshot of this run's chain */
  open(path: string): Promise<StoredSnapshot>;
  /** Gives the stopped `node` the state that was saved from the node `of`. */
  restore(node: string, snapshot: StoredSnapshot, of: string): Promise<void>;
}

/** @throws CodedError NR-SNAPSHOT-FIT for a later format, NR-SNAPSHOT-DAMAGED for anything else that is wrong */
export function checkManifest(path: string, json: unknown): Manifest {
  if (v.is(v.object({ v: v.pipe(v.number(), v.gtValue(SNAPSHOT_FORMAT)) }), json)) {
    const message = `the snapshot ${path} has format ${json.v}, but this version reads format ${SNAPSHOT_FORMAT}`;
    throw new CodedError("NR-SNAPSHOT-FIT", message, { hint: "Use the version of nomos-run that saved it." });
  }
  const hasOwnNodes = ({ network, states }: Manifest) =>
    states.every(({ node }) => network.nodes.some(({ name }) => name === node));
  const parsed = v.safeParse(v.pipe(ManifestSchema, v.check(hasOwnNodes, "it has the state of an unknown node")), json);
  if (parsed.success) return parsed.output;
  const [issue] = parsed.issues;
  throw damaged(path, `${MANIFEST} is invalid at ${v.getDotPath(issue) ?? "its top"}: ${issue.message}`);
}

export function damaged(path: string, why: string): CodedError {
  return new CodedError("NR-SNAPSHOT-DAMAGED", `the snapshot ${path} is damaged: ${why}`, {
    hint: "Copy its whole folder again, or save it again.",
  });
}
