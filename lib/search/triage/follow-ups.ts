/**
 * The strategies for investigating a lead, which is an anomaly that fails no check. Each strategy reruns a variant of
 * the lead's scenario, and may reach a conclusion.
 */
import { logErrors } from "../../expectations/log-errors.ts";
import { counted } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { withExpectation } from "../generate/themes/theme.ts";
import { isFrequentError, type Lead, type LeadResult } from "./lead.ts";
import { provocationIn, unprovoked } from "./provocation.ts";

/** The outcome of an anomaly's investigation. */
export interface Conclusion extends Pick<LeadResult, "state" | "why"> {
  /** The bug that the anomaly was traced to. */
  readonly bug?: string | undefined;
  /** The part of the scenario that explains the anomaly. */
  readonly needs?: "faults" | "wrong input" | undefined;
}

export interface Repeating {
  /** Names the repeat in the log, such as `without faults and wrong input`. */
  readonly words: string;
  /** The scenario is repeated until one run shows the anomaly, or this many runs don't. The default is 1. */
  readonly misses?: number;
  /** True to give each run another seed. */
  readonly isReseeded?: boolean;
  /** True if the rerun will probably show a bug, so that it needn't wait for other investigations. */
  readonly isUrgent?: boolean;
}

export interface Repeated {
  /** How often the last run showed the anomaly. Null if it didn't, but may have ended too early to tell. */
  readonly count: number | null;
  /** True if that run left a check undecided or had a delay, although the machine had no trouble. */
  readonly hasHarm: boolean;
  /** The bug that the anomaly has turned into, or that has caused it. */
  readonly bug: string | undefined;
}

/** One anomaly, and the functions for investigating it. */
export interface Inquiry {
  readonly lead: Lead;
  /** The scenario of the trial that showed the anomaly, and whether that trial had a delay or an undecided check. */
  readonly document: WrittenDocument;
  readonly hasHarm: boolean;
  /** The same scenario, extended with repeats of the actions and faults that came just before its anomalies. */
  readonly longer: WrittenDocument;
  /** Runs a scenario, unless this search already has. If the time budget ends first, the anomaly stays unresolved. */
  repeat(document: WrittenDocument, how: Repeating): Promise<Repeated>;
  /** Judges this search's runs of `document` again, by the checks of `strict`. Returns the bug if a run then fails. */
  judgeAgain(document: WrittenDocument, strict: WrittenDocument): string | undefined;
  /** Returns a bug that occurred in every run with this anomaly, but in few other trials, and so probably causes it. */
  steadyCompanion(): string | undefined;
}

/** One strategy for investigating an anomaly. It returns undefined to leave the anomaly to the next strategy. */
type FollowUp = (inquiry: Inquiry) => Promise<Conclusion | undefined>;

const open = (why: string): Conclusion => ({ state: "open", why });
const explained = (why: string): Conclusion => ({ state: "explained", why });
export const belongsTo = (bug: string): Conclusion => ({
  state: "finding",
  why: `it belongs to the finding ${bug}`,
  bug,
});

/** An anomaly is dismissed after this many extended reruns without it. */
const MISSES = 3;

/** Adds a check that fails the scenario on a logged error, so that the error becomes a finding. */
async function failOnError(
  { lead, repeat, judgeAgain }: Inquiry,
  document: WrittenDocument,
): Promise<Conclusion | undefined> {
  if (lead.mayBeUsual) return open("it keeps coming, but this build words its log differently, so it may be usual");
  const strict = withExpectation(document, logErrors.kind, { failOn: [lead.stem ?? ""] });
  const judged = judgeAgain(document, strict);
  if (judged !== undefined) return belongsTo(judged);
  const { bug } = await repeat(strict, { words: "with a check that fails on its logged error", isUrgent: true });
  return bug === undefined ? undefined : belongsTo(bug);
}

/**
 * Treats a frequently logged error as a bug if a delay or an inconclusive check came with it, or if the scenario has no
 * faults or invalid input that could explain it.
 */
