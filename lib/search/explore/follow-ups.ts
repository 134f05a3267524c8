/** Repeats the scenarios that showed suspicious behaviour (leads), within a share of the search's time. */
import { Changes } from "../../core/changes.ts";
import { logErrors } from "../../expectations/log-errors.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { resolvedIfValid } from "../generate/planner.ts";
import { withExpectation } from "../generate/themes/theme.ts";
import { withMoreBefore, withSeed } from "../generate/variations.ts";
import type { KeptLead, Leads } from "../store/leads.ts";
import { bugOf } from "../triage/failure.ts";
import { byUrgency, isHarm, type Repeat, type Step, showHarm, standingOf, unprovoked } from "../triage/inquiry.ts";
import { hasEndedEarly, showsLead, type Trial } from "../trial.ts";
import type { Findings } from "./findings.ts";
import { RepeatTime, SHARE } from "./repeat-time.ts";
import { asError, type Means } from "./shrinking.ts";

/** A repeat is expected to take this many times as long as its trial. */
const LENGTH: Readonly<Record<Step, number>> = { alone: 1, more: 1.5, calm: 1, strict: 1 };
const MANY_WORKERS = 4;
const STEP_WORDS: Readonly<Record<Step, string>> = {
  alone: "alone",
  more: "with more of what preceded the suspicious behaviour",
  calm: "without faults and wrong input",
  strict: "with a check that fails on its logged error",
};

/** One repeat of a scenario. It serves all of the scenario's leads that need the same step. */
interface Work {
  readonly step: Step;
  readonly leads: readonly [KeptLead, ...KeptLead[]];
  readonly document: WrittenDocument;
  readonly isAlone: boolean;
  /** The expected cost in worker-seconds. */
  readonly seconds: number;
  /** The expected time until it ends. */
  readonly wallSeconds: number;
}

interface Parts {
  readonly leads: Leads;
  readonly findings: Findings;
  /** Records a repeat's failures under the trial with this number. */
  onRun(trial: Trial, number: number): void;
}

export class FollowUps {
  /** The number of repeats that have ended. */
  runs = 0;
  readonly #means: Means;
  readonly #parts: Parts;
  /** The scenarios that are being repeated. */
  readonly #busy = new Set<string>();
  /** The ids of leads that earlier searches left open with no step left to try. Each gets one more repeat. */
  readonly #again: Set<string>;
  readonly #changes = new Changes();
  readonly #time = new RepeatTime();
  #running = 0;
  #isAlone = false;

  constructor(means: Means, parts: Parts) {
    this.#means = means;
    this.#parts = parts;
    const stalled = parts.leads.all.filter((kept) => standingOf(kept).state === "open" && !standingOf(kept).next);
    this.#again = new Set(stalled.map(({ lead }) => lead.id));
  }

  /** The number of runs that the machine carries. It can be far below `jobs`, which is only a limit. */
  get #workers(): number {
    return Math.max(1, this.#means.session.workers.mostAtOnce);
  }

