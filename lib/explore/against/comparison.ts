/**
 * Checks whether the old build also shows what a search finds in the new build. These runs alternate with the trials.
 */

import { digestOf } from "../../core/canonical-json.ts";
import { CodedError } from "../../core/errors.ts";
import { counted } from "../../evidence/text.ts";
import { isConfirmedIn } from "../../expectations/known-faults.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { KnownFault } from "../../model/known-fault.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { mainFailures } from "../../search/failure.ts";
import type { Observed } from "../../search/observed.ts";
import { failedToStart } from "../../search/start-failure.ts";
import { inParallel, type Trial } from "../../search/trial.ts";
import type { Companion, ExploreOptions } from "../exploring.ts";
import type { Findings } from "../findings.ts";
import { type SavedRun, savedRun } from "../saved-scenarios.ts";
import { asError } from "../shrinking.ts";
import type { Pair } from "./figures.ts";
import { OldBuilds } from "./old-builds.ts";
import { Experiment, Question, type Side } from "./question.ts";
import { type Builds, Scenarios } from "./scenarios.ts";
import { findingNamed, hasManyCauses, isAccepted, Look, nameOf, Shown, type Sign } from "./signs.ts";
import { Together, WAYS } from "./together.ts";

type Options = Omit<ExploreOptions, "companion">;

/** A run that the comparison needs. Lower ranks run first. */
interface Task {
  readonly experiment: Experiment;
  readonly side: Side;
  readonly rank: number;
}

/** The priorities of runs. The verdict depends on the first three. The others run only when there is time left. */
const RANK = { promising: 0, together: 1, stubborn: 2, difference: 3, extra: 4, spare: 5 } as const;
/** After each trial, a worker makes at most this many runs of lower priority than `promising`, and then searches on. */
const TURNS = 2;
const WANTED_PAIRS = 8;
const MIXED_EVERY = 3;
/** The trial number for findings from the scenario without traffic and faults. */
const CALM_TRIAL = 0;
/** This share of the time budget is reserved for deciding whether the remaining findings are new. */
const LAST_SHARE = 0.25;

export class Comparison implements Companion {
  readonly builds: Builds;
  readonly knownFaults: readonly KnownFault[];
  /** The signs that each build has shown in any scenario. The old build's signs include those of earlier searches. */
  readonly shown: Record<Side, Shown> = { new: new Shown(), old: new Shown(), mixed: new Shown() };
  readonly identities: Partial<Record<Side, Observed["build"]>> = {};
  readonly pairs: Pair[] = [];
  readonly runs: Record<Side, number> = { new: 0, old: 0, mixed: 0 };
  /** The test of both builds in one network. Null if another shard runs it, or if the builds are identical. */
  together: Together | null = null;
  readonly #options: Options;
  readonly #accept: readonly string[];
  readonly #scenarios: Scenarios;
  readonly #calm: Experiment;
  readonly #memory: OldBuilds;
  readonly #questions = new Map<string, Question>();
  readonly #underWay = new Set<Promise<unknown>>();
  #extras: Task[] = [];
  #trials = 0;
  #digest: string | undefined;
  #findings: Findings | undefined;

  /**
   * Prepares a comparison.
   * @param accept the names of intended changes
   * @throws CodedError NR-HOST-WRITE
   */
  constructor(builds: Builds, options: Options, accept: readonly string[] = []) {
    const { space, setting, saved } = options;
    this.builds = builds;
    this.knownFaults = setting.planner.kindOf(setting.planner.resolve(space.base)).knownFaults ?? [];
    this.#options = options;
    this.#accept = accept;
    this.#scenarios = new Scenarios(space.base, builds, setting.planner);
    this.#calm = this.#scenarios.alone(this.#scenarios.calm, CALM_TRIAL);
    this.#memory = new OldBuilds(saved);
  }

