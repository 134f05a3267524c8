/** Makes the runs that the strategies in `follow-ups.ts` ask for. */
import { counted } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { withMoreBefore, withSeed } from "../generate/variations.ts";
import { resultsOf } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import { idOf, type Scenario } from "../runs/table.ts";
import type { Failure } from "../triage/failure.ts";
import {
  belongsTo,
  type Conclusion,
  followUp,
  type Inquiry,
  type Repeated,
  type Repeating,
} from "../triage/follow-ups.ts";
import { bugOf } from "../triage/identity.ts";
import { isHarm, type Lead, showHarm } from "../triage/lead.ts";
import { leadNamed, nameOf } from "../triage/observations.ts";
import { troubleAmong } from "../triage/symptoms.ts";
import { hasEndedEarly, type StoppingRule, type Trial, tallyOf } from "../trial.ts";
import type { Means } from "./context.ts";
import type { Findings } from "./findings.ts";

/** Thrown to end an investigation when the queue refuses its next run. */
class OutOfRuns extends Error {}

/** Returns the name of a bug that disturbed a run, and so may explain the run's other suspicious behaviour. */
export function causeOf(trial: Trial, findings: Findings): string | undefined {
  const cause = troubleAmong(findings.bundlesOf(trial), hasEndedEarly(trial));
  return cause && bugOf(cause);
}

/** Returns how often a run shows an anomaly. Null if it doesn't, but may have ended too early to tell. */
function countIn(trial: Trial, lead: Lead): number | null {
  const { verdict, leads = [] } = trial;
  // The absence of a delay proves nothing if a check was inconclusive, because that check may have missed the delay.
  const isHidden = isHarm(lead) && leads.some(({ kind }) => kind === "undecided");
  const isWhole = verdict !== "error" && !hasEndedEarly(trial) && !isHidden;
  return leads.find(({ id }) => id === lead.id)?.count ?? (isWhole ? 0 : null);
}

/** Returns a run's result as it would be if the scenario failed on the logged error under investigation. */
function forbidding({ stem }: Lead, trial: Trial): Trial {
  const failures = trial.ifForbidden?.filter(({ finding }) => stem !== undefined && finding.includes(stem)) ?? [];
  return { ...trial, failures };
}

export class Inquirer {
  /** The number of repeats that have ended. */
  runs = 0;
  readonly #means: Means;
  readonly #findings: Findings;
  readonly #queue: Queue;
  readonly #hasNewLeads: (trial: Trial) => boolean;
  /** Called when re-evaluating a recorded run yields a finding. The queue reports only the findings of new runs. */
  readonly #onFinding: (() => void) | undefined;
  /** Describes each repeated scenario for the log, by its id. */
  readonly #words = new Map<string, string>();

  constructor(
    means: Means,
    findings: Findings,
    queue: Queue,
    hasNewLeads: (trial: Trial) => boolean,
    onFinding?: () => void,
  ) {
    this.#onFinding = onFinding;
    this.#means = means;
    this.#findings = findings;
    this.#queue = queue;
    this.#hasNewLeads = hasNewLeads;
    queue.listeners.push(({ scenario, trial }) => {
      const words = this.#words.get(scenario.id);
      if (words === undefined) return;
      this.runs++;
      means.session.log(`trial ${scenario.trial} again, ${words}: ${trial.verdict}`);
    });
  }

  /**
   * Reruns a trial to investigate a lead, which is suspicious behaviour that fails no check. Returns undefined if the
   * time budget ends before the first rerun.
   * @param times the times at which the trial's leads occurred
   * @param isWanted returns false once another trial is better evidence for the lead
   */
  async inquire(
    given: Pick<Inquiry, "lead" | "document" | "hasHarm"> & { readonly trial: number; readonly shownBy?: Trial },
    times: readonly (number | undefined)[],
    isWanted: () => boolean,
  ): Promise<Conclusion | undefined> {
    const { lead, document, trial } = given;
    const { session, setting } = this.#means;
    // A trial with the public network's settings takes hours in real time, so rerun it only if the budget allows that.
    const realMs = document.chain?.publicNetwork && session.workers.clock === "real" ? document.durationMs : 0;
    if (realMs && !this.#queue.hasTimeFor(realMs)) return undefined;
    let runs = 0;
    const ran = new Map<WrittenDocument, readonly Trial[]>([[document, given.shownBy ? [given.shownBy] : []]]);
    const judgeAgain = (form: WrittenDocument, strict: WrittenDocument) =>
      this.#judgeAgain(ran.get(form) ?? [], strict, lead, trial);
    const repeat = async (form: WrittenDocument, how: Repeating) => {
      const scenario = this.#scenarioOf(form, how, trial);
      const { results, isDone } = await this.#repeat(scenario, lead, how, isWanted);
      runs += results.length;
      ran.set(form, results);
      if (!isDone) throw new OutOfRuns();
      return this.#outcomeOf(results, lead);
    };
    const longer = withMoreBefore(document, times, setting.planner);
    const steadyCompanion = () => this.#steadyCompanion(lead);
    return await followUp({ ...given, longer, repeat, judgeAgain, steadyCompanion }).catch(
      (thrown: unknown): Conclusion | undefined => {
        if (!(thrown instanceof OutOfRuns)) throw thrown;
        const bug = steadyCompanion();
        if (bug !== undefined) return belongsTo(bug);
        return runs === 0
          ? undefined
          : { state: "open", why: `the search ended after ${counted(runs, "repeat")} of it` };
      },
    );
  }

  #judgeAgain(results: readonly Trial[], document: WrittenDocument, lead: Lead, number: number): string | undefined {
    const failed = results.map((result) => forbidding(lead, result)).find(({ failures }) => failures.length > 0);
    if (failed?.run && this.#findings.isNew(failed)) {
      this.#findings.add({ ...failed, run: { ...failed.run, document } }, number);
      this.#onFinding?.();
    }
    return failed?.failures.map(bugOf)[0];
  }

