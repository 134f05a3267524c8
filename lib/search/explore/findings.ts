import { rmSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { withPlannedRestart } from "../shrink/planned-restart.ts";
import { evidenceIn, FailureFile, freePath, isFinished, pageOf } from "../store/failure-file.ts";
import type { StoredFinding } from "../store/memory.ts";
import { APART, bugOf, type Failure, identityOf, withFormerName } from "../triage/failure.ts";
import { type Harm, isPrivate } from "../triage/harm.ts";
import type { LeadResult } from "../triage/lead.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { type Bundle, beginsWith, bundlesOf, distanceOf, isLooselyTied } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import { type Group, lacksRestart, pageFacts, type Sighting, worthKeeping } from "./group.ts";
import { IndexFile } from "./index-file.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";
import { type ShrinkMeans, shrinkInto } from "./shrinking.ts";

/** The source of a failure: a trial or a saved scenario. `isOwn` is true if the file was saved for this bug. */
type Origin = { readonly number: number } | { readonly path: string; readonly isOwn: boolean };
type Run = Sighting["run"];

/** The bugs that a search has found, each with its scenario file and its page. */
export class Findings {
  readonly groups = new Map<string, Group>();
  /**
   * The bugs whose saved scenarios are marked with `.fail`, each with its file's name. They don't count as findings.
   */
  readonly known = new Map<string, string>();
  /** The further words of the marked panics, by their bugs. Undefined if they weren't stored. */
  readonly #markedRests = new Map<string, (string | undefined)[]>();
  /** The bugs of earlier searches, each with its record. */
  readonly #foundBefore = new Map<string, StoredFinding | undefined>();
  readonly #needRestart = new Set<string>();
  /** The bugs that trials have shown, including those marked with `.fail`. */
  readonly #seen = new Set<string>();
  /** The bug that each run was the first to show. */
  readonly #openedBy = new WeakMap<Trial, string>();
  #savedRuns: readonly SavedRun[] = [];
  #leads: readonly LeadResult[] = [];
  readonly #options: FindingsOptions;
  readonly #index: IndexFile;

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#index = new IndexFile(options);
  }

  /** The displayed path of the index of findings; null if this search hasn't written it. */
  get index(): string | null {
    return this.#index.shown;
  }

  /** The findings that wait for shrinking. Likely root causes come first. */
  get unshrunk(): readonly Group[] {
    return [...this.groups.values()]
      .filter(({ mayShrink, isShrinking, file }) => mayShrink && !isShrinking && !file.isEdited)
      .sort((a, b) => distanceOf(a.file.failure) - distanceOf(b.file.failure));
  }

  /** Orders the findings: crashes, then broken rules, then symptoms, and each of those by their age. */
  rankOf(group: Group): number {
    const older = [...this.groups.values()].indexOf(group);
    return distanceOf(group.file.failure) + older / (older + 1);
  }

  /** Returns the bug that no run before this one has shown, if there is one. */
  openedBy(trial: Trial): string | undefined {
    return this.#openedBy.get(trial);
  }

  /** Returns one failure for each bug of a trial that isn't known. */
  mainFailures(trial: Trial): readonly Failure[] {
    return this.bundlesOf(trial).map(({ main }) => main);
  }

  /** Groups the failures of a trial by bug, without the known bugs. */
  bundlesOf({ failures }: Trial): readonly Bundle[] {
    const isOld = (failure: Failure) => withFormerName(failure).some((one) => this.#foundBefore.has(bugOf(one)));
    // An earlier finding covers only the symptoms on its page, and never becomes a symptom of another finding.
    const belongs = (failure: Failure, main: Failure) => {
      if (isOld(failure)) return false;
      if (!isOld(main) && this.markOf(main) === undefined) {
        const cameWithout = this.groups.get(bugOf(main))?.symptoms.has(bugOf(failure)) === false;
        return beginsWith(failure, main) && !(cameWithout && isLooselyTied(failure, main));
      }
      const { symptoms = [], joined = {} } = this.#foundBefore.get(bugOf(main)) ?? {};
      const nodes = new Set([failure, main].flatMap(({ trace }) => trace?.node ?? []));
      const isJoined = Object.hasOwn(joined, bugOf(failure)) && nodes.size <= 1;
      return isJoined || (symptoms.includes(bugOf(failure)) && beginsWith(failure, main));
    };
    const named = failures.map((failure) => this.#toldApart(failure));
    const unmarked = bundlesOf(named, belongs, isOld).filter(({ main }) => this.markOf(main) === undefined);
    // The panics of one line share a finding, although a mark covers only one of them.
    return [...Map.groupBy(unmarked, ({ main }) => bugOf(main)).values()].map((same) =>
      same.reduce((first, next) => ({ ...first, symptoms: [...first.symptoms, ...next.symptoms] })),
    );
  }

  /** Renames a failure that occurred without a restart, if the known bug with its name needs one. */
  #toldApart(failure: Failure): Failure {
    const { trace } = failure;
    const bug = bugOf(failure) + APART;
    const isOther = this.#needRestart.has(bugOf(failure)) || this.#foundBefore.has(bug);
    return trace && isOther && lacksRestart(failure) ? { ...failure, trace: { ...trace, bug } } : failure;
  }

  /** Returns the name of the saved scenario whose `.fail` mark covers this failure. */
  markOf(failure: Failure): string | undefined {
    const rest = this.#options.session.hide(failure.trace?.rest);
    // One line can panic for several reasons, and a bug's name has only the start of the message.
    if (this.#markedRests.get(bugOf(failure))?.every((marked) => (marked ?? rest) !== rest)) return undefined;
    return withFormerName(this.#toldApart(failure)).flatMap((one) => this.known.get(bugOf(one)) ?? [])[0];
  }

  /** Returns true if a trial shows a bug that has no group yet. */
  isNew(trial: Trial): boolean {
    return this.mainFailures(trial).some((failure) => !this.groups.has(bugOf(failure)));
  }

  /** Returns true if a trial is among the earliest that show a bug. Parallel trials can end in any order. */
  wants(trial: Trial, number: number): boolean {
    return this.mainFailures(trial).some((failure) => {
      const own = { trial: number, failure };
      return worthKeeping([...(this.groups.get(bugOf(failure))?.kept ?? []), own]).includes(own);
    });
  }

  add(trial: Trial, number: number): void {
    const bundles = this.bundlesOf(trial);
    for (const bundle of bundles) this.#add(bundle, trial, { number });
    // The pages of findings that one run has opened link to each other, so all must exist first.
    if (bundles.length > 1 && this.#openedBy.has(trial)) this.#writePages(bundles.map(({ main }) => bugOf(main)));
    const before = this.#seen.size;
    for (const failure of trial.failures) this.#seen.add(bugOf(this.#toldApart(failure)));
    if (bundles.length > 0 || this.#seen.size > before) this.#writeIndex();
  }

  /**
   * Adds the runs of saved scenarios. A further bug in such a run gets a new file, unless its existing file shows it
   * too.
   */
  addSaved(runs: readonly SavedRun[]): void {
    const { memory, saved, session } = this.#options;
    this.#savedRuns = runs;
    for (const { path, trial, bugs, known } of runs) {
      const stored = memory?.findingIn(relative(saved, path));
      for (const bug of bugs) this.#foundBefore.set(bug, stored);
      for (const bug of known) {
        this.known.set(bug, basename(path).replace(/(\.scenario)?\.\w+$/, ""));
        const shown = trial.failures.filter((one) => bugOf(one) === bug).flatMap(({ trace }) => trace?.rest ?? []);
        this.#markedRests.set(bug, [...(this.#markedRests.get(bug) ?? []), stored?.rest, ...session.hide(shown)]);
      }
      if (stored?.needsRestart) this.#needRestart.add(stored.bug);
    }
    for (const isOwn of [true, false]) {
      for (const { path, trial, bugs } of runs) {
        const bundles = this.bundlesOf(trial).filter(({ main }) => bugs.includes(bugOf(main)) === isOwn);
        for (const bundle of bundles) this.#add(bundle, trial, { path, isOwn });
      }
    }
    this.#writeIndex();
  }

  #add({ main: failure, symptoms }: Bundle, trial: Trial, origin: Origin): void {
    const { run: ran, failures } = trial;
    if (!ran) return;
    const run = { ...ran, folder: ran.folder && this.#options.session.shown(ran.folder) };
    const old = this.groups.get(bugOf(failure));
    const isEarlier = old && "number" in origin && origin.number < (old.trial ?? 0);
    const isFirst = isEarlier && !old.isShrinking && !old.file.isEdited;
    const group = isFirst ? this.#replace(old, failure, run, origin.number) : (old ?? this.#open(failure, run, origin));
    if (group !== old) group.file.evidence = evidenceIn(failures, failure, run.folder);
    if (!old && !this.#openedBy.has(trial)) this.#openedBy.set(trial, bugOf(failure));
    if (old) this.#untie(group, failures);
    const before = { kept: group.kept, symptoms: group.symptoms.size };
    group.runs++;
    for (const symptom of symptoms.filter((one) => bugOf(one) !== bugOf(failure))) {
      if (isFirst || !group.symptoms.has(bugOf(symptom))) group.symptoms.set(bugOf(symptom), symptom);
    }
    if ("number" in origin)
      group.kept = worthKeeping([...group.kept, { trial: origin.number, failure, failures, run }]);
    for (const dropped of before.kept.filter((one) => !group.kept.includes(one))) this.#dropFolder(dropped.run.folder);
    const isKept = group.kept.some((one) => one.run === run);
    if (group.file.written && (!old || isKept || group.symptoms.size > before.symptoms)) this.#writePage(group);
  }

  /** Makes a finding of each loosely tied symptom that a run of the group lacks. */
  #untie(group: Group, shown: readonly Failure[]): void {
    for (const sighting of group.kept) {
      for (const symptom of sighting.failures.filter((one) => isLooselyTied(one, sighting.failure))) {
        const bug = bugOf(symptom);
        if (shown.some((one) => bugOf(one) === bug) || !group.symptoms.delete(bug)) continue;
        const { evidence } = group.file;
        const symptoms = evidence.symptoms.filter((one) => bugOf(one) !== bug);
        if (symptoms.length < evidence.symptoms.length)
          group.file.evidence = { ...evidence, symptoms, otherBugs: [...evidence.otherBugs, bug] };
        this.#addAsOwn(symptom, sighting);
        this.#writePages([bugOf(group.file.failure)]);
      }
    }
  }

  /** Adds a failure of a kept trial as a bug of its own. */
  #addAsOwn(main: Failure, { trial: number, failures, run }: Sighting): void {
    const shown = { ...run, folder: run.folder && resolve(this.#options.session.folder, run.folder) };
    this.#add({ main, symptoms: [] }, { verdict: "failed", why: "", failures, run: shown }, { number });
  }

  /** Removes the folder of a trial, unless another finding or a lead still refers to it. */
  #dropFolder(folder: string | null): void {
    const has = (group: Group) => group.folder === folder || group.kept.some(({ run }) => run.folder === folder);
    if (this.#leads.some((lead) => lead.folder === folder)) return;
    if (folder !== null && ![...this.groups.values()].some(has))
      rmSync(resolve(this.#options.session.folder, folder), { recursive: true, force: true });
  }

  /** Replaces a bug's trial with an earlier one, so that a seed gives the same findings with any number of workers. */
  #replace(old: Group, failure: Failure, run: Run, trial: number): Group {
    const { session, setting } = this.#options;
    const file = new FailureFile(old.file.path, failure, setting, session);
    const group = { ...old, ...run, document: withPlannedRestart(run.document, failure, setting.planner), file, trial };
    this.groups.set(bugOf(failure), group);
    file.write(group.document);
    this.#remember(file, false);
    return group;
  }

  #open(failure: Failure, run: Run, origin: Origin): Group {
    const { session, setting, saved, memory } = this.#options;
    const bug = bugOf(failure);
    const trial = "number" in origin ? origin.number : null;
    const earlier = "path" in origin && origin.isOwn ? origin.path : undefined;
    const path = earlier ?? freePath(saved, identityOf(failure));
    // A saved scenario may have failed only in real time. The fast clock can't repeat or shrink that failure.
    const clock = "path" in origin && !run.clock ? "real" : session.workers.clock;
    const file = new FailureFile(path, failure, setting, session, clock);
    const isNew = !withFormerName(failure).some((one) => this.#foundBefore.has(bugOf(one)));
    const isUnshrunk = earlier === undefined || memory?.awaitsShrinking(relative(saved, path)) === true;
    const mayShrink = isUnshrunk && clock === session.workers.clock;
    const document = earlier === undefined ? withPlannedRestart(run.document, failure, setting.planner) : run.document;
    const { joined = {} } = (earlier !== undefined && this.#foundBefore.get(bug)) || {};
    const empty = { runs: 0, symptoms: new Map(), joined, kept: [] };
    const group = { ...run, ...empty, document, file, trial, seconds: session.seconds, mayShrink, isNew };
    this.groups.set(bug, group);
    if (earlier === undefined) {
      file.write(document);
      this.#remember(file, false);
    }
    const who = "path" in origin ? `${session.shown(origin.path)} ${origin.isOwn ? "still" : "now"}` : `trial ${trial}`;
    session.note(`${who} fails ${bug.startsWith(identityOf(failure)) ? bug : `${identityOf(failure)}: ${bug}`}`);
    return group;
  }

  /**
   * Stores a finding for later searches.
   * @param alias the bug's name in a run of the saved file
   */
  #remember({ path, failure }: FailureFile, isShrunk: boolean, alias = bugOf(failure).replace(APART, "")): void {
    const { memory, saved } = this.#options;
    memory?.addFinding(relative(saved, path), bugOf(failure), isShrunk, alias);
  }

  /** Returns the title and the harm of a finding. If an earlier search shrank it, the stored ones are used. */
  summaryOf(group: Group): { readonly title: string; readonly harm: Harm } {
    const { memory, saved } = this.#options;
    const { file, document } = group;
    const { title, harm } = (file.written ? undefined : memory?.findingIn(relative(saved, file.path))) ?? {};
    if (title !== undefined && harm !== undefined) return { title, harm };
    const described = file.describe(file.written?.document ?? document, group);
    return { title: described.title, harm: described.harm };
  }

  #writePages(bugs: readonly string[]): void {
    for (const group of bugs.flatMap((bug) => this.groups.get(bug) ?? []))
      if (group.file.written) this.#writePage(group);
  }

  #writePage(group: Group): void {
    const { memory, saved, session } = this.#options;
    const { file, symptoms } = group;
    const linkTo = (bug: string) => {
      const other = this.groups.get(bug);
      if (!other?.file.page || other === group) return undefined;
      const { title, harm } = this.summaryOf(other);
      const path = relative(dirname(file.path), pageOf(other.file.path));
      // This page may be published.
      return isPrivate(harm) ? undefined : { title, path };
    };
    file.writePage({ ...pageFacts(group), linkTo });
    memory?.describeFinding(relative(saved, file.path), {
      ...this.summaryOf(group),
      rest: session.hide(file.failure.trace?.rest),
      ...(file.mayWritePage && { symptoms: [...symptoms.keys()].sort() }),
      needsRestart: this.#needRestart.has(bugOf(file.failure)) || undefined,
    });
  }

  /** Puts the leads of the search into the index. */
  listLeads(leads: readonly LeadResult[]): void {
    const hasChanged = leads.length + this.#leads.length > 0;
    this.#leads = leads;
    if (hasChanged) this.#writeIndex();
  }

  #writeIndex(): void {
    const found = [...this.groups].map(([bug, one]) => ({
      ...this.summaryOf(one),
      bug,
      isNew: one.isNew,
      path: one.file.path,
    }));
    this.#index.write({ found, savedRuns: this.#savedRuns, seen: this.#seen, leads: this.#leads });
  }

  /**
   * Shrinks a finding, and keeps its files up to date meanwhile. Its repeat in real time goes on in the queue.
   */
  async shrink(
    group: Group,
    means: Pick<ShrinkMeans, "queue" | "jobs" | "budgetMs" | "rank" | "isRough">,
  ): Promise<void> {
    const { file } = group;
    group.isShrinking = true;
    const onWritten = () => {
      this.#remember(file, false);
      this.#writePage(group);
    };
    const others = {
      wants: (trial: Trial) => this.#metWhileShrinking(trial).length > 0,
      add: (trial: Trial) => {
        for (const bundle of this.#metWhileShrinking(trial)) this.#add(bundle, trial, { number: group.trial ?? 0 });
      },
    };
    const { shrunk, withRealTime } = await shrinkInto(
      file,
      group.document,
      { ...this.#options, ...means, others },
      onWritten,
    );
    group.shrunk = shrunk;
    const isDone = isFinished(shrunk) || shrunk.end === "lost" || file.isEdited;
    this.#remember(file, isDone, bugOf(file.evidence.failure).replace(APART, ""));
    if (shrunk.shownBy) this.#untie(group, file.evidence.symptoms);
    const standsAlone = (one: Failure) =>
      isLooselyTied(one, file.evidence.failure) && (this.groups.has(bugOf(one)) || this.markOf(one) !== undefined);
    for (const symptom of file.evidence.symptoms)
      if (!standsAlone(symptom)) group.symptoms.set(bugOf(symptom), symptom);
    group.symptoms.delete(bugOf(file.failure));
    this.#split(group);
    const linking = [...this.groups].filter(([, other]) => other.file.evidence.otherBugs.includes(bugOf(file.failure)));
    this.#writePages([bugOf(file.failure), ...linking.map(([bug]) => bug)]);
    this.#writeIndex();
    if (!withRealTime) return;
    means.queue.spawn(
      withRealTime.then((whole) => {
        group.shrunk = whole;
        this.#writePage(group);
      }),
    );
  }

  /** A smaller scenario may lie outside the bounds in which healthy nodes pass, but none excuses a crash. */
  #metWhileShrinking(trial: Trial): readonly Bundle[] {
    if (failedToStart(trial)) return [];
    return this.bundlesOf(trial).filter(({ main }) => main.trace?.role === "crash" && !this.groups.has(bugOf(main)));
  }

  /**
   * If shrinking shows that a bug needs a restart, then trials that failed without one show a different bug. This
   * moves them to a second finding. Crashes are never split.
   */
  #split(group: Group): void {
    const { failure, experiments, written } = group.file;
    if (!written || failure.trace?.role === "crash" || !experiments.needsRestart(written.smallest)) return;
    this.#needRestart.add(bugOf(failure));
    const others = group.kept.filter((one) => lacksRestart(one.failure));
    group.kept = group.kept.filter((one) => !others.includes(one));
    group.runs -= others.length;
    for (const sighting of others) this.#addAsOwn(this.#toldApart(sighting.failure), sighting);
  }
}