const failOnFrequentError: FollowUp = async (inquiry) => {
  const { lead, hasHarm, document } = inquiry;
  const isSuspect = isFrequentError(lead) && (hasHarm || provocationIn(document) === null);
  return isSuspect ? await failOnError(inquiry, document) : undefined;
};

const matchWithFinding: FollowUp = async ({ steadyCompanion }) => {
  const bug = steadyCompanion();
  return bug === undefined ? undefined : belongsTo(bug);
};

/**
 * Returns why an anomaly can be dismissed after a single extended rerun without it; undefined if it needs more reruns.
 */
function plainReason({ kind, wasBusy }: Lead): string | undefined {
  if (kind === "undecided") return "a longer repeat decided all its checks";
  if (kind === "chance") return "a longer repeat with another lottery didn't show it";
  return wasBusy && kind !== "error" ? "the machine was busy, and a longer repeat didn't show it" : undefined;
}

function repeatLonger({ lead, longer, repeat }: Inquiry): Promise<Repeated> {
  const words = "with more of what preceded the suspicious behaviour";
  return repeat(longer, { words, misses: plainReason(lead) ? 1 : MISSES, isReseeded: lead.kind === "chance" });
}

/**
 * Repeats the actions and faults that preceded an anomaly, to make it fail a check. Dismisses it if it doesn't recur.
 */
const amplify: FollowUp = async (inquiry) => {
  const { lead, longer } = inquiry;
  const { count, hasHarm, bug } = await repeatLonger(inquiry);
  if (bug !== undefined) return belongsTo(bug);
  if (count === null) return open("its repeat couldn't be judged");
  if (count === 0) return explained(plainReason(lead) ?? `it didn't come again in ${counted(MISSES, "longer repeat")}`);
  if (!hasHarm || !isFrequentError({ ...lead, count })) return undefined;
  const why = "it keeps coming, together with a delay or an undecided check, but not in every run";
  return (await failOnError(inquiry, longer)) ?? open(why);
};

/**
 * Reruns a scenario without faults and invalid input. A logged error that still occurs is a bug, and one that stops is
 * harmless.
 */
const removeProvocation: FollowUp = async (inquiry) => {
  const { lead, document, repeat } = inquiry;
  const needs = provocationIn(document);
  if (lead.kind !== "error") return undefined;
  if (needs === "own code") return open("it came again, but the scenario's own code may provoke it");
  const longer = await repeatLonger(inquiry);
  const plain = needs ? unprovoked(document) : inquiry.longer;
  const { count } = needs ? await repeat(plain, { words: "without faults and wrong input" }) : longer;
  if (count === null) return open(`it came again, and the repeat without ${needs} couldn't be judged`);
  if (isFrequentError({ ...lead, count })) {
    const why = "it keeps coming, even without faults or wrong input, but not in every run";
    return (await failOnError(inquiry, plain)) ?? open(why);
  }
  if (count > 0 || !needs) return open("it comes now and then, even without faults or wrong input");
  if (inquiry.hasHarm || longer.hasHarm)
    return open(`it needs ${needs}, and has come with a delay or an undecided check`);
  // An error that outlasts its fault may show damage that no check sees.
  const passes =
    needs === "wrong input" || (lead.isDuringFault && !isFrequentError({ ...lead, count: longer.count ?? 0 }));
  const why = `it needs ${needs}, and more of that did no harm`;
  return passes ? { ...explained(why), needs } : open(why);
};

/** The strategies are tried in this order, until one concludes. */
const FOLLOW_UPS: readonly FollowUp[] = [matchWithFinding, failOnFrequentError, amplify, removeProvocation];

export async function followUp(inquiry: Inquiry): Promise<Conclusion> {
  for (const way of FOLLOW_UPS) {
    const conclusion = await way(inquiry);
    if (conclusion) return conclusion;
  }
  return open("it came again in a longer repeat, but belongs to no finding");
}
