/** Decides whether a lead (suspicious behaviour that fails no check) is a bug, and how to repeat its scenario next. */
import * as v from "valibot";
import { counted } from "../../model/evidence/text.ts";
import { hasSteps } from "../../model/steps.ts";
import type { WrittenDocument, WrittenPiece } from "../../plan/written.ts";
import { actionsOf, type Listed, withActions } from "../generate/actions.ts";
import { faultsOf, withFaults } from "../generate/document.ts";
import type { Lead } from "./lead.ts";

/**
 * The kinds of repeat. `alone`: the same scenario, with the machine to itself. `more`: with more of what preceded the
 * lead. `calm`: without faults and invalid input. `strict`: with a check that fails on the error.
 */
export const STEPS = ["alone", "more", "calm", "strict"] as const;
export type Step = (typeof STEPS)[number];

export interface Repeat {
  readonly step: Step;
  /** How often the repeat showed the lead. Null if it didn't, but may have ended too early to tell. */
  readonly count: number | null;
  /** True if the repeat left a check undecided or needed a tolerance, although the machine had no trouble. */
  readonly hasHarm: boolean;
}

/** The state of a lead's investigation. */
export interface Inquiry {
  /** The lead as it appeared in the original trial. */
  readonly lead: Lead;
  readonly hasHarm: boolean;
  /** The part of the scenario that could give a healthy node a reason to log errors. */
  readonly provocation: "faults" | "wrong input" | "own code" | null;
  readonly repeats: readonly Repeat[];
  /** The name of the bug that the lead belongs to, once that is known. */
  readonly bug?: string | undefined;
  /** Set if trials keep showing the lead after its repeats have explained it several times. */
  readonly keepsComing?: true | undefined;
}

export const LEAD_STATES = ["open", "finding", "explained"] as const;

export interface Standing {
  readonly state: (typeof LEAD_STATES)[number];
  readonly why: string;
  readonly next?: Step;
}

/** A lead in the results of a search. Its paths are for display. */
export interface LeadResult extends Pick<Lead, "id" | "kind" | "text">, Pick<Standing, "state" | "why"> {
  /** The number of this search's trials that showed the lead. */
  readonly trials: number;
  readonly file: string;
  readonly command: string;
  readonly folder: string | null;
}

/** An error counts as repeating if one node logs it this often. A healthy node logs a few when a peer stops. */
export const REPEATING = 10;
/** A lead is closed after this many repeats without it. Each search makes one such repeat. */
const MOST_MISSES = 3;

/** The id under which leads beyond a search's limit are counted. No repeat can show it. */
export const OTHER_LEADS = "further leads beyond the limit";

const open = (why: string, next?: Step): Standing => ({ state: "open", why, ...(next && { next }) });
const explained = (why: string): Standing => ({ state: "explained", why });
const WAITING = "its scenario hasn't run again yet";
const WITH_HARM = "it keeps coming, together with a delay or an undecided check";
const UNPROVOKED = "it keeps coming, even without faults or wrong input";

export function standingOf(inquiry: Inquiry): Standing {
  const { lead, bug, hasHarm, provocation, repeats } = inquiry;
  if (bug !== undefined) return { state: "finding", why: `it belongs to the finding ${bug}` };
  if (lead.id === OTHER_LEADS) return open("there are too many different leads to follow them all");
  if (inquiry.keepsComing) return open("its repeats didn't show it, but trials keep showing it");
  const last = (step: Step) => repeats.findLast((one) => one.step === step);
  const isError = lead.kind === "error";
  if (lead.wasBusy && !isError) {
    const alone = last("alone");
    if (!alone) return open(`the machine was busy, and ${WAITING}`, "alone");
    if (alone.count === 0)
      return explained("the machine was busy, and a repeat with the machine to itself didn't show it");
  }
  if (isError && lead.count >= REPEATING && (hasHarm || provocation === null) && !last("strict"))
    return open(`${hasHarm ? WITH_HARM : UNPROVOKED}; ${WAITING}`, "strict");
  const more = last("more");
  if (!more) return open(repeats.length === 0 ? WAITING : "it waits for a longer repeat", "more");
  if (more.count === null) return open("its repeat couldn't be judged");
  if (more.count === 0) return afterMiss(inquiry);
  if (isError) return ofError(inquiry, { ...more, count: more.count }, last);
  return open(`it came again in a longer repeat, but ${lead.kind === "undecided" ? "nothing" : "no check"} failed`);
}

