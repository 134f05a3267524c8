/**
 * The program of a node kind. A run sets it up in three steps, and each returns what the next one needs: `prepare`
 * finds the program, `bind` assigns addresses, and the result of `bind` renders each node's files and connects to the
 * node.
 */

import type { Clock } from "../../core/clock.ts";
import type { CodedError } from "../../core/errors.ts";
import type { Binding, BoundNode } from "../backend/binding.ts";
import type { Capability } from "../backend/capability.ts";
import type { RunningNode } from "../backend/cluster.ts";
import type { Genesis, HeaderId } from "../chain/types.ts";
import type { NodeConditions } from "../conditions.ts";
import type { EventSink, ProgramBuild } from "../events/events.ts";
import type { BlockOutline } from "../feed.ts";
import type { Json } from "../json.ts";
import type { Plan, PlannedNode, PlannedProgram } from "../plan.ts";
import type { Manifest, PrivateNote, SnapshotSupport } from "../snapshot.ts";
import type { ValidationError } from "../validation-error.ts";
import type { BuildPart } from "./build-parts.ts";
import type { ChainLedger } from "./chain-ledger.ts";
import type { Probes } from "./known-fault.ts";
import type { BlobCode } from "./node-chain.ts";
import type { CallOptions, NodeClient, Transport } from "./node-client.ts";
import type { Stopping } from "./node-stop.ts";
import type { NodeIdentity, StartSettings } from "./start-settings.ts";

/** A file that is delivered into a node's folder before the node starts. */
export interface RenderedFile {
  /** The file's path, relative to the node's folder. */
  readonly path: string;
  readonly content: string | Uint8Array;
  /** Set if the node refuses the file with other permissions. */
  readonly mode?: number;
}

/** The file of an external program that runs as a node. */
export interface Executable {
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
) => Promise<{ readonly code: number | null; readonly said: string; readonly imageId?: string | undefined }>;

/** Returns the URL to which a node pushes its metrics. */
export type MetricsUrlOf = (node: string) => string;

/** Additional information and services that a program needs in `bind`. */
export interface BindContext {
  readonly genesis: Genesis;
  /** The address at which nodes reach the machine that they run on. */
  readonly gateway: string;
  /**
   * The address of the nodes' time server, or null for none. By default, this process acts as the time server, at the
   * `gateway` address.
   */
  readonly timeServer?: string | null;
  /** Returns the nodes' time of day, in ms since 1970. Absent if it is that of this machine. */
  wallNow?(): number;
  /** Capabilities that the plan's workloads need. */
  readonly needs: readonly Capability[];
  /** Starts to record metrics that nodes push. Resolves with null if they can't reach this process. */
  receiveMetrics(): Promise<MetricsUrlOf | null>;
  /** Ends the run with an error. Call it if the run can't understand the nodes' API. Absent if there is no run. */
  giveUp?(error: CodedError): void;
  /** The run's clock. Absent if there is no run. */
  readonly clock?: Clock;
  /** The snapshot that the run starts from. */
  readonly snapshot?: Manifest | undefined;
  /** Counts how often a node has lost stored state so far. Absent if there is no run. */
  wipesOf?(node: string): number;
  /** Records what the clients see. Absent if there is no run. */
  readonly events?: EventSink;
}

/** Files and command of a node's process. */
export interface RenderedNode {
  readonly files: readonly RenderedFile[];
  /** The program to run. `self` means nomos-run itself. */
  readonly program: "self" | Executable;
  /** Set if the plan names programs. */
  readonly build?: ProgramBuild;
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
  /** Set if its standard input is a pipe that stays open. By default the input is empty. */
  readonly takesInput?: true;
  /** How the node starts when the network is already running. Absent if that is the same as its first start. */
  readonly later?: LaterStart;
}

/** Settings for a node that joins late or restarts. */
export interface LaterStart {
  /** Files that replace those of the first start. */
  readonly files: readonly RenderedFile[];
  /** Shortest time between the node's end and its next start, in ms. */
  readonly restMs: number;
}

export interface PrepareRequest {
  readonly plan: Plan;
  readonly runId: string;
  readonly runInImage?: RunInImage;
}

/** Where to find a node's program: nomos-run itself, a file that the user named, the usual folders, or an image. */
export type ProgramSource =
  | { readonly type: "embedded" | "file" | "search" }
  | { readonly type: "image"; readonly name: string };