  /** True if a run would have the machine to itself. One last trial is little load, and may take many more minutes. */
  get #isQuiet(): boolean {
    return this.#running <= (this.#workers >= MANY_WORKERS ? 1 : 0);
  }

  /** Makes a run that may share the machine. It waits while a repeat needs the machine alone. */
  async beside<T>(run: () => Promise<T>): Promise<T> {
    await this.#changes.until(() => !this.#isAlone && ++this.#running > 0);
    return await run().finally(() => {
      this.#running--;
      this.#changes.notify();
    });
  }

  /** Makes a run that needs the machine alone. Its cost includes the time in which the other runs end. */
  async #alone<T>(step: Step, run: () => Promise<T>): Promise<T> {
    const { session } = this.#means;
    await this.#changes.until(() => !this.#isAlone && (this.#isAlone = true));
    const begunAt = session.seconds;
    await this.#changes.until(() => this.#isQuiet);
    return await run().finally(() => {
      this.#time.spend(step, (session.seconds - begunAt) * this.#workers);
      this.#isAlone = false;
      this.#changes.notify();
    });
  }

  /** Makes the urgent repeats that need the machine alone, while no trial has to end for them first. */
  async begin(signal: AbortSignal): Promise<void> {
    const { session, budgetMs } = this.#means;
    // The trials keep at least half of the budget.
    const isDue = ({ step, isAlone, wallSeconds }: Work) =>
      step === "strict" && isAlone && 2_000 * (session.seconds + wallSeconds) <= budgetMs;
    await this.#follow(isDue, signal);
  }

  /** Makes repeats between trials, until they have used their share of the elapsed time. */
  async keepUp(signal: AbortSignal): Promise<void> {
    const { session } = this.#means;
    await this.#follow(({ step }) => this.#time.isDue(step, this.#workers * session.seconds), signal);
  }

  /** Makes repeats after the last trial, up to a share of the number of trials, but at least enough for one lead. */
  async finish(trials: number, signal: AbortSignal): Promise<void> {
    const most = Math.max(Object.keys(LENGTH).length, SHARE * trials);
    await this.#follow(() => this.runs + this.#busy.size < most, signal);
  }

  async #follow(isDue: (work: Work) => boolean, signal: AbortSignal): Promise<void> {
    for (let work = this.#next(); work && isDue(work) && !signal.aborted; work = this.#next()) {
      const [{ scenario }] = work.leads;
      this.#busy.add(scenario);
      await this.#repeat(work, signal).finally(() => this.#busy.delete(scenario));
    }
  }

  #next(): Work | undefined {
    const { session, budgetMs } = this.#means;
    const { leads } = this.#parts;
    const stepOf = (kept: KeptLead) => standingOf(kept).next ?? (this.#again.has(kept.lead.id) ? "more" : undefined);
    const waiting = byUrgency(leads.all.filter((kept) => stepOf(kept) && !this.#busy.has(kept.scenario)));
    const works = waiting.flatMap((kept): Work[] => {
      const step = stepOf(kept) ?? "more";
      const ownSeconds = LENGTH[step] * leads.scenarioOf(kept).seconds;
      // If the machine was busy, confirm the error alone, so that other runs can't be its cause.
      const needsQuiet = step === "alone" || (step === "strict" && kept.lead.wasBusy === true);
      // On the fast clock, every run is as good as alone.
      const isAlone = needsQuiet && session.workers.clock === "real";
      // The running trials must end first, which takes about as long as the repeat.
      const wallSeconds = ownSeconds * (isAlone && (this.#isAlone || !this.#isQuiet) ? 2 : 1);
      const seconds = wallSeconds * (isAlone ? this.#workers : 1);
      const budget = budgetMs / 1_000;
      if (session.seconds + wallSeconds > budget || !this.#time.fits(step, seconds, this.#workers * budget)) return [];
      const document = session.reveal(leads.scenarioOf(kept).document);
      if (!document) return [];
      // On the fast clock, such a trial took minutes. In real time it needs hours.
      const realMs = document.chain?.publicNetwork && session.workers.clock === "real" ? document.durationMs : 0;
      if (realMs && 1_000 * session.seconds + realMs > budgetMs) return [];
      // Leads that may be bad luck are repeated with a new seed, so they can't share a run with other leads.
      const shares = (other: KeptLead) =>
        other !== kept &&
        other.scenario === kept.scenario &&
        ((stepOf(other) === step && isChance(other) === isChance(kept)) || (step === "strict" && isHarm(other.lead)));
      return [{ step, document, isAlone, leads: [kept, ...waiting.filter(shares)], seconds, wallSeconds }];
    });
    const strict = works.filter(({ step }) => step === "strict");
    return strict.find(({ isAlone }) => isAlone && this.#isQuiet) ?? strict[0] ?? works[0];
  }

  async #repeat(work: Work, signal: AbortSignal): Promise<void> {
    const { session } = this.#means;
    const { leads, findings, onRun } = this.#parts;
    const { step, isAlone, leads: served } = work;
    const number = leads.scenarioOf(served[0]).trial;
    const job = { type: "document", document: this.#documentFor(work), asTrial: { themes: [] } } as const;
    // A strict repeat opens no new leads, because its scenario is saved as a finding.
    const hasNews = (ended: Trial) => step !== "strict" && leads.wants(leads.onlyNew(ended));
    const keeps = (ended: Trial) => findings.wants(ended, number) || hasNews(ended);
    let begunAt = session.seconds;
    const run = () => session.workers.run(job, signal, keeps, () => (begunAt = session.seconds)).catch(asError);
    // Reserve the expected time before the run, so that other workers include it in their budget.
    this.#time.spend(step, work.seconds);
    const trial = await (isAlone ? this.#alone(step, run) : this.beside(run));
    this.#time.spend(step, (isAlone ? 0 : session.seconds - begunAt) - work.seconds);
    if (trial.verdict === "interrupted") return;
    this.runs++;
    const fresh = findings.mainFailures(trial).find((failure) => !findings.groups.has(bugOf(failure)));
    session.log(`trial ${number} again, ${STEP_WORDS[step]}: ${trial.verdict}`);
    onRun(trial, number);
    // Use only recorded findings. A failure to start isn't recorded until some network of these nodes has started.
    const ifFound = (bug: string | undefined) => (bug !== undefined && findings.groups.has(bug) ? bug : undefined);
    const bugs = { fresh: ifFound(fresh && bugOf(fresh)), cause: ifFound(leads.causeOf(trial)) };
    const changed = step === "strict" ? afterStrict(served, trial) : served.map((one) => after(one, step, trial, bugs));
    for (const { lead } of served) this.#again.delete(lead.id);
    // A later trial may have given a lead another scenario meanwhile.
    const isCurrent = ({ lead }: KeptLead) => leads.all.some((kept) => kept.lead === lead);
    const isBeside = (kept: KeptLead) => kept.scenario === served[0].scenario && !served.includes(kept);
    const grown = step === "alone" ? leads.all.filter(isBeside).flatMap((kept) => grownIn(kept, trial)) : [];
    leads.update([...changed.filter(isCurrent), ...grown]);
    if (hasNews(trial)) leads.add(leads.onlyNew(trial), { trial: number, seconds: session.seconds - begunAt });
  }

  #documentFor({ step, document, leads: served }: Work): WrittenDocument {
    const { planner } = this.#means.setting;
    const [first] = served;
    // Pass an invalid scenario from an earlier version on unchanged, so that the worker reports why it is refused.
    if (step === "alone" || !resolvedIfValid(document, planner)) return document;
    if (step === "calm") return unprovoked(document);
    const times = (step === "more" ? served : [first]).map(({ lead }) => lead.atMs);
    if (step === "more") {
      const more = withMoreBefore(document, times, planner);
      return isChance(first) ? withSeed(more, `${document.seed}-${first.repeats.length + 1}`) : more;
    }
    const last = first.repeats.at(-1)?.step;
    const shown = last === "calm" ? unprovoked(document) : last ? withMoreBefore(document, times, planner) : document;
    return withExpectation(shown, logErrors.kind, { failOn: [first.lead.stem ?? ""] });
  }
}

const isChance = ({ lead }: KeptLead) => lead.kind === "chance";

function repeatOf({ lead }: KeptLead, step: Step, trial: Trial): Repeat {
  const { verdict, leads = [] } = trial;
  // An undecided check can hide a lead, unless the lead is a logged error.
  const isHidden = isHarm(lead) && leads.some(({ kind }) => kind === "undecided");
  const isWhole = verdict !== "error" && !hasEndedEarly(trial) && !isHidden;
  const count = leads.find(({ id }) => id === lead.id)?.count ?? (isWhole ? 0 : null);
  return { step, count, hasHarm: showHarm(leads) };
}

/** Raises a lead's count if the repeat logged its error more often. A busy machine may have slowed the first run. */
function grownIn(kept: KeptLead, { leads = [] }: Trial): KeptLead[] {
  const again = leads.find(({ id, kind }) => kind === "error" && id === kept.lead.id);
  if (!again || again.count <= kept.lead.count) return [];
  return [{ ...kept, lead: { ...kept.lead, count: again.count }, hasHarm: kept.hasHarm || showHarm(leads) }];
}

/** `fresh` is a bug that no earlier run has shown, and `cause` one that has crashed or delayed the repeat's nodes. */
type Bugs = Readonly<Record<"fresh" | "cause", string | undefined>>;

function after(kept: KeptLead, step: Step, trial: Trial, { fresh, cause }: Bugs): KeptLead {
  const { lead, repeats } = kept;
  // If the behaviour now fails a check, the run no longer lists it as a lead. Only a logged error is still listed.
  const ofLead = lead.kind !== "error" || showsLead(trial, lead) ? fresh : undefined;
  const bug = ofLead ?? (isHarm(lead) && !hasEndedEarly(trial) ? cause : undefined);
  return { ...kept, repeats: [...repeats, repeatOf(kept, step, trial)], bug, keepsComing: undefined };
}

/** Attributes the first lead, and those that recur with it, to the repeat's finding. One bug often causes several. */
function afterStrict([first, ...others]: Work["leads"], trial: Trial): readonly KeptLead[] {
  const failure = trial.failures.find(({ finding }) => finding.includes(first.lead.stem ?? first.lead.id));
  const bug = failure && bugOf(failure);
  return [first, ...others.filter(({ lead }) => failure && showsLead(trial, lead))].map((kept) => ({
    ...kept,
    repeats: [...kept.repeats, repeatOf(kept, "strict", trial)],
    bug,
  }));
}
