import type { Block, Genesis, HeaderId, NotePublicKey, Share } from "../chain/types.ts";
import type { Binding, BoundNode } from "./binding.ts";
import type { Capability } from "./capability.ts";
import type { RunningNode } from "./cluster.ts";
import type { NodeConditions } from "./conditions.ts";
import type { NodeClient, Transport } from "./node-client.ts";
import type { Json, Plan, PlannedNode } from "./plan.ts";
import type { Objection } from "./workload.ts";

/** A file that is delivered into a node's folder before the node starts. */
export interface RenderedFile {
  /** The file's path, relative to the node's folder. */
  readonly path: string;
  readonly content: string | Uint8Array;
}

/** An external program that runs as a node. */
export interface NodeProgram {
  /** Absolute path on this machine, or inside `image`. */
  readonly path: string;
  /** By default, a backend with containers builds an image from the program and its C libraries. */
  readonly image?: string;
  /** Extra local files and folders to copy into that image, keyed by their path in the image. */
  readonly extras?: Readonly<Record<string, string>>;
}

/** Runs a program from an image to completion. Backends provide this as an alternative to the local Docker Engine. */
export type RunInImage = (
  image: string,
  path: string,
  args: readonly string[],
  files: readonly RenderedFile[],
) => Promise<{ readonly code: number | null; readonly said: string }>;

/** Returns the URL to which a node pushes its metrics. */
export type MetricsUrlOf = (node: string) => string;

/** Additional information and services that a node kind needs in `bind`. */
export interface BindContext {
  /** The address at which nodes reach the machine that they run on. */
  readonly gateway: string;
  /** Address of the nodes' time server, or null for none. By default this process serves them at the gateway. */
  readonly timeServer?: string | null;
  /** Capabilities that the plan's workloads need. */
  readonly needs: readonly Capability[];
  /** Starts to record metrics that nodes push. Resolves with null if they can't reach this process. */
  receiveMetrics(): Promise<MetricsUrlOf | null>;
}

/** Files and command of a node's process. */
export interface RenderedNode {
  readonly files: readonly RenderedFile[];
  /** The program to run. `self` means nomos-run itself. */
  readonly program: "self" | NodeProgram;
  /** Arguments. Paths are relative to the node's folder, which is the working directory. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Paths of the node's state, relative to its folder: a disk wipe deletes them. */
  readonly state: readonly string[];
  /**
   * Signal that ends the program in a container; SIGTERM by default. The first process of a container ignores SIGTERM
   * unless it handles it.
   */
  readonly stopSignal?: "SIGINT" | "SIGKILL";
  /** How the node starts when the network is already running. Absent if that is the same as its first start. */
  readonly later?: LaterStart;
}

/** Verifies the shares of a blob and reassembles it. */
export interface BlobCode {
  /** Returns true if a share belongs to its blob. */
  isSound(share: Share): boolean;
  /** Recovers a blob from sound shares. @throws CodedError if they are too few */
  recover(shares: readonly Share[]): Uint8Array;
}

/** Settings for a node that joins late or restarts. */
export interface LaterStart {
  /** Files that replace those of the first start. */
  readonly files: readonly RenderedFile[];
  /** Shortest time between the node's end and its next start, in ms. */
  readonly restMs: number;
}

export type Consensus = Readonly<Plan["consensus"]>;

/** Everything that a node's files and command are rendered from. */
export interface RenderRequest {
  readonly plan: Plan;
  readonly binding: Binding;
  readonly genesis: Genesis;
  readonly node: PlannedNode;
  /** Conditions of faults that apply from its start; none by default. */
  readonly conditions?: NodeConditions;
}

/** Health checks for nodes without a blockchain. */
export interface Service {
  /** Returns why a node isn't ready yet, or null if it is. Rejects if the node doesn't respond. */
  lacks(node: RunningNode, signal: AbortSignal): Promise<string | null>;
}

/** Wallets whose private keys the nodes hold. Each node can pay from all of them. */
export interface KeptWallets {
  /** The plan's wallets in order. */
  readonly keys: readonly NotePublicKey[];
  /** How many messages can be in flight. Each one locks a note until it is included in a block. */
  readonly messages: number;
  /** True if the nodes follow the wallets' notes themselves, so that later runs can pay from them too. */
  readonly serveLaterRuns: boolean;
  /** Returns the key from which a node pays for messages. */
  payerOf(node: string): NotePublicKey;
}

