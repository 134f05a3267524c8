/** The observations of a build that no check judges. They are collected only to compare two builds. */

/** One observed behaviour of a build, such as the status of one request. */
export interface Fact {
  readonly topic: "flaw" | "status" | "fields" | "type" | "value" | "relation" | "depth" | "error";
  /** The request or property that was observed, without numbers and ids specific to the run. */
  readonly subject: string;
  readonly value: string;
}

export interface Observed {
  /** The version and the checksum of the first named program. */
  readonly build: {
    readonly name?: string;
    readonly version: string;
    readonly sha256?: string | undefined;
    readonly genesisDigest?: string | undefined;
  } | null;
  /** The code of the first error that ended the run. */
  readonly error: string | null;
  readonly facts: readonly Fact[];
  /** The metrics that vary from run to run, by name. */
  readonly figures: Readonly<Record<string, number>>;
}
