/** Outcome of one check. */
export type Outcome = "passed" | "failed" | "inconclusive";

/** How a run ended. */
export type Verdict = Outcome | "error" | "interrupted";

/** Verdicts from worst to best. The worst one counts, both within a run and across several runs. */
export const VERDICTS_WORST_FIRST: readonly Verdict[] = ["failed", "error", "inconclusive", "interrupted", "passed"];

/** Returns the worst of these verdicts, or `passed` when there are none. */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict {
  return VERDICTS_WORST_FIRST.find((verdict) => verdicts.includes(verdict)) ?? "passed";
}

export type Metric = string | number | boolean | null;

/** A check's judgement, with everything that a reader needs to check it. */
export interface Judgement {
  /** The worst outcome of all checks decides the run's verdict. */
  readonly outcome: Outcome;
  /** One sentence with the results and their limits. */
  readonly summary: string;
  /** A short reason why the outcome is inconclusive. A search for bugs groups inconclusive runs by this reason. */
  readonly doubt?: string | undefined;
  /** The measured numbers, by name, on which a scenario can also set thresholds. */
  readonly figures: Readonly<Record<string, Metric>>;
  /** The limits that the numbers in `figures` were compared with. */
  readonly limits: Readonly<Record<string, Metric>>;
  /**
   * Lines of text that describe what went wrong, worst first, and name the nodes, blocks and transactions. The list has
   * at most 20 lines, besides the lines that count the causes of a failure.
   */
  readonly findings: readonly string[];
  /** Marks those lines of `findings` that reports format specially, such as causes and samples of a metric. */
  readonly details?: readonly Detail[] | undefined;
  /** The main causes of a failure, each in one short sentence. The terminal shows them in place of the findings. */
  readonly causes?: readonly string[] | undefined;
  /**
   * Set this if the check had nothing to examine, and give the reason in `summary`. Return it with the outcome
   * `passed`. Reports show a default check as "not judged", and a check that the user asked for becomes inconclusive.
   */
  readonly notJudged?: true | undefined;
  /** The number of cases that each rule of the check has examined, by the rule's name. */
  readonly cases?: Readonly<Record<string, number>> | undefined;
  /**
   * The broken rules that made the check fail, as structured data. The list has at most 20 violations, unless a
   * built-in check has found more distinct bugs. Each violation needs a `kind`, a `text` and `fields`, which may be
   * `{}`.
   */
  readonly violations?: readonly Violation[] | undefined;
  /** Problems that the report should show, although they don't fail the check. */
  readonly warnings?: readonly Violation[] | undefined;
  /** The known bugs that the check found, which fail it only with `failOnKnownBugs`. */
  readonly known?: readonly KnownOccurrence[] | undefined;
}

/** The judgement of a custom check, which needs only `outcome` and `summary`. */
export type OwnJudgement = Pick<Judgement, "outcome" | "summary"> & Partial<Judgement>;

/** Classifies one line of a judgement's findings. `text` is that line. */
export type Detail =
  /** A problem on the host, or a cause with its count. The run adds both kinds to the expectation's findings. */
  | { readonly kind: "machine" | "cause"; readonly text: string }
  /**
   * A line with a metric's result, which the judgement's summary repeats, or a line with that metric's samples. `said`
   * is the text after the metric's name.
   */
  | { readonly kind: "result" | "samples"; readonly text: string; readonly figure: string; readonly said: string };

/** A known bug that occurred in a run. */
export interface KnownOccurrence {
  readonly id: string;
  readonly title: string;
  readonly upstream?: string | undefined;
  readonly count: number;
  /** Set if the bug was confirmed only in other builds, or if the run's build is unknown. */
  readonly unconfirmed?: true | undefined;
}

/** One thing that a check found. Code reads `kind` and the fields, and people read `text`. */
export interface Violation {
  /** Names the rule or symptom, such as `final-block-fell-back`. Users' lists of known bugs refer to it. */
  readonly kind: string;
  readonly text: string;
  /** For a custom check: what went wrong, without ids, nodes, times and counts. Used in a search finding's title. */
  readonly title?: string | undefined;
  readonly node?: string | undefined;
  /** The time of the first occurrence, in ms on the run's clock. */
  readonly atMs?: number | undefined;
  /**
   * Set if something was late from this time until `atMs`. A busy machine can explain lateness, so the field is absent
   * if the violation proves a bug.
   */
  readonly lateSinceMs?: number | undefined;
  /** How late it was, if that is known. A problem on the host that lasts this long explains the lateness. */
  readonly lateByMs?: number | undefined;
  /** How often it happened; once by default. */
  readonly count?: number | undefined;
  readonly fields: Readonly<Record<string, Metric>>;
}

/** The section of a run's history in which to look for the reason why a metric broke its limit. */
export type Topic =
  | "slow-transactions"
  | "lost-transactions"
  | "refusals"
  | "slow-blobs"
  | "lost-blobs"
  | "gaps"
  | "lag"
  | "stalls"
  | "lost-blocks"
  | "unheard-nodes"
  | "exits"
  | "contradictions"
  | "unhealed-faults";

/** A measured metric together with its limit. */
export interface Margin {
  readonly figure: string;
  readonly value: number;
  readonly side: "at most" | "at least";
  readonly limit: number;
  /** Absent if the judgement's findings already name the causes. */
  readonly topic?: Topic | undefined;
}