function afterMiss({ lead, repeats }: Inquiry): Standing {
  if (lead.kind === "undecided") return explained("a longer repeat decided all its checks");
  if (lead.kind === "chance") return explained("a longer repeat with another lottery didn't show it");
  const sinceShown = repeats.slice(repeats.findLastIndex(({ count }) => count) + 1);
  const misses = sinceShown.filter(({ step, count }) => step === "more" && count === 0).length;
  const why = `it didn't come again in ${counted(misses, "longer repeat")}`;
  return misses >= MOST_MISSES ? explained(why) : open(why);
}

/**
 * Judges a logged error. A frequent one becomes a finding if it comes with a delay or an undecided check, or if nothing
 * provokes it.
 */
function ofError(
  { lead, provocation, hasHarm }: Inquiry,
  more: Repeat & { readonly count: number },
  last: (step: Step) => Repeat | undefined,
): Standing {
  const strict = (why: string) => (last("strict") ? open(`${why}, but not in every run`) : open(why, "strict"));
  if (more.hasHarm && more.count >= REPEATING) return strict(WITH_HARM);
  if (provocation === "own code") return open("it came again, but the scenario's own code may provoke it");
  const calm = provocation === null ? more : last("calm");
  if (!calm) return open("it came again in a longer repeat", "calm");
  if (calm.count === null) return open(`it came again, and the repeat without ${provocation} couldn't be judged`);
  if (calm.count >= REPEATING) return strict(UNPROVOKED);
  if (calm.count > 0) return open("it comes now and then, even without faults or wrong input");
  if (hasHarm || more.hasHarm) return open(`it needs ${provocation}, and has come with a delay or an undecided check`);
  // An error that outlasts its fault may show damage that no check sees.
  const isPassing = provocation === "wrong input" || (lead.isDuringFault && more.count < REPEATING);
  const why = `it needs ${provocation}, and more of that did no harm`;
  return isPassing ? explained(why) : open(why);
}

/** Sorts leads, the likeliest bugs first: frequent errors, then delays and undecided checks, then the rest by count. */
export function byUrgency<T extends Inquiry>(all: readonly T[]): T[] {
  const repeats = ({ lead }: T) => Number(lead.kind === "error" && lead.count >= REPEATING);
  const harms = ({ lead }: T) => Number(isHarm(lead));
  return all.toSorted(
    (a, b) =>
      repeats(b) - repeats(a) ||
      harms(b) - harms(a) ||
      Number(b.hasHarm) - Number(a.hasHarm) ||
      b.lead.count - a.lead.count,
  );
}

export function isHarm({ kind }: Lead): boolean {
  return kind === "undecided" || kind === "tolerance";
}

/** Returns true if a run's leads include a delay or an undecided check that a busy machine doesn't explain. */
export function showHarm(leads: readonly Lead[]): boolean {
  return leads.some((lead) => isHarm(lead) && !lead.wasBusy);
}

/** Returns true for an action with invalid input. That includes the kind `rivals`, which spends one note twice. */
const isWrong = ({ action: { route, kind } }: Listed) => route !== undefined || kind === "wrong" || kind === "rivals";

export function provocationIn(document: WrittenDocument): Inquiry["provocation"] {
  // A repeat can't remove the effects of the user's own steps or workloads.
  if (hasSteps(document) || document.workloads.some(({ custom }) => custom)) return "own code";
  if (faultsOf(document).length > 0) return "faults";
  return hasWrongInput(document) ? "wrong input" : null;
}

export function hasWrongInput(document: WrittenDocument): boolean {
  return actionsOf(document).some(isWrong) || document.workloads.some(sendsInvalid);
}

function sendsInvalid({ custom, options: { invalid } }: WrittenPiece): boolean {
  return !custom && v.is(v.object({ percent: v.pipe(v.number(), v.gtValue(0)) }), invalid);
}

export function unprovoked(document: WrittenDocument): WrittenDocument {
  const valid = actionsOf(document).filter((one) => !isWrong(one));
  const workloads = document.workloads.map((one) => {
    const { invalid: _invalid, ...options } = one.options;
    return sendsInvalid(one) ? { ...one, options } : one;
  });
  return withActions(withFaults({ ...document, workloads }, []), valid);
}

/** Returns the count of open leads as a suffix for the verdict's line. */
export function openLeadsText(leads: readonly Pick<LeadResult, "state">[]): string {
  const { length } = leads.filter(({ state }) => state === "open");
  return length === 0 ? "" : `; ${counted(length, "open lead")}`;
}
