import type { Violation } from "./verdict.ts";

type Fields = Violation["fields"];
type Title = string | ((fields: Fields) => string);

/**
 * The kinds of anomaly. `error`: a line that healthy nodes don't log. `undecided`: a check couldn't decide.
 * `tolerance`: a check passed only because of its generous limit. `repair`: the runner helped a node. `chance`: bad
 * luck in the lottery may explain it. `warning`: any other.
 */
export const LEAD_KINDS = ["error", "undecided", "tolerance", "repair", "chance", "warning"] as const;

/** A fall in the height of a node's tip or last final block. `uncounted` means that the number of blocks is unknown. */
export type LostBlocks = { readonly of: "tip" | "final"; readonly from: number; readonly to: number } | "uncounted";

/** Describes one kind of violation of a built-in check. */
export interface Rule {
  /**
   * The harm that a violation proves. `money`: the chain has accepted a transaction that spends money the sender
   * doesn't own. `attack`: a request has stopped a node. `standstill`: the chain has stopped. `plain`: none of these.
   */
  readonly impact: "money" | "attack" | "standstill" | "plain";
  /**
   * One short sentence in the present tense. It has nothing that differs from run to run, such as ids, names of nodes,
   * times and counts. It doesn't say what came before, because a search puts the trigger in front of it.
   */
  readonly title?: Title;
  /**
   * Distinguishes bugs that break this rule. It is part of a bug's stored name, so never reword it. Each value becomes
   * a separate finding, so don't define values that a single bug often causes together.
   */
  readonly signature?: (fields: Fields) => string | undefined;
  /**
   * Set if a violation points to a place in the node's code. A search then tells its bugs apart by the node's own words:
   * the fields `location` and `message` of a panic, `afterPanic` of an exit, and `template` of a logged error.
   */
  readonly class?: "panic" | "panic at stop" | "exit at stop" | "logged error";
  /**
   * The ids of the rules whose bugs also break this one. A search then lists this violation as a symptom of the other.
   * Each id says what the two violations must share: only their `run`, the `flaw` of their transaction, or their node
   * and `moment`.
   */
  readonly causedBy?: Readonly<Record<string, "run" | "flaw" | "moment">>;
  /** The route whose answers the rule judges. If two builds differ on that route, a comparison blames this rule. */
  readonly route?: string;
  /** Returns the blocks that a violation shows a node to have lost; undefined if it shows no loss. */
  readonly loss?: (fields: Fields) => LostBlocks | undefined;
  /** The text that `explain` prints. */
  readonly explanation: string;
  /** Lists the fields by which a known bug can match a violation, for `explain`. */
  readonly fields?: string;
  /** The rules of the chain under whose names `explain` lists this one. */
  readonly partOf?: readonly string[];
  /** The metric whose limit a violation breaks, so that a report about one limit shows only its own violations. */
  readonly metric?: string;
  /** The anomaly that a search makes of a warning. Null if it isn't about the nodes, or is already in the verdict. */
  readonly lead?: (typeof LEAD_KINDS)[number] | null;
  readonly isWarning?: true;
  /**
   * Set if only known bugs look at the single violation. Trouble of the machine, an early end and a search then apply
   * to the check's failure as a whole, from which the stored names of bugs come.
   */
  readonly isWholeCheck?: true;
  /** Set if the rule is judged only at fixed moments, so that the time of a violation says nothing about its cause. */
  readonly isPeriodic?: true;
  /** Set if any request breaks the rule when its node crashes, even if the request didn't cause the crash. */
  readonly isUnanswered?: true;
  /** Set if a request breaks the rule when it waits for a service of the node that doesn't work. */
  readonly waitsForService?: true;
  /** Set if a violation that dates from its node's restart shows that one of the node's services never began to work. */
  readonly showsIdleService?: true;
  /** Set if a violation means that the node has another last final block than a healthy node with the same tip. */
  readonly movesFinalBlock?: true;
  /** Set if the warning says that a type of operation stayed untested. */
  readonly isUntested?: true;
}

/** The rules of a check by their ids. A violation has its rule's id as its `kind`, and users store that id. */
export type Rules = Readonly<Record<string, Rule>>;

type Details = Omit<Rule, "impact" | "title" | "isWarning">;

function withImpact(impact: Rule["impact"]): (title: Title, details: Details) => Rule {
  return (title, details) => ({ ...details, impact, title });
}

/** Creates rules. There is no default impact, so that a new rule can't get too low a harm by omission. */
export const rule = {
  money: withImpact("money"),
  attack: withImpact("attack"),
  standstill: withImpact("standstill"),
  plain: withImpact("plain"),
  /** Creates a rule that stands for the failure of a whole check, and so takes its title from that failure. */
  wholeCheck: (details: Details): Rule => ({ ...details, impact: "plain", isWholeCheck: true }),
  warning(details: Details & Pick<Rule, "title"> & Required<Pick<Rule, "lead">>): Rule {
    return { ...details, impact: "plain", isWarning: true };
  },
};