/** A kind of node: how to configure it, start it and talk to it, and which chain it makes. */
export interface NodeKind {
  readonly name: string;
  /** The faults that nodes of this kind are expected to survive. */
  readonly capabilities: readonly Capability[];
  /** The faults that the nodes can apply to themselves if the backend can't inject them. */
  readonly applies?: readonly Capability[];
  /** False if its nodes have no API for tests, and use that port for something else. */
  readonly hasTestingApi?: false;
  /** True if a client can predict a blob's message id. Then a channel can carry more than one blob per block. */
  readonly predictableMessageIds: boolean;
  /** The names of the metrics that its nodes export. Absent if they are only known at run time. */
  readonly metrics?: readonly string[];
  /** Set if its nodes can push metrics by OTLP. */
  readonly pushesMetrics?: true;
  /** Slot lengths must be a multiple of this, in ms: 1 for the embedded node, 1000 for real ones. */
  readonly slotStepMs: number;
  /** Sizes of blobs must be a multiple of this, in bytes. Absent if all sizes fit. */
  readonly blobStep?: number;
  /** Longest pause or cut that its nodes' connections survive, in ms. Absent if the nodes connect again by themselves. */
  readonly longestSilenceMs?: number;
  /** How long a restarted node's blocks may fail to reach any peer, in ms. Absent if they propagate immediately. */
  readonly unheardMs?: number;
  /** The default consensus parameters. Absent if they are the same as the embedded node's. */
  readonly consensus?: Consensus;
  /** Finds settings that nodes of this kind don't support. Paths start at the plan's root. */
  objections?(plan: Plan): readonly Objection[];
  /** Warns of settings with which nodes of this kind are known to fail in some runs. */
  warnings?(plan: Plan): readonly Objection[];
  /**
   * Finds out whether this machine can run such nodes, before anything starts.
   * @throws CodedError with what is missing
   */
  prepare?(plan: Plan, runId: string, runInImage?: RunInImage): Promise<void>;
  /** Returns a node's program after `prepare`. Only for kinds that can't render before `bind`. */
  programOf?(node: PlannedNode): NodeProgram;
  /**
   * Does slow preparation that depends on the nodes' addresses. Called once, before the first `render`.
   * @throws CodedError if that fails
   */
  bind?(plan: Plan, binding: Binding, context: BindContext): Promise<void>;
  /**
   * Returns the probability that a slot extends the canonical chain when nodes with these stakes are alive and
   * connected.
   * @param alive leader notes that can propose
   * @param total all leader notes in the genesis
   */
  occupancy(consensus: Consensus, alive: readonly number[], total: number): number;
  /** Returns the node that made a block, or null when no node of the plan did. Absent when blocks don't show it. */
  leaderOf?(plan: Plan, block: Block): string | null;
  /** Returns how blobs are coded and distributed over these nodes, or null when the nodes don't hold blobs. */
  da(nodes: readonly { name: string }[]): Plan["da"];
  /** Returns the erasure code for blobs. Absent if the nodes don't store blobs. Called only after `bind`. */
  blobCode?(): BlobCode;
  /** Derives the chain's initial state from the plan and its seed. Equal plans give equal states. */
  genesis(plan: Plan): Genesis;
  /** Returns the id of the first block, for kinds whose genesis also depends on the time of slot 0. */
  genesisId?(plan: Plan, binding: Binding): HeaderId;
  /** Returns the wallets that the nodes keep. Absent when clients have the wallets and sign themselves. */
  keptWallets?(plan: Plan): KeptWallets;
  /** Maps the leader key in block headers to the node's name. Absent if headers don't identify the leader. */
  leaders?(plan: Plan): ReadonlyMap<string, string>;
  /** Validates a configuration patch, except for parts that depend on addresses. Returns null if it is valid. */
  checkPatch?(patch: Json): { readonly field: string; readonly message: string; readonly hint: string } | null;
  /**
   * Renders everything that one node needs to start. Called for every node when addresses are bound, and again before a
   * start under different conditions.
   */
  render(request: RenderRequest): RenderedNode;
  /**
   * Creates a client for a node.
   * @param isForeign true if somebody else started the node, maybe in another version
   */
  connect(node: BoundNode, transport: Transport, isForeign?: boolean): NodeClient;
  /** Health checks that replace following the chain. Only for nodes without a blockchain. */
  readonly service?: Service;
}
