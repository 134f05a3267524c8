import type { RelayFaults, RelaySpec } from "../../../host/relay/protocol.ts";
import type { FilteredPeer, ProcessUsage } from "../../../model/backend/cluster.ts";
import type { ProcessSignal } from "../../../model/backend/spawner.ts";
import { type NodeResponse } from "../../../model/node/node-client.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";

/** The port of the supervisor in every pod: HTTP over TCP, and a time server over UDP. */
export const SUPERVISOR_PORT = 18_083;
/** A custom header, because the API server strips `Authorization` from proxied requests. */
export const TOKEN_HEADER = "x-nomos-run-token";
/** A supervisor sends an update at least this often, so silence means that the path to it is broken. */
export const HEARTBEAT_MS = 1_000;
/** The size of an uploaded piece. In base64 it stays below 1 MiB, a common limit of proxies before an API server. */
export const PIECE_BYTES = 2 ** 19;
/** The folder with the pod's Secret, and the files in it. */
export const SECRET = { folder: "/etc/nomos-run", token: "token", boot: "boot.json.gz" } as const;

/**
 * Controls whether a supervisor starts its program unprompted: `never`, `once` per pod, or `always`. With `always`, it
 * exits together with the program, so that Kubernetes restarts both.
 */
export type Autostart = "never" | "once" | "always";

/** A program to start in the supervisor's folder. */
export interface Launch {
  /** The path of the executable; null to run nomos-run itself. */
  readonly program: string | null;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly files: readonly (RenderedFile & { readonly content: string; readonly encoding: "utf8" | "base64" })[];
  /** The working folder, inside the supervisor's. By default it is that folder itself. */
  readonly folder?: string;
  /** Set if the program's standard input stays open, so that the `input` call can write to it. */
  readonly takesInput?: true;
  /** The relay that must be open before the program starts, and the faults in force. */
  readonly relay?: { readonly spec: RelaySpec; readonly faults: RelayFaults };
}

/** The instructions for a node's first start. */
export interface Boot {
  readonly launch: Launch;
  /** The pod is ready when this port accepts connections. */
  readonly port: number;
  /**
   * The supervisors to wait for. Pods may come up minutes apart, and a node that runs alone for that long finalises its
   * own chain. So the first node waits until all other supervisors are up (`there`), and the other nodes wait until the
   * first has `started`.
   */
  readonly after: { readonly hosts: readonly string[]; readonly are: "there" | "started" };
  /** In an exported network, maps each placeholder address to a node name. */
  readonly placeholders?: Readonly<Record<string, string>>;
}

export interface ProgramExit {
  readonly code: number | null;
  readonly signal: string | null;
  readonly outOfMemory: boolean;
  /** Set if the supervisor killed the program because no runner was reading its output any more. */
  readonly isAbandoned?: true;
}

export interface ProgramState {
  /** The number of the latest start; 0 before the first. */
  readonly start: number;
  /** How the program's latest process exited; null while it is running. */
  readonly exit: ProgramExit | null;
}

/** A position in a supervisor's output. A restarted supervisor has a new id and counts from 0 again. */
export interface OutputPlace {
  readonly id: string;
  readonly offset: number;
}

/** A GET request that a supervisor repeats until its program exits. */
export interface WatchedRequest {
  readonly port: number;
  readonly path: string;
  readonly everyMs: number;
  readonly timeoutMs: number;
}

/** The latest result of a request that the supervisor polls. */
export interface WatchedAnswer {
  /** Identifies the request, and which start of the program answered it. */
  readonly id: string;
  /** A sequence number, which is higher for a later result. */
  readonly serial: number;
  readonly outcome: NodeResponse | { readonly error: string; readonly isTimeout: boolean };
}

/** A supervisor's measurements of its machine. */
export interface MachineReading {
  /** The sum of the wall clock's jumps since the supervisor started. */
  readonly steppedMs: number;
  /** The share of the last second that the program waited for a processor; null if that is unknown. */
  readonly waitedPercent: number | null;
}

/** One line of the response to `/follow`: the output up to a position, and what the supervisor saw at that point. */
export interface Update {
  readonly base64: string;
  readonly place: OutputPlace;
  readonly state: ProgramState;
  /** The polled responses that have changed since the previous update. The first update contains all of them. */
  readonly answers: readonly WatchedAnswer[];
  readonly machine: MachineReading;
  /** The supervisor's build. Older builds send neither this, `answers` nor `machine`. */
  readonly build?: string;
}

/** A supervisor's API. Each call is an idempotent POST with a JSON body to `/NAME`, or to `/NAME?staged`. */
interface SupervisorCalls {
  start(body: { start: number; launch: Launch }): null;
  /** Sends a signal to the program. Returns false if the process of that start has already exited. */
  signal(body: { start: number; signal: ProcessSignal }): boolean;
  /** Returns the state of the program's process; null if it isn't running. */
  look(body: null): { paused: boolean; identity: string; usage: ProcessUsage | null } | null;
  /** Sends a request to the program now, then keeps polling it and includes each changed response in the updates. */
  watch(body: WatchedRequest): WatchedAnswer;
  /** Returns the machine's time, in ms since 1970. */
  time(body: null): number;
  /** Stores one piece of a large gzipped request body. The next call to `/NAME?staged` uses the stored pieces. */
  stage(body: { index: number; base64: string }): null;
  /** Writes text to the program's standard input, once for each `serial`. Returns false if that process has exited. */
  input(body: { start: number; serial: number; text: string }): boolean;
  /** Returns true if this port of the pod accepts TCP connections. */
  listens(body: { port: number }): boolean;
  /** Returns true if any of these paths exists. */
  has(body: { paths: readonly string[] }): boolean;
  /** Empties the folder. */
  wipe(body: null): null;
  /** Removes a file or a folder, if it exists. */
  remove(body: { path: string }): null;
  /** Lists the files below a path, or one empty string if the path is itself a file. `/file?path=` downloads a file. */
  list(body: { path: string }): readonly string[];
  /** Writes a piece of a file, and creates the file if it is missing. */
  write(body: { path: string; offset: number; base64: string }): null;
  /** Returns true if another supervisor responds, over either a new or a persistent connection. */
  reach(body: { host: string; connection: "new" | "kept" }): boolean;
  /** Replaces the faults of the pod's relay. */
  relay(body: RelayFaults): null;
  /** Returns what the faults have done to the packets of a node. */
  relayed(body: { node: string }): readonly FilteredPeer[];
}

export type CallName = keyof SupervisorCalls;
export type CallBody<Name extends CallName> = Parameters<SupervisorCalls[Name]>[0];
export type CallResult<Name extends CallName> = ReturnType<SupervisorCalls[Name]>;

export function launchFiles(files: readonly RenderedFile[]): Launch["files"] {
  return files.map(({ content, ...file }) =>
    typeof content === "string"
      ? { ...file, content, encoding: "utf8" }
      : { ...file, content: Buffer.from(content).toString("base64"), encoding: "base64" },
  );
}