/** The program that was found, as the verdict names it. */
export interface FoundProgram {
  /** The path on this machine, or the name of the image. */
  readonly program: string;
  readonly version: string;
  /** Set if nomos-run doesn't know this version, and has only probed it. */
  readonly isUntried?: boolean | undefined;
  /** Set if the nodes run a test copy of the program. Its lightweight proving keys produce dev proofs. */
  readonly proofs?: "dev" | undefined;
}

/** One of the plan's named programs, as it was found. */
export interface PreparedProgram {
  readonly build: ProgramBuild;
  readonly executable: RenderedNode["program"];
}

/** The settings of the profile `fast` for one program: the quickest chain on which its healthy nodes still agree. */
export interface FastProfile {
  readonly consensus: Readonly<Partial<Pick<Plan["consensus"], "slotMs" | "k" | "f">>>;
  /**
   * The target duration of a run's workloads, in ms. The profile shortens longer durations towards it, and keeps
   * shorter ones.
   */
  readonly driveMs: number;
  /**
   * The smallest factor by which the profile may scale the scenario's durations. There is a limit because the nodes'
   * own timers aren't scaled.
   */
  readonly leastScale: number;
}

/** An error that healthy nodes log too. */
export interface UsualError {
  /** A few words for the verdict. Entries with the same name form one group. */
  readonly name: string;
  /** Matches the message, which follows the time, the level and the module. */
  readonly pattern: RegExp;
}

/** How to configure and start the nodes of a kind, and which faults they survive. */
export interface NodeProgram {
  /** The faults that nodes of this kind are expected to survive. */
  readonly capabilities: readonly Capability[];
  /** The faults that the nodes can apply to themselves if the backend can't inject them. */
  readonly applies?: readonly Capability[];
  /** The environment variable that sets the number of a node's threads. A search varies that number. */
  readonly threadsVariable?: string;
  /**
   * Set if the nodes work behind a UDP proxy: they communicate over UDP, and use the `relay` and `timeServer` addresses
   * that the backend gives them.
   */
  readonly worksWithRelays?: true;
  /**
   * Set if the nodes dial each other through the proxy in front of their ports (the `gate` address), where the backend
   * provides one.
   */
  readonly needsGates?: true;
  /** False if its nodes have no API for tests, and use that port for something else. */
  readonly hasTestingApi?: false;
  /** False if its nodes store no blobs. */
  readonly storesBlobs?: false;
  /** The names of the metrics that its nodes export. Absent if they are only known at run time. */
  readonly metrics?: readonly string[];
  /** The errors that its healthy nodes log. `log-errors` warns about all others. */
  readonly usualErrors?: readonly UsualError[];
  /** Patterns for errors that prove a bug, because no fault or load can cause them. `log-errors` fails on these. */
  readonly graveErrors?: readonly RegExp[];
  /**
   * Matches the error that a node logs when one of its services ends. `log-errors` fails on this error if the node
   * keeps running.
   */
  readonly serviceEnded?: RegExp;
  /** Set if `doctor --node-bin` supports this kind of node. */
  readonly hasDoctor?: true;
  /** Set if its nodes can push metrics by OTLP. */
  readonly pushesMetrics?: true;
  /** Longest pause or cut that its nodes' connections survive, in ms. Absent if the nodes connect again by themselves. */
  readonly longestSilenceMs?: number;
  /** How its nodes stop. By default they get SIGTERM and 5 s, and exit with code 0. */
  readonly stopping?: Stopping;
  /** How long a stopped node must stay down, in ms. Absent if it can start again at once. */
  readonly restMs?: number;
  /** The settings of the profile `fast` for this program. Absent if it copes with slots of any length. */
  readonly fast?: FastProfile;
  /** Set if a node starts at the genesis after every restart, so that only its peers keep the chain. */
  readonly forgetsChain?: true;
  /** Set if a node can start from a copy of a saved state. */
  readonly snapshots?: SnapshotSupport;
  /** The sources that a plan's named programs may have. Absent if the kind can't run programs by name. */
  readonly programSources?: readonly NonNullable<PlannedProgram["source"]>["type"][];
  /** Set if the genesis contains the nodes' addresses, so that nothing can be rendered with placeholders. */
  readonly genesisHasAddresses?: true;
  /** Validates a configuration patch, except for parts that depend on addresses. Returns null if it is valid. */
  checkPatch?(patch: Json): { readonly field: string; readonly message: string; readonly hint: string } | null;
  /** Returns where `prepare` looks for the program. Absent if only `prepare` can tell. */
  source?(plan: Plan): ProgramSource;
  /** Returns the built-in tasks that would install what this machine lacks to run such nodes. */
  tasksFor?(plan: Plan): Promise<readonly string[]>;
  /**
   * Finds the program, and checks that this machine can run it.
   * @throws CodedError with what is missing
   */
  prepare(request: PrepareRequest): Promise<PreparedNodes>;
  /**
   * Returns the means to talk to nodes that were running before this run.
   * @param isForeign true if nomos-run didn't start them, so they may have another version
   
   */
  attach(isForeign: boolean, context?: Pick<BindContext, "giveUp" | "events">): NodeAccess;
}

