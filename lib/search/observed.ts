/** The observations of a build that no check judges. They are collected only to compare two builds. */

import type { Moment } from "../model/events/log-events.ts";

/** One observed behaviour of a build, such as the status of one request. */
export interface Fact {
  readonly topic: "flaw" | "status" | "answer" | "fields" | "type" | "depth" | "error";
  /** The request or property that was observed, without numbers and ids specific to the run. */
  readonly subject: string;
  readonly value: string;
}

/** The value that is recorded for an HTTP response with a success status, but an empty or truncated body. */
export const BROKEN = "broken";

/** A difference between two nodes that have the same chain. */
export interface Disagreement {
  readonly topic: "flaw" | "status" | "fields" | "type" | "value" | "figure";
  readonly subject: string;
  /** True if the disagreement fails the comparison once it is confirmed. */
  readonly fails: boolean;
  /**
   * True if both nodes ran the old build, so that the new build isn't the cause. If false, the first node is old and
   * the second new.
   */
  readonly isNoise: boolean;
  /** Set if the answers differed twice, but a block may have arrived between them each time. */
  readonly isUnsteady?: true;
  readonly nodes: readonly [string, string];
  readonly values: readonly [string, string];
  /**
   * Set if the values are lists or objects, which are too long for a title. `lengths` is set if their lengths differ.
   */
  readonly composite?: { readonly lengths?: readonly [number, number] };
  readonly request?: string | undefined;
}

export interface LoggedError {
  readonly isNew: boolean;
  readonly module: string;
  /** The start of the message, without numbers and ids. */
  readonly stem: string;
  /** Set if these words are known to prove a bug. */
  readonly isGrave?: true | undefined;
  /** Set if nomos-run recognises the whole message, as it does for a usual error. */
  readonly isKnown?: true | undefined;
  readonly moments?: readonly Moment[] | undefined;
}

export interface Observed {
  /** The version and the checksum of the first named program. */
  readonly build: {
    readonly name?: string;
    readonly version: string;
    readonly sha256?: string | undefined;
    readonly copySha256?: string | undefined;
    readonly genesisDigest?: string | undefined;
    readonly scriptPath?: string | undefined;
  } | null;
  /** The code of the first error that ended the run. */
  readonly error: string | null;
  /** The reason that a node logged before it or one of its services ended by itself, in a run with both builds. */
  readonly said?: string | undefined;
  /** The time of the first block about which the nodes disagree for good, if they do. */
  readonly forkedAtMs?: number | undefined;
  /** True if the run had both builds. Its `facts` are then empty. */
  readonly isMixed: boolean;
  /** The nodes that never ran the old build. */
  readonly newNodes: readonly string[];
  readonly facts: readonly Fact[];
  readonly disagreements: readonly Disagreement[];
  /** The errors in the nodes' logs. */
  readonly errors?: readonly LoggedError[];
  /** The requests that got a status of 500 or more, as `answerName` names them. */
  readonly serverErrors?: readonly { readonly isNew: boolean; readonly answer: string }[];
  /** The number of requests that both builds have answered at the same tip. */
  readonly compared: number;
  /** The metrics that vary from run to run, by name. */
  readonly figures: Readonly<Record<string, number>>;
}

export function isSameBuild(a: Observed["build"] | undefined, b: Observed["build"] | undefined): boolean {
  const fields = ["sha256", "genesisDigest", "scriptPath"] as const;
  return a?.sha256 !== undefined && fields.every((field) => a[field] === b?.[field]);
}
