/** What a run shows of its build beyond the rules. Only a search that compares two builds asks for it. */

/** Something that a build did when it was asked, such as the status of one request. */
export interface Fact {
  readonly topic: "flaw" | "status" | "fields" | "type" | "value" | "depth" | "error";
  /** What was asked, without numbers and ids of the run. */
  readonly subject: string;
  readonly value: string;
}

export interface Observed {
  /** The version and the checksum of the first named program. */
  readonly build: { readonly version: string; readonly sha256?: string | undefined } | null;
  /** The code of the first error that ended the run. */
  readonly error: string | null;
  readonly facts: readonly Fact[];
  /** The figures that vary from run to run, by name. */
  readonly figures: Readonly<Record<string, number>>;
}