/** The nodes of a plan whose program was found. */
export interface PreparedNodes {
  /** The parts that this build lacks, although other builds of the node have them. */
  readonly lacks?: readonly BuildPart[];
  /** Absent if the nodes are of a custom kind. */
  readonly found?: FoundProgram;
  /**
   * The version used to look up known bugs. If the program reports a commit, the version ends in `+` and that commit.
   */
  readonly build?: string;
  /** For a build of the node that nomos-run doesn't know: the known release whose configuration format it accepts. */
  readonly treatedAs?: string;
  readonly probes?: Probes;
  /** The plan's named programs, in the plan's order. Any node may switch to any of them. */
  readonly programs?: readonly PreparedProgram[];
  /** Set if a node refuses its state once the time of slot 0 has changed. */
  readonly keepsChainStart?: boolean;
  /** Problems of the plan that only the program can show. Paths start at the plan's root. */
  readonly validationErrors?: readonly ValidationError[];
  readonly warnings?: readonly ValidationError[];
  /**
   * Returns a node's program, so that its image can be built before the addresses are reserved.
   * @param draft addresses of the same form as the final ones
   */
  executableOf(node: PlannedNode, draft: Binding): RenderedNode["program"];
  /**
   * Does the preparation that depends on the nodes' addresses, which can be slow.
   * @throws CodedError if that fails
   */
  bind(binding: Binding, context: BindContext): Promise<BoundNodes>;
}

/** The interface for communicating with running nodes. */
export interface NodeAccess {
  connect(node: BoundNode, transport: Transport): NodeClient;
  /** The erasure code for blobs. Absent if the nodes store none. */
  readonly blobCode?: BlobCode;
  /** Describes the chain to the model of the ledger. Absent if the run doesn't know the genesis. */
  readonly chainLedger?: () => Promise<ChainLedger>;
}

/** A value that a node reports differently from what the run wrote. */
export interface Mismatch {
  readonly what: string;
  readonly reported: string;
  readonly written: string;
}

/** The nodes of a plan at their addresses. */
export interface BoundNodes extends NodeAccess {
  readonly binding: Binding;
  /** The id of the first block, if it isn't that of the plan's genesis. Null if only the nodes can compute it. */
  readonly genesisId?: HeaderId | null;
  /**
   * Compares what a node reports with what the run wrote. Throws as the node's client does.
   * @param isAtGenesis false if transactions may have changed the ledger
   */
  readonly readBack?: (node: RunningNode, isAtGenesis: boolean, call: CallOptions) => Promise<Mismatch | null>;
  /**
   * Returns a counter that increases whenever `readBack` learns something from a running node that changes the
   * configuration files for later starts.
   */
  revision?(): number;
  /**
   * Returns the peer id and address with which a node can dial a neighbour. Set if the nodes don't reconnect by
   * themselves, so that the run must tell them to.
   */
  contactOf?(node: string, neighbour: string): { readonly id: string; readonly address: string };
  /**
   * Returns the nodes that can have made a block, judging by its header. The list is empty if no node of this network
   * made it, and null if that is unknown. Call it once for each block, and after the block's parent. Absent if
   * `NodeChain.leaders` identifies the leader, or if only the logs do.
   */
  leadersOf?(block: BlockOutline): readonly string[] | null;
  /** Returns the notes that the run has made so far. Absent if the chain shows them. */
  privateNotes?(): readonly PrivateNote[];
  /** Absent if the nodes are of a custom kind. */
  identityOf?(node: string): NodeIdentity;
  /** The settings that `render` takes. Absent if it takes none. */
  readonly startSettings?: readonly (keyof StartSettings)[];
  /**
   * Renders everything that one node needs to start.
   * @param conditions the faults that apply from its start; none by default
   */
  render(node: PlannedNode, conditions?: NodeConditions, settings?: StartSettings): RenderedNode;
}
