import { rmSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { isOwnFile, isTaken } from "../../host/files/own-files.ts";
import { withPlannedRestart } from "../shrink/planned-restart.ts";
import { FailureFile, freePath, pageOf } from "../store/failure-file.ts";
import type { StoredFinding } from "../store/memory.ts";
import { bugOf, type Failure, identityOf, withFormerName } from "../triage/failure.ts";
import { findingIndex, type IndexEntry } from "../triage/finding-index.ts";
import type { Harm } from "../triage/harm.ts";
import type { LeadResult } from "../triage/inquiry.ts";
import { isUnedited } from "../triage/markdown.ts";
import { type Bundle, beginsWith, bundlesOf, distanceOf } from "../triage/symptoms.ts";
import { inParallel, isDecided, type Trial } from "../trial.ts";
import { type Group, lacksRestart, pageFacts, type Sighting, worthKeeping } from "./group.ts";
import { beforeRealTime, withRealTime } from "./real-time.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";
import { type Shrunk, shrinkInto } from "./shrinking.ts";

/** The source of a failure: a trial or a saved scenario. `isOwn` is true if the file was saved for this bug. */
type Origin = { readonly number: number } | { readonly path: string; readonly isOwn: boolean };
type Run = Sighting["run"];

const INDEX = "index.md";
/** The suffix for a bug that needs no restart, if another bug with the same name does need one. */
export const APART = ", without a restart";

/** The bugs that a search has found, each with its scenario file and its page. */
export class Findings {
  readonly groups = new Map<string, Group>();
  /**
   * The bugs whose saved scenarios are marked with `.fail`, each with its file's name. They don't count as findings.
   */
  readonly known = new Map<string, string>();
  /** The displayed path of the index of findings; null if this search hasn't written it. */
  index: string | null = null;
  /** The bugs of earlier searches, each with its record. */
  readonly #foundBefore = new Map<string, StoredFinding | undefined>();
  readonly #needRestart = new Set<string>();
  /** The bugs that trials have shown, including those marked with `.fail`. */
  readonly #seen = new Set<string>();
  #isIndexEdited = false;
  #savedRuns: readonly SavedRun[] = [];
  #leads: readonly LeadResult[] = [];
  readonly #options: FindingsOptions;
  readonly #storedAtStart: ReadonlySet<string>;

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#storedAtStart = new Set(Object.keys(options.memory?.findings ?? {}));
  }

  /** The findings that still need shrinking. Likely root causes come first, because they may explain the others. */
  get unshrunk(): readonly Group[] {
    return [...this.groups.values()]
      .filter(({ mayShrink, shrunk, file }) => mayShrink && !shrunk && !file.isEdited)
      .filter(({ file }) => !this.#options.companion?.isOld(file.failure))
      .sort((a, b) => distanceOf(a.file.failure) - distanceOf(b.file.failure));
  }

  /** Returns one failure for each bug of a trial that isn't known. */
  mainFailures(trial: Trial): readonly Failure[] {
    return this.#bundlesOf(trial).map(({ lead }) => lead);
  }

  #bundlesOf({ failures }: Trial): readonly Bundle[] {
    const isOld = (failure: Failure) => withFormerName(failure).some((one) => this.#foundBefore.has(bugOf(one)));
    // An earlier finding covers only the symptoms on its page, and never becomes a symptom of another finding.
    const belongs = (failure: Failure, lead: Failure) => {
      if (isOld(failure)) return false;
      if (!isOld(lead) && this.markOf(lead) === undefined) return beginsWith(failure, lead);
      const { symptoms = [], joined = {} } = this.#foundBefore.get(bugOf(lead)) ?? {};
      const nodes = new Set([failure, lead].flatMap(({ trace }) => trace?.node ?? []));
      const isJoined = Object.hasOwn(joined, bugOf(failure)) && nodes.size <= 1;
      return isJoined || (symptoms.includes(bugOf(failure)) && beginsWith(failure, lead));
    };
    const named = failures.map((failure) => this.#toldApart(failure));
    return bundlesOf(named, belongs, isOld).filter(({ lead }) => this.markOf(lead) === undefined);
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
    const bundles = this.#bundlesOf(trial);
    for (const bundle of bundles) this.#add(bundle, trial, { number });
    const before = this.#seen.size;
    for (const failure of trial.failures) this.#seen.add(bugOf(this.#toldApart(failure)));
    if (bundles.length > 0 || this.#seen.size > before) this.#writeIndex();
  }

  /**
   * Adds the runs of saved scenarios. A further bug in such a run gets a new file, unless its existing file shows it
   * too.
   */
  addSaved(runs: readonly SavedRun[]): void {
    const { memory, saved } = this.#options;
    this.#savedRuns = runs;
    for (const { path, bugs, known } of runs) {
      const stored = memory?.findingIn(relative(saved, path));
      for (const bug of bugs) this.#foundBefore.set(bug, stored);
      for (const bug of known) this.known.set(bug, basename(path).replace(/(\.scenario)?\.\w+$/, ""));
      if (stored?.needsRestart) this.#needRestart.add(stored.bug);
    }
    for (const isOwn of [true, false]) {
      for (const { path, trial, bugs } of runs) {
        const bundles = this.#bundlesOf(trial).filter(({ lead }) => bugs.includes(bugOf(lead)) === isOwn);
        for (const bundle of bundles) this.#add(bundle, trial, { path, isOwn });
      }
    }
    this.#writeIndex();
  }

  #add({ lead: failure, symptoms }: Bundle, { run: ran, failures }: Trial, origin: Origin): void {
    if (!ran) return;
    const run = { ...ran, folder: ran.folder && this.#options.session.shown(ran.folder) };
    const old = this.groups.get(bugOf(failure));
    const isFirst = old && "number" in origin && origin.number < (old.trial ?? 0) && !old.file.isEdited;
    const group = isFirst ? this.#replace(old, failure, run, origin.number) : (old ?? this.#open(failure, run, origin));
    const before = { kept: group.kept, symptoms: group.symptoms.size };
    group.alongside = failures.map(bugOf).filter((bug) => !old || old.alongside.includes(bug));
    group.runs++;
    for (const symptom of symptoms.filter((one) => bugOf(one) !== bugOf(failure))) {
      if (isFirst || !group.symptoms.has(bugOf(symptom))) group.symptoms.set(bugOf(symptom), symptom);
    }
    if ("number" in origin) group.kept = worthKeeping([...group.kept, { trial: origin.number, failure, run }]);
    for (const dropped of before.kept.filter((one) => !group.kept.includes(one))) this.#dropFolder(dropped.run.folder);
    const isKept = group.kept.some((one) => one.run === run);
    if (group.file.written && (!old || isKept || group.symptoms.size > before.symptoms)) this.#writePage(group);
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
    const joined = new Map(earlier === undefined ? [] : Object.entries(this.#foundBefore.get(bug)?.joined ?? {}));
    const empty = { runs: 0, symptoms: new Map(), joined, kept: [], alongside: [] };
    const group = { ...run, ...empty, document, file, trial, seconds: session.seconds, mayShrink, isNew };
    this.groups.set(bug, group);
    if (earlier === undefined) {
      file.write(document);
      this.#remember(file, false);
    }
    const who = "path" in origin ? `${session.shown(origin.path)} ${origin.isOwn ? "still" : "now"}` : `trial ${trial}`;
    session.note(`${who} fails ${identityOf(failure)}${bug === identityOf(failure) ? "" : `: ${bug}`}`);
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
    const described = file.describe(file.written?.document ?? document, pageFacts(group));
    return { title: described.title, harm: described.harm };
  }

  #writePage(group: Group): void {
    const { memory, saved } = this.#options;
    const { file, symptoms, joined } = group;
    file.writePage(pageFacts(group));
    memory?.describeFinding(relative(saved, file.path), {
      ...this.summaryOf(group),
      rest: this.#options.session.hide(file.failure.trace?.rest),
      ...(file.mayWritePage && { symptoms: [...symptoms.keys()].sort() }),
      ...(joined.size > 0 && { joined: Object.fromEntries(joined) }),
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
    const { memory, saved, session } = this.#options;
    const linked = (path: string) => relative(saved, isTaken(pageOf(path)) ? pageOf(path) : path);
    const groups = [...this.groups.values()];
    const shown = groups.map(
      (one): IndexEntry => ({
        ...this.summaryOf(one),
        state: one.isNew ? "new" : "known",
        path: linked(one.file.path),
      }),
    );
    const unseen = this.#savedRuns.filter(
      ({ path }) => isTaken(path) && !groups.some(({ file }) => file.path === path),
    );
    const earlier = unseen.flatMap(({ path, trial, bugs: [bug], known, doubt }): IndexEntry[] => {
      // Skip a bug that a trial has shown again, because the index already lists it.
      if (bug === undefined || this.groups.has(bug)) return [];
      const { title = bug, harm } = memory?.findingIn(relative(saved, path)) ?? {};
      const isShown = this.#seen.has(bug) || trial.failures.some((one) => bugOf(one) === bug);
      // Another failure may have ended the run before the saved bug could occur.
      const isWhole = !doubt && isDecided(trial) && !trial.run?.coverage.isCut;
      const state = isShown ? (known.length > 0 ? "marked" : "known") : isWhole ? "gone" : "undecided";
      return [{ state, title, harm, path: linked(path) }];
    });
    // Another search may have saved findings in this folder since this one began.
    const own = [...groups.map(({ file }) => file.path), ...this.#savedRuns.map(({ path }) => path)];
    const others = Object.entries(memory?.findings ?? {}).flatMap(
      ([name, { bug, title = bug, harm }]): IndexEntry[] => {
        const path = join(saved, name);
        const isOther = isTaken(path) && !own.includes(path) && !this.#storedAtStart.has(name);
        return isOther ? [{ state: "new", title, harm, path: linked(path) }] : [];
      },
    );
    const leads = this.#leads.map((one) => ({ ...one, path: relative(saved, resolve(session.folder, one.file)) }));
    const path = join(saved, INDEX);
    const isEdited = isTaken(path) && !isOwnFile(path, isUnedited);
    if (isEdited && !this.#isIndexEdited)
      session.note(`warning: ${session.shown(path)} was edited, so it is out of date; delete it to get a new one`);
    this.#isIndexEdited = isEdited;
    if (isEdited || (!isTaken(path) && shown.length + earlier.length + leads.length === 0)) return;
    writeFileAtomicallySync(path, findingIndex([...shown, ...earlier, ...others], leads));
    this.index = session.shown(path);
  }

  /**
   * Shrinks the new findings. Real runs mostly wait, so several findings shrink side by side.
   * @param budget the time for each, or the time for all together
   */
  async shrink(budget: { readonly eachMs: number } | { readonly allMs: number }, isSimulated: boolean): Promise<void> {
    const { session, jobs } = this.#options;
    const begun = new Set<Group>();
    const waiting = () => this.unshrunk.filter((group) => !begun.has(group));
    const lanes = isSimulated ? 1 : Math.max(1, Math.min(jobs, waiting().length));
    const begunAt = session.seconds;
    const inRealTime: Promise<void>[] = [];
    await inParallel(lanes, async () => {
      for (let [group] = waiting(); group && !session.interrupted.aborted; [group] = waiting()) {
        const rounds = Math.ceil(waiting().length / lanes);
        begun.add(group);
        const budgetMs =
          "eachMs" in budget
            ? beforeRealTime(budget.eachMs, session)
            : (beforeRealTime(budget.allMs, session) - 1_000 * (session.seconds - begunAt)) / rounds;
        if (budgetMs <= 0) continue;
        const endMs = "eachMs" in budget ? 1_000 * session.seconds + budget.eachMs : 1_000 * begunAt + budget.allMs;
        const { file } = group;
        const means = { ...this.#options, budgetMs, jobs: Math.max(1, Math.floor(jobs / lanes)) };
        const shrunk = await shrinkInto(file, group.document, means, () => this.#remember(file, false));
        group.shrunk = shrunk;
        const isDone = shrunk.end === "smallest" || shrunk.end === "lost" || file.isEdited;
        this.#remember(file, isDone, shrunk.shownBy?.trace?.bug);
        this.#split(group);
        this.#writePage(group);
        this.#join((one) => begun.has(one) && !one.shrunk);
        this.#writeIndex();
        // Such a run mostly waits, so the next finding shrinks beside it.
        if (file.clock === "fast") inRealTime.push(this.#repeatInRealTime(group, shrunk, endMs));
      }
    });
    session.status = () => "repeating the findings in real time";
    await Promise.all(inRealTime);
  }

  async #repeatInRealTime(group: Group, shrunk: Shrunk, endMs: number): Promise<void> {
    const budgetMs = endMs - 1_000 * this.#options.session.seconds;
    const isListed = () => [...this.groups.values()].includes(group);
    if (isListed()) group.shrunk = await withRealTime(shrunk, group.file, { ...this.#options, budgetMs });
    // It may have become a part of another finding meanwhile.
    if (isListed()) this.#writePage(group);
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
    for (const { trial, failure: one, run } of others) {
      const lead = this.#toldApart(one);
      const shown = { ...run, folder: run.folder && resolve(this.#options.session.folder, run.folder) };
      this.#add(
        { lead, symptoms: [] },
        { verdict: "failed", why: "", failures: [lead], run: shown },
        { number: trial },
      );
    }
  }

  /** Merges findings into one page if experiments show that they always occur together. */
  #join(isBusy: (group: Group) => boolean): void {
    const brings = ({ file: { experiments, written } }: Group, other: Group) =>
      written !== undefined && experiments.comesWith(other.file.failure, written.smallest);
    const own = [...this.groups.values()]
      .filter((group) => group.file.written && !isBusy(group))
      .sort((a, b) => distanceOf(a.file.failure) - distanceOf(b.file.failure));
    for (const [i, group] of own.entries()) {
      const { failure: follower, written } = group.file;
      // A finding of an earlier search keeps its own page. So does a crash, because it names its place in the code.
      if (!written || !group.isNew || follower.trace?.role === "crash") continue;
      const bug = bugOf(follower);
      // A failure that has also occurred alone may have a second cause. Only its own experiments can rule that out.
      const lead = own.slice(0, i).find((one) => {
        const { failure, mayWritePage } = one.file;
        const isAlways = group.alongside.includes(bugOf(failure));
        const mayLead = this.groups.has(bugOf(failure)) && mayWritePage && identityOf(failure) !== identityOf(follower);
        return mayLead && (brings(group, one) || (isAlways && brings(one, group)));
      });
      if (!lead || !group.file.remove()) continue;
      this.groups.delete(bug);
      this.#options.memory?.removeFinding(relative(this.#options.saved, group.file.path));
      for (const [name, symptom] of [[bug, follower] as const, ...group.symptoms]) lead.symptoms.set(name, symptom);
      for (const [name, source] of [[bug, written.source] as const, ...group.joined]) lead.joined.set(name, source);
      this.#writePage(lead);
      this.#options.session.note(
        `${bug} occurs only together with ${bugOf(lead.file.failure)}, so they are one finding`,
      );
    }
  }
}
