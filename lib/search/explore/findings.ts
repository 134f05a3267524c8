/**
 * Turns the failures of a search's runs into findings. Each run takes these steps:
 *
 * 1. Its failures are bundled by cause (`triage/symptoms.ts`). A bundle that a `.fail` mark covers is left out.
 * 2. A bundle belongs to the finding that has its name, or else its key. Otherwise it opens a finding, whose scenario
 *    and page are written at once.
 * 3. If the run is a better start for shrinking than the finding's own run, it takes that one's place.
 * 4. A finding that has only come with a more telling one is merged into it (`triage/bugs.ts`). It keeps its files, and
 *    is evidence on the other's page. It isn't shrunk until a run parts them.
 *
 * Any finding that is left fails the search.
 */
import { rmSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { resolvedIfValid } from "../generate/planner.ts";
import { withPlannedRestart } from "../shrink/planned-restart.ts";
import { evidenceIn, FailureFile, freePath, isFinished, pageOf } from "../store/failure-file.ts";
import { BugTable } from "../triage/bugs.ts";
import type { Failure } from "../triage/failure.ts";
import type { Compared } from "../triage/finding-page.ts";
import { fileNamesFor, inWords } from "../triage/finding-title.ts";
import { type Harm, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, checkOf, keyOf, restOf, roleOf, sharedKeyOf } from "../triage/identity.ts";
import type { LeadResult } from "../triage/lead.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { nameInRuns } from "../triage/stored-names.ts";
import type { Trigger } from "../triage/story.ts";
import { type Bundle, beginsWith, bundlesOf, distanceOf, isEndedBy, isSymptomOf } from "../triage/symptoms.ts";
import { hasEndedEarly, isDecided, type Trial } from "../trial.ts";
import { EarlierFindings } from "./earlier-findings.ts";
import {
  addRun,
  addSymptoms,
  companionsIn,
  findHeads,
  type Group,
  hasOtherCrash,
  isBetterStart,
  messageOf,
  pageFacts,
  type Sighting,
  takeStrangers,
  worthKeeping,
} from "./group.ts";
import { type Difference, IndexFile } from "./index-file.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";
import { type ShrinkMeans, shrinkInto } from "./shrinking.ts";

/** The source of a failure: a trial or a saved scenario. `isOwn` is true if the file was saved for this bug. */
type Origin = { readonly number: number } | { readonly path: string; readonly isOwn: boolean };
type Summary = { readonly title: string; readonly harm: Harm };
type Run = Sighting["run"] & Pick<Group, "hasOtherCrash">;

/**
 * Returns the failures that count towards a finding's harm besides its own: those of the findings that were merged into
 * it, and its own panic in a running node, if its scenario shows that panic only at a stop.
 */
function furtherFailures({ file, symptoms }: Group, joined: readonly Group[]): Failure[] {
  const crashes = [...symptoms.values()].filter((one) => roleOf(one) === "crash" && keyOf(one) === keyOf(file.failure));
  return [...joined.map((other) => other.file.evidence.failure), ...crashes];
}

/** The bugs that a search has found, each with its scenario file and its page. */
export class Findings {
  /** One group of runs for each distinct bug, in the order in which the bugs were found. */
  readonly #all: Group[] = [];
  readonly #earlier: EarlierFindings;
  /** The bugs that trials have shown, including those marked with `.fail`. */
  readonly #seen = new Set<string>();
  readonly #table = new BugTable();
  #trials = 0;
  /** For each bug, the names of the triggers that came before it in all its runs. */
  readonly #triggers = new Map<string, readonly string[]>();
  /** For each finding, the main finding under which the pages and the index list it. */
  readonly #heads = new Map<string, string>();
  /** For each run, the bug that this run was the first to show. */
  readonly #openedBy = new WeakMap<Trial, string>();
  #savedRuns: readonly SavedRun[] = [];
  #leads: readonly LeadResult[] = [];
  #differences: readonly Difference[] = [];
  readonly #options: FindingsOptions;
  readonly #index: IndexFile;

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#earlier = new EarlierFindings(options);
    this.#index = new IndexFile(options);
  }

  /** The displayed path of the index of findings; null if this search hasn't written it. */
  get index(): string | null {
    return this.#index.shown;
  }

  /** The findings by the names of their bugs, except those that were merged into another finding. */
  get groups(): ReadonlyMap<string, Group> {
    const heads = this.#findHeads();
    const own = this.#all.filter((group) => !heads.has(group));
    return new Map(own.map((group) => [bugOf(group.file.failure), group]));
  }

  /** Returns the group of a bug, under any name that its key has had. */
  named(bug: string): Group | undefined {
    const hasAlias = ({ file, symptoms }: Group) => {
      const alias = symptoms.get(bug);
      return alias && !this.#options.against && keyOf(alias) === keyOf(file.failure);
    };
    return this.#all.find(({ file }) => bugOf(file.failure) === bug) ?? this.#all.find(hasAlias);
  }

  has(bug: string): boolean {
    return this.named(bug) !== undefined;
  }

  #groupOf(failure: Failure): Group | undefined {
    const own = this.named(bugOf(failure));
    if (own || this.#options.against || this.#earlier.has(failure)) return own;
    const isNew = this.#earlier.listing(failure).length === 0;
    return this.#all.find((group) => keyOf(group.file.failure) === keyOf(failure) && group.isNew === isNew);
  }

  /** @param scenario absent unless the run was drawn at random, because only such runs tell how common a bug is */
  #addToTable(trial: Trial, scenario?: string): void {
    const isCutShort = hasEndedEarly(trial) || trial.isCutOff === true;
    this.#table.add({ scenario, isCutShort }, this.#withStoredNames(trial).failures.map(keyOf));
  }

  #findHeads(): ReadonlyMap<Group, Group> {
    // A comparison merges its entries instead, because only it knows which findings are old.
    const all = this.#options.against || this.#all.length < 2 ? [] : this.#all;
    return findHeads(all, this.#table, (group) => this.#ownSummaryOf(group).harm);
  }

  joinedTo(head: Group, heads = this.#findHeads()): readonly Group[] {
    return this.#all.filter((group) => heads.get(group) === head);
  }

  /** The findings that wait for shrinking. Likely root causes come first. */
  get unshrunk(): readonly Group[] {
    // Skip merged findings only on real nodes. Simulated runs are cheap, and which findings are shrunk must not depend
    // on the order in which trials end.
    const heads = this.#findHeads();
    return this.#all
      .filter(({ mayShrink, isShrinking, file }) => mayShrink && !isShrinking && !file.isEdited)
      .filter((group) => group.isSimulated || !heads.has(group))
      .sort((a, b) => distanceOf(a.file.failure) - distanceOf(b.file.failure));
  }

  /** Orders the findings: crashes, then broken rules, then symptoms, and each of those by their age. */
  rankOf(group: Group): number {
    const older = this.#all.indexOf(group);
    return distanceOf(group.file.failure) + older / (older + 1);
  }

  /** Returns the bug that this run was the first to show, if any. */
  openedBy(trial: Trial): string | undefined {
    return this.#openedBy.get(trial);
  }

  /** Returns one failure for each bug of a trial that isn't known. */
  mainFailures(trial: Trial): readonly Failure[] {
    return this.bundlesOf(trial).map(({ main }) => main);
  }

  /** Groups the failures of a trial by bug, without the known bugs. */
  bundlesOf(trial: Trial): readonly Bundle[] {
    const belongs = (failure: Failure, main: Failure) => this.#belongs(failure, main);
    const bundles = bundlesOf(this.#withStoredNames(trial).failures, belongs, (one) => this.#earlier.has(one));
    const unmarked = bundles.filter(({ main }) => this.markOf(main) === undefined);
    // Panics on the same source line share a finding, although a `.fail` mark covers only one of them.
    return [...Map.groupBy(unmarked, ({ main }) => bugOf(main)).values()].map((same) =>
      same.reduce((first, next) => ({ ...first, symptoms: [...first.symptoms, ...next.symptoms] })),
    );
  }

  #withStoredNames(trial: Trial): Trial {
    return { ...trial, failures: trial.failures.map((failure) => this.#earlier.toldApart(failure)) };
  }

  /** Returns true if a failure is only a symptom of another one in the same run. */
  #belongs(failure: Failure, main: Failure): boolean {
    // An earlier finding never becomes a symptom of another finding.
    if (this.#earlier.has(failure)) return false;
    const isMainNew = !this.#earlier.has(main) && this.markOf(main) === undefined;
    if (isMainNew || isEndedBy(failure, main)) return isSymptomOf(failure, main);
    // An earlier finding covers only the symptoms that its report lists, because the user hasn't seen any others.
    const { symptoms = [], joined = {} } = this.#earlier.records.get(bugOf(main)) ?? {};
    const nodes = new Set([failure, main].flatMap(({ trace }) => trace?.node ?? []));
    if (Object.hasOwn(joined, bugOf(failure)) && nodes.size <= 1) return true;
    return symptoms.includes(bugOf(failure)) && beginsWith(failure, main);
  }

  /** The bugs that are marked with `.fail`, each with its file's name. */
  get known(): ReadonlyMap<string, string> {
    return this.#earlier.known;
  }

  markOf(failure: Failure): string | undefined {
    return this.#earlier.markOf(failure);
  }

  /** Returns true if a trial shows a bug that has no group yet. */
  isNew(trial: Trial): boolean {
    return this.mainFailures(trial).some((failure) => !this.#groupOf(failure));
  }

  /** Returns true if a trial is the cheapest or among the earliest that show a bug. Parallel trials can end in any order. */
  wants(trial: Trial, number: number): boolean {
    return this.mainFailures(trial).some((failure) => {
      const group = this.#groupOf(failure);
      if (!group) return true;
      const own = { trial: number };
      return worthKeeping([...group.kept, own]).includes(own) || isBetterStart(trial, number, group);
    });
  }

  add(trial: Trial, number: number): void {
    this.#addToTable(trial, isDecided(trial) ? `trial ${++this.#trials}` : undefined);
    const bundles = this.bundlesOf(trial);
    for (const bundle of bundles) this.#add(bundle, trial, { number });
    for (const group of bundles.flatMap(({ main }) => this.#groupOf(main) ?? [])) this.#openStrangers(group);
    // Findings from the same run link to each other, so write their pages again once all of them exist.
    if (bundles.length > 1 && this.#openedBy.has(trial)) this.#writePages(bundles.map(({ main }) => bugOf(main)));
    const before = this.#seen.size;
    for (const failure of this.#withStoredNames(trial).failures) this.#seen.add(bugOf(failure));
    if (bundles.length > 0 || this.#seen.size > before) this.#writeIndex();
    this.#showJoins();
  }

  /**
   * Records which triggers preceded the failures of a run. A bug's title names only the triggers that all its runs had.
   */
  addTriggers({ failures }: Trial): void {
    for (const failure of failures) {
      const [bug, own] = [bugOf(failure), failure.trace?.story?.triggers.map(({ name }) => name)];
      const before = this.#triggers.get(bug);
      const common = own && (before ?? own).filter((name) => own.includes(name));
      if (common) this.#triggers.set(bug, common);
      if (!before || !common || common.length === before.length || !this.has(bug)) continue;
      this.#writePages([bug]);
      this.#writeIndex();
    }
  }

  #mayNeed({ file }: Group): (trigger: Trigger) => boolean {
    return ({ name }) => this.#triggers.get(bugOf(file.failure))?.includes(name) !== false;
  }

  /** Adds the evidence of a comparison to the finding that has this page. */
  addComparison(page: string, compared: Compared): void {
    const group = this.#all.find(({ file }) => file.written && file.page === page);
    if (!group) return;
    group.compared = compared;
    this.#writePage(group);
  }

  /** Rewrites the pages of the findings that have gained or lost a merged finding since the last call. */
  #showJoins(): void {
    const [changed, heads] = [new Set<string>(), this.#findHeads()];
    for (const group of this.#all) {
      const own = bugOf(group.file.failure);
      const [before, now] = [this.#heads.get(own) ?? own, bugOf((heads.get(group) ?? group).file.failure)];
      this.#heads.set(own, now);
      if (now !== before) changed.add(before).add(now);
    }
    this.#writePages([...changed]);
    if (changed.size > 0) this.#writeIndex();
  }

  /**
   * Adds the runs of saved scenarios. If such a run shows a further bug, that bug gets a new file, unless the bug's
   * existing file still shows it.
   */
  addSaved(runs: readonly SavedRun[]): void {
    this.#savedRuns = runs;
    this.#earlier.add(runs);
    for (const { trial } of runs) this.#addToTable(trial);
    for (const isOwn of [true, false]) {
      for (const { path, trial, bugs, known } of runs) {
        // If a file's `.fail` mark doesn't cover a failure, that failure has a different message and needs its own
        // file.
        const own = bugs.filter((bug) => !known.includes(bug));
        const bundles = this.bundlesOf(trial).filter(({ main }) => own.includes(bugOf(main)) === isOwn);
        for (const bundle of bundles) this.#add(bundle, trial, { path, isOwn });
      }
    }
    this.#writeIndex();
  }

  #openStrangers(group: Group): void {
    for (const { bundle, trial, number } of takeStrangers(group)) this.#add(bundle, trial, { number }, null);
  }

  /** @param old the finding that the failure belongs to; null for a new finding */
  #add(bundle: Bundle, trial: Trial, origin: Origin, old = this.#groupOf(bundle.main) ?? null): void {
    if (!trial.run) return;
    const failure = bundle.main;
    const folder = trial.run.folder && this.#options.session.shown(trial.run.folder);
    const run = { ...trial.run, folder, hasOtherCrash: hasOtherCrash(trial.failures, failure) };
    let group = old;
    if (!group) {
      group = this.#open(failure, run, origin);
      const isShrunk = !group.mayShrink && this.#earlier.records.get(bugOf(failure)) !== undefined;
      if (isShrunk) group.companions = companionsIn(run.document, trial.failures);
      if (!this.#openedBy.has(trial)) this.#openedBy.set(trial, bugOf(failure));
    } else if ("number" in origin && isBetterStart(trial, origin.number, group)) {
      group = this.#replace(group, failure, run, origin.number);
    }
    const isStart = group !== old;
    if (isStart) group.file.evidence = evidenceIn(trial.failures, failure, folder);

    const before = { kept: group.kept, symptoms: group.symptoms.size };
    addSymptoms(group, bundle, isStart);
    addRun(group, { bundle, trial, run, number: "number" in origin ? origin.number : undefined });
    if (old && isStart) this.#dropFolder(old.folder);
    for (const one of before.kept) if (!group.kept.includes(one)) this.#dropFolder(one.run.folder);
    const isKept = group.kept.some((one) => one.run === run);
    const hasNews = this.#addMessages(group, trial) || group.symptoms.size > before.symptoms;
    if (group.file.written && (isStart || isKept || hasNews)) this.#writePage(group);
  }

  /** Notes the messages with which a run shows a group's bug. Returns true if one of them is new. */
  #addMessages({ byMessage, file }: Group, { failures }: Trial): boolean {
    const before = byMessage.size;
    for (const failure of failures.filter((one) => bugOf(one) === bugOf(file.failure) && !one.trace?.known)) {
      const rest = restOf(failure);
      if (rest === undefined || byMessage.has(rest) || this.markOf(failure) !== undefined) continue;
      byMessage.set(rest, failure);
      // Print the new message, because a search doesn't rewrite the page of an earlier finding and the message would
      // otherwise be lost.
      if (!file.written && rest !== restOf(file.failure))
        this.#options.session.note(`the bug of ${file.shown} also shows as: ${messageOf(failure)}`);
    }
    return byMessage.size > before;
  }

  /** Removes the folder of a trial, unless another finding or an anomaly still refers to it. */
  #dropFolder(folder: string | null): void {
    const has = (group: Group) =>
      [group.folder, group.file.evidence.folder].includes(folder) ||
      group.kept.some(({ run }) => run.folder === folder);
    if (this.#leads.some((lead) => lead.folder === folder)) return;
    if (folder !== null && !this.#all.some(has))
      rmSync(resolve(this.#options.session.folder, folder), { recursive: true, force: true });
  }

  /** Makes another run the start for shrinking a finding. The finding's previous name becomes an alias. */
  #replace(old: Group, failure: Failure, run: Run, number: number): Group {
    const trial = Math.min(number, old.trial ?? number);
    const { session, setting } = this.#options;
    const file = new FailureFile(old.file.path, failure, setting, session);
    const group = { ...old, ...run, document: withPlannedRestart(run.document, failure, setting.planner), file, trial };
    this.#all[this.#all.indexOf(old)] = group;
    group.symptoms.set(bugOf(old.file.failure), old.file.failure).delete(bugOf(failure));
    file.write(group.document);
    this.#remember(file, false);
    return group;
  }

  #open(failure: Failure, run: Run, origin: Origin): Group {
    const { session, setting, saved, memory } = this.#options;
    const ownFile = "path" in origin && origin.isOwn ? origin.path : undefined;
    // If a saved scenario failed in real time, stay in real time: the fast clock may not reproduce the failure.
    const clock = "path" in origin && !run.clock ? "real" : session.workers.clock;
    const resolved = resolvedIfValid(run.document, setting.planner);
    const document = ownFile ? run.document : withPlannedRestart(run.document, failure, setting.planner);
    // Choose the name after the slow planning, so that another search has little time to take it too.
    const path = ownFile ?? freePath(saved, ...fileNamesFor(session.hide(failure)));
    const isUnshrunk = !ownFile || memory?.awaitsShrinking(relative(saved, path)) === true;
    const escapesMark = !ownFile && this.known.has(bugOf(failure));
    const group: Group = {
      ...run,
      file: new FailureFile(path, failure, setting, session, clock, run.document),
      document,
      trial: "number" in origin ? origin.number : null,
      seconds: session.seconds,
      mayShrink: isUnshrunk && clock === session.workers.clock,
      isNew: escapesMark || (!this.#earlier.has(failure) && this.#earlier.listing(failure).length === 0),
      isSimulated: !resolved || setting.isSimulated(resolved.plan),
      joined: (ownFile && this.#earlier.records.get(bugOf(failure))?.joined) || {},
      stored: ownFile === undefined ? undefined : memory?.findingIn(relative(saved, path)),
      runs: 0,
      symptoms: new Map(),
      byMessage: new Map(),
      byError: new Map(),
      kept: [],
    };
    this.#all.push(group);
    if (!ownFile) {
      group.file.write(group.document);
      this.#remember(group.file, false);
    }
    const who =
      "path" in origin ? `${session.shown(origin.path)} ${ownFile ? "still" : "now"}` : `trial ${group.trial}`;
    const [check, bug] = [checkOf(failure), inWords(failure)];
    session.note(`${who} fails ${bug.startsWith(check) ? bug : `${check}: ${bug}`}`);
    return group;
  }

  /**
   * Stores a finding for later searches.
   * @param alias the bug's name in a run of the saved file
   */
  #remember({ path, failure }: FailureFile, isShrunk: boolean, alias = nameInRuns(bugOf(failure))): void {
    const { memory, saved } = this.#options;
    memory?.addFinding(relative(saved, path), bugOf(failure), isShrunk, alias);
  }

  /** Returns the title of a finding, and the worst harm among it and the findings that were merged into it. */
  summaryOf(group: Group, others = this.joinedTo(group)): Summary {
    // Include the failures of merged findings. They aren't shrunk, so only this finding's runs can show whether traffic
    // alone causes them, which makes them more harmful.
    const { title, harm } = this.#ownSummaryOf(group, furtherFailures(group, others));
    const harms = [harm, ...others.map((other) => this.#ownSummaryOf(other).harm)];
    return { title, harm: WORST_FIRST.find((one) => harms.includes(one)) ?? harm };
  }

  /** If an earlier search shrank the finding, its stored title and harm are used. */
  #ownSummaryOf(group: Group, ofJoined: readonly Failure[] = []): Summary {
    const { file, document, shrunk, stored } = group;
    const { title, harm } = (file.written ? undefined : stored) ?? {};
    if (title !== undefined && harm !== undefined) return { title, harm };
    const described = file.describe(file.written?.document ?? document, {
      shrunk,
      ofJoined,
      mayNeed: this.#mayNeed(group),
    });
    return { title: described.title, harm: described.harm };
  }

  #writePages(bugs: readonly string[]): void {
    for (const group of bugs.flatMap((bug) => this.named(bug) ?? [])) if (group.file.written) this.#writePage(group);
  }

  #writePage(group: Group): void {
    const { memory, saved, session } = this.#options;
    const { file, symptoms } = group;
    const linkTo = (bug: string) => {
      const other = this.named(bug);
      if (!other?.file.page || other === group) return undefined;
      const { title, harm } = this.summaryOf(other);
      const path = relative(dirname(file.path), pageOf(other.file.path));
      // Don't link to a security finding, because this page may be published.
      return isPrivate(harm) ? undefined : { title, path };
    };
    const others = this.joinedTo(group);
    const sources = others.flatMap(({ file: other }) =>
      other.written ? [[bugOf(other.failure), other.written.source] as const] : [],
    );
    file.writePage({
      ...pageFacts(group),
      joined: { ...group.joined, ...Object.fromEntries(sources) },
      ofJoined: furtherFailures(group, others),
      mayNeed: this.#mayNeed(group),
      linkTo,
    });
    memory?.describeFinding(relative(saved, file.path), {
      ...this.#ownSummaryOf(group, furtherFailures(group, others)),
      key: sharedKeyOf(file.failure),
      rest: session.hide(restOf(file.failure)),
      ...(file.mayWritePage && { symptoms: [...symptoms.keys()].sort() }),
    });
  }

  /** Lists the search's anomalies (leads) in the index of findings. */
  listLeads(leads: readonly LeadResult[]): void {
    const hasChanged = leads.length + this.#leads.length > 0;
    this.#leads = leads;
    if (hasChanged) this.#writeIndex();
  }

  /** Lists the new bugs of a comparison in the index of findings. */
  listDifferences(differences: readonly Difference[]): void {
    this.#differences = differences;
    if (differences.length > 0) this.#writeIndex();
  }

  #writeIndex(): void {
    const heads = this.#findHeads();
    const found = this.#all.map((group) => ({
      ...this.summaryOf(group, this.joinedTo(group, heads)),
      bug: bugOf(group.file.failure),
      isNew: group.isNew,
      isJoined: heads.has(group),
      path: group.file.path,
    }));
    this.#index.write({
      found,
      savedRuns: this.#savedRuns,
      seen: this.#seen,
      leads: this.#leads,
      differences: this.#differences,
    });
  }

  /** Shrinks a finding and keeps its files up to date. The finding's real-time repeat continues in the queue. */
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
        this.#addToTable(trial);
        for (const bundle of this.#metWhileShrinking(trial))
          this.#add(bundle, trial, { number: (this.#groupOf(bundle.main) ?? group).trial ?? 0 });
        this.#showJoins();
      },
    };
    const { session, setting } = this.#options;
    const all = { session, setting, ...means, others };
    const { shrunk, withRealTime } = await shrinkInto(file, group.document, all, onWritten);
    group.shrunk = shrunk;
    const isDone = isFinished(shrunk) || shrunk.end === "lost" || file.isEdited;
    this.#remember(file, isDone, nameInRuns(bugOf(file.evidence.failure)));
    const { symptoms, failures = [] } = file.evidence;
    const small = isFinished(shrunk) && shrunk.rate.failed > 0 && file.written?.document;
    const ranOutOfTime =
      shrunk.end === "budget" || shrunk.end === "interrupted" || (isFinished(shrunk) && shrunk.rate.runs === 0);
    // If shrinking couldn't reproduce the failure, leave the set empty, so that no other finding is merged into this
    // one.
    if (!ranOutOfTime) group.companions = small ? companionsIn(small, failures) : new Set();
    for (const symptom of symptoms) group.symptoms.set(bugOf(symptom), symptom);
    group.symptoms.delete(bugOf(file.failure));
    this.#openStrangers(group);
    const linking = this.#all.filter((other) => other.file.evidence.otherBugs.includes(bugOf(file.failure)));
    for (const changed of new Set([group, this.#findHeads().get(group) ?? group, ...linking]))
      if (changed.file.written) this.#writePage(changed);
    this.#writeIndex();
    this.#showJoins();
    if (!withRealTime) return;
    means.queue.spawn(
      withRealTime.then((whole) => {
        group.shrunk = whole;
        this.#writePage(group);
      }),
    );
  }

  /**
   * Returns the new crashes of a run, and the broken rules that it reproduces more cheaply than their findings do.
   * Ignores other failures, because even healthy nodes may fail a smaller scenario.
   */
  #metWhileShrinking(trial: Trial): readonly Bundle[] {
    return (failedToStart(trial) ? [] : this.bundlesOf(trial)).filter(({ main }) => {
      const [group, role] = [this.#groupOf(main), roleOf(main)];
      return group ? role !== "symptom" && isBetterStart(trial, Infinity, group) : role === "crash";
    });
  }
}
