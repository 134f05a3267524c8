import type { ProcessUsage } from "../../model/cluster.ts";
import type { RenderedFile } from "../../model/node-kind.ts";
import type { ProcessSignal } from "../../model/spawner.ts";

/** The port of the supervisor in every pod: HTTP over TCP, and a time server over UDP. */
export const SUPERVISOR_PORT = 18_083;
/** The API server removes `Authorization` from the requests that it passes on. */
export const TOKEN_HEADER = "x-nomos-run-token";
/** The folder with the pod's Secret, and the files in it. */
export const SECRET = { folder: "/etc/nomos-run", token: "token", boot: "boot.json.gz" } as const;

/**
 * When a supervisor starts its program by itself: `never`, `once` in the life of its pod, or `always`. With `always`, it
 * ends with the program, so that Kubernetes restarts both.
 */
export type Autostart = "never" | "once" | "always";

/** A program to start in the supervisor's folder. */
export interface Launch {
  /** Null for nomos-run itself. */
  readonly program: string | null;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly files: readonly { readonly path: string; readonly content: string; readonly encoding: "utf8" | "base64" }[];
}

/** The first start of a node. */
export interface Boot {
  readonly launch: Launch;
  /** The pod is ready when this port accepts connections. */
  readonly port: number;
  /**
   * The supervisors to wait for. Pods may come up minutes apart, and a node that runs alone for that long finalises its
   * own chain. So the first node waits until all others are `there`, and they wait until it has `started`.
   */
  readonly after: { readonly hosts: readonly string[]; readonly are: "there" | "started" };
  /** In an exported network, the names of nodes by the placeholders for their addresses. */
  readonly placeholders?: Readonly<Record<string, string>>;
}

export interface ProgramExit {
  readonly code: number | null;
  readonly signal: string | null;
  readonly outOfMemory: boolean;
}

export interface ProgramState {
  /** The number of the latest start; 0 before the first. */
  readonly start: number;
  /** The end of that start; null until then. */
  readonly exit: ProgramExit | null;
}

/** A place in a supervisor's output. A restarted supervisor has another id and counts from 0. */
export interface OutputPlace {
  readonly id: string;
  readonly offset: number;
}

/** A line of the answer to `/follow`: the output up to a place, and the program's state at that point. */
export interface News {
  readonly base64: string;
  readonly place: OutputPlace;
  readonly state: ProgramState;
}

/** A supervisor's calls. Each is a POST of JSON to its name, and may be repeated. */
export interface SupervisorCalls {
  start(body: { start: number; launch: Launch }): null;
  /** Returns false if that start has ended. */
  signal(body: { start: number; signal: ProcessSignal }): boolean;
  /** Asks the kernel about the program; null if it isn't running. */
  look(body: null): { paused: boolean; identity: string; usage: ProcessUsage | null } | null;
  /** Tells whether any of these paths exists. */
  has(body: { paths: readonly string[] }): boolean;
  /** Empties the folder. */
  wipe(body: null): null;
  /** Lists the files below a path. `/file?path=` returns one of them. */
  list(body: { path: string }): readonly string[];
  /** Tells whether another supervisor answers: on a new connection, or on one that is kept from call to call. */
  reach(body: { host: string; connection: "new" | "kept" }): boolean;
}

/** Converts files for a {@link Launch}. */
export function launchFiles(files: readonly RenderedFile[]): Launch["files"] {
  return files.map(({ path, content }) =>
    typeof content === "string"
      ? { path, content, encoding: "utf8" }
      : { path, content: Buffer.from(content).toString("base64"), encoding: "base64" },
  );
}