  /**
   * Runs each build without traffic and faults.
   * @throws CodedError NR-NODE-PROGRAM, RefusedPlan
   */
  async begin(): Promise<void> {
    const { session, jobs, shard } = this.#options;
    session.status = () => "trying whether both builds start";
    const sides = (["old", "new"] as const).values();
    const trials = new Map<Side, Trial>();
    const failed = new AbortController();
    const signal = AbortSignal.any([session.interrupted, failed.signal]);
    await inParallel(Math.min(jobs, 2), async () => {
      for (const side of sides) {
        const trial = await session.workers.run(
          this.#calm.jobFor(side),
          signal,
          ({ verdict }) => side === "new" && verdict === "failed",
        );
        trials.set(side, trial);
        if (trial.verdict !== "error" && !failedToStart(trial)) continue;
        const hint = "nomos-run doctor --node-bin FILE shows what a build lacks.";
        failed.abort(new CodedError("NR-NODE-PROGRAM", `the ${side} build forms no network: ${trial.why}`, { hint }));
      }
    }).catch((thrown: unknown) => failed.abort(thrown));
    failed.signal.throwIfAborted();
    for (const [side, { run }] of trials) this.identities[side] = run?.observed?.build ?? null;
    const { old, new: mine } = this.identities;
    if (old) {
      // The digest includes the version of nomos-run, because another version may name the same bug differently.
      this.#digest = digestOf([BUILD, old.sha256 ?? "", old.version, this.builds.old.embeddedPatch ?? {}]);
      this.shown.old = this.#memory.recall(this.#digest);
    }
    const isSame = old?.sha256 !== undefined && old.sha256 === mine?.sha256;
    if (isSame) session.note("both builds have the same bytes, so they aren't mixed");
    else if (shard.index === 1) this.together = new Together(this.#scenarios);
    for (const [side, trial] of trials) if (trial.verdict !== "interrupted") this.#take(this.#calm, side, trial);
  }

  afterSaved(runs: readonly SavedRun[], findings: Findings): void {
    const options = this.#options;
    // Add the bugs of the first, fault-free runs only now, when it is known whether a saved file already covers them.
    this.#findings = findings;
    for (const { trial } of this.#calm.looks.new) if (findings.isNew(trial)) findings.add(trial, CALM_TRIAL);
    for (const { path, trial, bugs } of runs) {
      const file = options.session.shown(path);
      const experiment = new Experiment(
        (side) => ({ type: "file", file, round: 1, programs: this.#scenarios.programsOf(side) }),
        undefined,
        (ran) => savedRun(path, ran, options).trial,
      );
      const look = this.#record(experiment, "new", trial);
      // If the saved file no longer shows its bug, run it on the old build to confirm that the new build fixed it.
      if (bugs.some((bug) => !look.shown.has(findingNamed(bug))))
        this.#extras.push({ experiment, side: "old", rank: RANK.difference });
    }
  }

  async afterTrial(trial: Trial, number: number, signal: AbortSignal): Promise<void> {
    if (trial.run) {
      const { document } = trial.run;
      const experiment = this.#scenarios.alone(document, number);
      const look = this.#record(experiment, "new", trial);
      const isWanted = this.pairs.length < WANTED_PAIRS && look.wasJudged && !look.hasEndedEarly;
      const mixed = ++this.#trials % MIXED_EVERY === 0 && this.#mixedFormOf(trial.run);
      if (mixed) this.#extras.push({ experiment: mixed, side: "mixed", rank: RANK.difference });
      if (isWanted) this.#extras.push({ experiment, side: "old", rank: RANK.extra });
    }
    for (let turns = 0; !signal.aborted && !this.#hasFound; ) {
      const task = this.#next();
      if (!task || (task.rank > RANK.promising && ++turns > (task.rank === RANK.spare ? 1 : TURNS))) return;
      await this.#make(task, signal);
    }
  }

  /** Returns a trial's scenario as a mixed network or an upgrade, if these builds are known to support that. */
  #mixedFormOf({ document }: NonNullable<Trial["run"]>): Experiment | null {
    const works = (way: (typeof WAYS)[number]) => this.together?.standingOf(way).is === "working";
    if (!works("mixed network") || document.snapshot !== undefined) return null;
    const upgrades = works("rollback") && this.#trials % (2 * MIXED_EVERY) === 0;
    return (upgrades && this.#scenarios.upgradeWithin(document)) || this.#scenarios.mixed(document);
  }

  get endsTrials(): boolean {
    const { session, budgetMs } = this.#options;
    const isLate = 1_000 * session.seconds >= (1 - LAST_SHARE) * budgetMs;
    return this.#hasFound || (isLate && this.#next(RANK.difference) !== undefined);
  }

  get #hasFound(): boolean {
    if (!this.#options.untilFailure) return false;
    const { questions } = this;
    const accepted = questions.filter(({ sign }) => isAccepted(nameOf(sign), this.#accept));
    // Ignore the other failures of a run with an accepted failure, because they may be its symptoms.
    const follows = ({ sign, first }: Question) =>
      sign.failure && accepted.some((one) => one.sign.failure && one.first === first);
    return questions.some((one) => one.isNew && !accepted.includes(one) && !follows(one));
  }

  isOld(bug: string): boolean {
    const sign = findingNamed(bug);
    const question = this.#questions.get(keyOf("new", sign));
    return question ? this.#isShared(question) : this.shown.old.has(sign);
  }

  /** Makes runs to decide which findings are new, until the budget ends. */
  async settle(): Promise<void> {
    const { session, jobs, budgetMs } = this.#options;
    const leftMs = budgetMs - 1_000 * session.seconds;
    if (leftMs <= 0) return;
    const signal = session.within(leftMs);
    const open = () => this.questions.filter((one) => one.isDecisive && !one.isConfirmed).length;
    session.status = () => `comparing the builds: ${counted(open(), "finding")} undecided`;
    await inParallel(jobs, async () => {
      while (!signal.aborted && !this.#hasFound) {
        const task = this.#next(this.#lastRank);
        if (task) await this.#make(task, signal);
        else if (this.#underWay.size > 0) await Promise.race(this.#underWay);
        else return;
      }
    });
  }

  /** The last rank that still gets runs. If shrinking needs the remaining budget, mere differences get none. */
  get #lastRank(): number {
    const mustShare = this.#options.shrinkMs === undefined && (this.#findings?.unshrunk.length ?? 0) > 0;
    return mustShare ? RANK.stubborn : RANK.extra;
  }

  /** The questions about signs that both builds have shown. */
  get shared(): readonly Question[] {
    return [...this.#questions.values()].filter((one) => one.side === "new" && this.#isShared(one));
  }

  #isShared({ sign, control, experiment }: Question): boolean {
    if (experiment.looks[control].some(({ shown }) => shown.has(sign))) return true;
    return this.shown[control].has(sign) && !(control === "old" && hasManyCauses(sign));
  }

  /** Returns true if a sign results from an incompatibility between the builds, which is reported only once. */
  #followsBreak({ side, experiment, first }: Question): boolean {
    return side === "mixed" && this.together?.speaksFor(experiment, first) === true;
  }

  /**
   * The questions about signs that only one side has shown. A mixed network's sign is omitted if the new build has it
   * too.
   */
  get questions(): readonly Question[] {
    const isAlone = (one: Question) => !this.#isShared(one) && (one.side !== "mixed" || !this.shown.new.has(one.sign));
    return [...this.#questions.values()].filter((one) => isAlone(one) && !one.isNoise && !this.#followsBreak(one));
  }

  #next(lastRank: number = RANK.spare): Task | undefined {
    const asked = this.questions.flatMap((question): Task[] => {
      const side = question.wanted;
      return side ? [{ experiment: question.experiment, side, rank: rankOf(question) }] : [];
    });
    const mixing = WAYS.flatMap((way): Task[] => {
      const standing = this.together?.standingOf(way);
      const run = standing?.is === "open" && standing.next;
      return run && run.experiment.running[run.side] === 0 ? [{ ...run, rank: RANK.together }] : [];
    });
    const isUseful = ({ rank }: Task) => rank !== RANK.extra || this.pairs.length < WANTED_PAIRS;
    this.#extras = this.#extras.filter((task) => task.experiment.begun(task.side) === 0 && isUseful(task));
    // Lower the priority of a rarely repeating sign with each run, so that it doesn't starve the others.
    const order = ({ rank, experiment, side }: Task) =>
      rank + (rank === RANK.stubborn ? experiment.begun(side) / 2 : 0);
    const tasks = [...asked, ...mixing, ...this.#extras].filter(({ rank }) => rank <= lastRank);
    return tasks.sort((a, b) => order(a) - order(b))[0];
  }

  async #make({ experiment, side }: Task, signal: AbortSignal): Promise<void> {
    const refused = (thrown: unknown) => {
      if (thrown instanceof RefusedPlan && side === "mixed" && this.together?.wayOf(experiment))
        this.together.refuse(thrown.problems[0]?.message ?? thrown.message);
      return asError(thrown);
    };
    experiment.running[side]++;
    const making = this.#options.session.workers
      .run(experiment.jobFor(side), signal, this.#keeps(experiment, side))
      .catch(refused)
      .then((trial) => {
        experiment.running[side]--;
        if (trial.verdict !== "interrupted") this.#take(experiment, side, experiment.renamed(trial));
      });
    this.#underWay.add(making);
    await making.finally(() => this.#underWay.delete(making));
  }

  /**
   * Returns a predicate that keeps the folder of the first run with each failure of the new build or a mixed network.
   */
  #keeps(experiment: Experiment, side: Side): (trial: Trial) => boolean {
    return (trial) => {
      if (side === "new") return experiment.number !== undefined && this.#findings?.isNew(trial) === true;
      const isUnseen = (sign: Sign) => sign.failure && !Object.values(this.shown).some((shown) => shown.has(sign));
      return side === "mixed" && new Look(trial, false).signs.some(isUnseen);
    };
  }

  #take(experiment: Experiment, side: Side, trial: Trial): void {
    const { number } = experiment;
    const found = mainFailures(trial.failures).map(({ trace, expectation }) => trace?.bug ?? expectation);
    const who = side === "mixed" ? "both builds together" : `the ${side} build`;
    const what = number === undefined ? "" : number === CALM_TRIAL ? " in a calm network" : ` in trial ${number}`;
    const detail = trial.verdict === "passed" ? "" : `, ${found.join("; ") || trial.why}`;
    this.runs[side]++;
    this.#options.session.log(`${who}${what}: ${trial.verdict}${detail}`);
    // A repeat can show a bug that its trial didn't.
    if (side === "new" && number !== undefined && this.#findings?.isNew(trial)) this.#findings.add(trial, number);
    this.#record(experiment, side, trial);
  }

  #record(experiment: Experiment, side: Side, trial: Trial): Look {
    const look = new Look(trial, experiment === this.#calm);
    const index = experiment.looks[side].push(look) - 1;
    const [old, mine] = [experiment.looks.old[index], experiment.looks.new[index]].map(figuresOf);
    if (side !== "mixed" && old && mine) this.pairs.push({ old, new: mine });
    for (const sign of look.signs) this.shown[side].add(nameOf(sign), sign.value);
    if (side === "old" && this.#digest) this.#memory.add(this.#digest, look);
    for (const sign of look.signs) {
      // Take values only from the new build: one question covers a change, and a mixed network answers with either
      // build.
      if (side !== "new" && sign.value !== "") continue;
      // Skip the control run of a mixed scenario, because the new build never runs it for comparison.
      if (side === "old" && experiment.looks.mixed.length > 0) continue;
      const key = keyOf(side, sign);
      const earlier = this.#questions.get(key);
      const isBetter =
        earlier && earlier.experiment !== experiment && (isFruitless(earlier) || this.#followsBreak(earlier));
      const mayBeOld = () => this.#isListed(sign) || this.shown.old.has(sign);
      if (!earlier || isBetter) this.#questions.set(key, new Question(sign, side, experiment, look, mayBeOld));
    }
    return look;
  }

  #isListed({ topic, subject }: Sign): boolean {
    const fault = topic === "known fault" && this.knownFaults.find(({ id }) => id === subject);
    return !!fault && isConfirmedIn(fault, this.identities.old?.version ?? "");
  }
}

function keyOf(side: Side, sign: Sign): string {
  return JSON.stringify([side, nameOf(sign), sign.value]);
}

function figuresOf(look: Look | undefined): Pair["old"] | undefined {
  return look?.wasJudged && !look.hasEndedEarly ? look.trial.run?.observed?.figures : undefined;
}

/** Returns true if a question's scenario fails to reproduce its sign, so that another scenario should be tried. */
function isFruitless(question: Question): boolean {
  const { repeats, hits } = question.counts;
  return hits === 0 && (repeats >= 2 || (question.wanted === null && question.experiment.looks.old.length >= 3));
}

function rankOf(question: Question): number {
  const { isDecisive, isPromising, side, sign } = question;
  if (isDecisive) return isPromising ? RANK.promising : RANK.stubborn;
  // Healthy nodes show usual errors and other leads now and then, so one sighting seldom means a difference.
  const isTelling = side === "old" ? sign.failure !== undefined : sign.lead?.kind === "error";
  const isLikely = sign.value !== "" || question.counts.hits > 0 || isTelling;
  return isPromising && isLikely ? RANK.difference : RANK.spare;
}