  #scenarioOf(document: WrittenDocument, { words, isReseeded = false }: Repeating, trial: number): Scenario {
    const id = idOf([document, words, isReseeded]);
    this.#words.set(id, words);
    const seeded = (round: number) => (isReseeded ? withSeed(document, `${document.seed}-${round}`) : document);
    return {
      id,
      trial,
      jobFor: (_, round) => ({ type: "document", document: seeded(round), asTrial: { themes: [] } }),
    };
  }

  async #repeat(scenario: Scenario, lead: Lead, { misses = 1, isUrgent }: Repeating, isWanted: () => boolean) {
    const findings = this.#findings;
    const symptom = (trial: Trial) => {
      const count = countIn(trial, lead);
      return this.#bugOf(trial, lead) !== undefined || (count === null ? undefined : count > 0);
    };
    const rule: StoppingRule = ({ failed, runs, tries }) => Number(failed === 0 && runs < misses && tries === runs);
    // Don't keep an urgent rerun's folder just for its new anomalies, because the rerun will be saved as a finding
    // anyway.
    const keeps = (trial: Trial) =>
      findings.isNew(trial) || findings.isNew(forbidding(lead, trial)) || (!isUrgent && this.#hasNewLeads(trial));
    const until: StoppingRule = (tally) => (isWanted() ? rule(tally) : 0);
    const purpose = isUrgent ? "confirm" : "lead";
    const results = await resultsOf(this.#queue, { purpose, scenario, symptom, until, keeps });
    return { results, isDone: rule(tallyOf(results, symptom)) === 0 };
  }

  /**
   * Returns the outcome of the most informative of a scenario's runs. They include runs that other investigations asked
   * for.
   */
  #outcomeOf(results: readonly Trial[], lead: Lead): Repeated {
    const all = results.map((trial) => ({
      count: countIn(trial, lead),
      hasHarm: showHarm(trial.leads),
      bug: this.#bugOf(trial, lead),
    }));
    const telling =
      all.find(({ bug }) => bug) ?? all.find(({ count }) => count) ?? all.find(({ count }) => count === null);
    return telling ?? { count: 0, hasHarm: false, bug: undefined };
  }

  /** Returns the name of the bug that, according to a rerun, is behind the suspicious behaviour in `lead`. */
  #bugOf(trial: Trial, lead: Lead): string | undefined {
    const findings = this.#findings;
    const { stem } = lead;
    const strict = stem === undefined ? undefined : trial.failures.find(({ finding }) => finding.includes(stem));
    if (strict) return bugOf(strict);
    // The rerun's new finding may be this same behaviour, now failing a check. For a logged error, assume that only if
    // the rerun logged the error again.
    const fresh = lead.kind !== "error" || countIn(trial, lead) ? findings.openedBy(trial) : undefined;
    const isOfItsCheck = (one: Failure) => bugOf(one) === fresh && one.expectation === lead.expectation;
    const cause = causeOf(trial, findings);
    if (fresh !== undefined && (fresh === cause || trial.failures.some(isOfItsCheck))) return fresh;
    return isHarm(lead) && !hasEndedEarly(trial) ? cause : undefined;
  }

  #steadyCompanion(lead: Lead): string | undefined {
    const name = nameOf(leadNamed(lead));
    const trials = this.#queue.table.rows.filter(({ purpose }) => purpose === "trial");
    const showing = trials.filter(({ seen }) => seen.includes(name));
    const isRare = (bug: string) => 2 * trials.filter(({ bugs }) => bugs.includes(bug)).length < trials.length;
    const isSteady = (bug: string) => this.#findings.has(bug) && showing.every(({ bugs }) => bugs.includes(bug));
    return showing.length > 1 ? showing[0]?.bugs.find((bug) => isSteady(bug) && isRare(bug)) : undefined;
  }
}
