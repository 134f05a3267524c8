import { readFileSync, realpathSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { must } from "../../core/errors.ts";
import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { attempt } from "../../host/files/attempt.ts";
import { makePrivateFolder } from "../../host/files/disk-errors.ts";
import { isOwnFile, isTaken } from "../../host/files/own-files.ts";
import { counted, duration } from "../../model/evidence/text.ts";
import type { ClockName, Proofs } from "../../model/plan.ts";
import { hasSteps } from "../../model/steps.ts";
import { knownExpectations } from "../../plan/components.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { isScript } from "../../scenario/loader/formats.ts";
import { type LoadedScenario, tasksFileBeside } from "../../scenario/loader/loader.ts";
import { hasLastingName } from "../../scenario/suite/identity.ts";
import type { SearchSession, SearchSetting } from "../explore/context.ts";
import { faultsOf, isChaos } from "../generate/document.ts";
import { resolvedIfValid } from "../generate/planner.ts";
import { type Lender, scenarioSource } from "../generate/print.ts";
import { comment } from "../generate/source-text.ts";
import { Experiments } from "../shrink/experiments.ts";
import { type Failure, isSame } from "../triage/failure.ts";
import { type FindingFacts, findingPage, type RealTimeOutcome } from "../triage/finding-page.ts";
import { titleOf } from "../triage/finding-title.ts";
import { harmOf } from "../triage/harm.ts";
import { bugOf, checkOf, type Identified, variantName, variantOf } from "../triage/identity.ts";
import { isUnedited } from "../triage/markdown.ts";
import type { Move } from "../triage/requests.ts";
import { stepsInWords } from "../triage/steps-in-words.ts";
import { withFormerName } from "../triage/stored-names.ts";
import type { Trigger } from "../triage/story.ts";
import { bundlesOf } from "../triage/symptoms.ts";
import type { Rate } from "../trial.ts";
import { BodyFiles, curlLines, hasOnlyRequests } from "./curl-lines.ts";

/**
 * Why shrinking ended. `smallest`: no further change keeps the failure. `small`: the search used up its few runs for
 * the finding. `lost`: even the unchanged scenario didn't fail that way. `undecided`: too many runs couldn't be judged.
 */
export type ShrinkingEnd = "smallest" | "small" | "budget" | "interrupted" | "edited" | "lost" | "undecided";

export function isFinished(shrunk: { readonly end: string } | null | undefined): boolean {
  return shrunk?.end === "smallest" || shrunk?.end === "small";
}

export interface PageFacts
  extends Pick<FindingFacts, "build" | "elsewhere" | "joined" | "otherRuns" | "compared" | "namesakes"> {
  /** The failures of the findings that were merged into this one. */
  readonly ofJoined?: readonly Failure[];
  /** Returns false if another run of the search has shown the bug without this trigger. */
  mayNeed?(trigger: Trigger): boolean;
  /** Returns the page of another finding. */
  linkTo?(bug: string): FindingFacts["linked"][number] | undefined;
  readonly shrunk?:
    | {
        readonly end: ShrinkingEnd;
        readonly rate: Rate;
        readonly rateOverSeeds: Rate;
        readonly inRealTime?: RealTimeOutcome;
        readonly withRealProofs?: RealTimeOutcome;
      }
    | undefined;
}

/** The one run that a page describes. It is a run of the scenario on that page. */
export interface DescribedRun {
  readonly failure: Failure;
  /** The run's further failures with the same cause, and the names of its other bugs. */
  readonly symptoms: readonly Failure[];
  readonly otherBugs: readonly string[];
  /** All failures of the run. */
  readonly failures?: readonly Failure[];
  /** A path for display. Null if the folder wasn't kept. */
  readonly folder: string | null;
}

export function evidenceIn(failures: readonly Failure[], wanted: Failure, folder: string | null): DescribedRun {
  const alike = failures.filter((one) => isSame(one, wanted));
  const failure = alike.find((one) => bugOf(one) === bugOf(wanted)) ?? alike[0] ?? wanted;
  const { own = [], others = [] } = Object.groupBy(bundlesOf(failures), ({ main }) =>
    main === failure ? "own" : "others",
  );
  return {
    failure,
    failures,
    symptoms: own[0]?.symptoms ?? [],
    otherBugs: others.map(({ main }) => bugOf(main)),
    folder,
  };
}

/** Returns the command that runs a saved scenario as the search did. */
export function runCommand(
  file: string,
  { flags }: SearchSetting,
  session: SearchSession,
  { clock = session.workers.clock, proofs }: { readonly clock?: ClockName; readonly proofs: Proofs | undefined },
): string {
  const ofClock = clock === "fast" ? ["--clock", clock] : [];
  return session.commandLine(["run", file, ...flags, ...(proofs ? ["--proofs", proofs] : []), ...ofClock]);
}

/** Returns the proofs that a search gives this scenario; undefined if the search has no dev proofs. */
export function proofsOf(document: WrittenDocument | undefined, { workers }: SearchSession): Proofs | undefined {
  return workers.proofs === "real" ? undefined : (document?.proofs ?? "dev");
}

/** The list of findings, which lies beside their pages. */
export const INDEX_FILE = "index.md";

export function pageOf(scenario: string): string {
  return scenario.replace(/(\.scenario)?\.\w+$/, ".md");
}

const HEADING = /^\/\/ Fails .*:\r?\n\/\/ .*nomos-run run (.*)/m;

/** Returns the arguments of the command in a file's opening comment; undefined if no search wrote the file. */
export function wordsInHeading(path: string): readonly string[] | undefined {
  return HEADING.exec(attempt(() => readFileSync(path, "utf8")) ?? "")?.[1]?.split(" ");
}

/** Returns the clock on which a search found the failure of a file; undefined if no search wrote the file. */
export function clockInHeading(path: string): ClockName | undefined {
  const words = wordsInHeading(path);
  return words && (words.some((word, i) => word === "fast" && words[i - 1] === "--clock") ? "fast" : "real");
}

/** Returns the heading that a search writes, and the one that earlier versions wrote. */
function headingsOf(failure: Identified): readonly [string, string] {
  const plain = `Fails ${checkOf(failure)}:`;
  const variant = variantOf(failure);
  if (!variant) return [plain, plain];
  return [`Fails ${variant.by === "answer" ? `${failure.expectation} with ` : ""}${variantName(failure)}:`, plain];
}

/**
 * Returns the failures that a file's opening comment names, or all failures if no search wrote the file. That comment
 * is the only record of the finding once the file is renamed, or copied without coverage.json.
 */
export function namedInHeading(
  path: string,
  failures: readonly Failure[],
  hide: (text: string) => string,
): readonly Failure[] {
  const text = attempt(() => readFileSync(path, "utf8")) ?? "";
  if (!HEADING.test(text)) return failures;
  const lines = text.split("\n").map((line) => line.trim());
  return failures.filter((failure) =>
    withFormerName(failure)
      .flatMap(headingsOf)
      .some((heading) => lines.includes(comment(hide(heading)))),
  );
}

/** The scenario file that shows a failure. */
export class FailureFile {
  readonly failure: Failure;
  /** The path as the user would type it. */
  readonly shown: string;
  readonly path: string;
  /** Records every run that shrinking makes. */
  readonly experiments: Experiments;
  /** The run that the page describes. Code that writes a different scenario must also replace this run. */
  evidence: DescribedRun;
  /** The clock on which the failure occurred. Set only if the search itself uses another clock. */
  readonly #clock: ClockName | undefined;
  /** The scenario as it ran. It is needed if the search never writes this file. */
  readonly #ran: WrittenDocument | undefined;
  readonly #setting: SearchSetting;
  readonly #session: SearchSession;
  #written:
    | { readonly document: WrittenDocument; readonly smallest: WrittenDocument; readonly source: string }
    | undefined;
  /** The file's original text, if the file already existed. */
  readonly #found: string | undefined;

  constructor(
    path: string,
    failure: Failure,
    setting: SearchSetting,
    session: SearchSession,
    clock?: ClockName,
    ran?: WrittenDocument,
  ) {
    this.failure = failure;
    this.shown = session.shown(path);
    this.#clock = clock;
    this.#ran = ran;
    this.path = path;
    this.experiments = new Experiments(failure);
    this.evidence = { failure, symptoms: [], otherBugs: [], folder: null };
    this.#setting = setting;
    this.#session = session;
    this.#found = this.#text();
  }

  /** The clock is read on each use, because a search can give up the fast clock at its first run. */
  get clock(): ClockName {
    return this.#clock ?? this.#session.workers.clock;
  }

  get command(): string {
    return this.#commandFor(this.#written?.document ?? this.#ran);
  }

  #commandFor(document: WrittenDocument | undefined): string {
    const proofs = proofsOf(document, this.#session);
    return runCommand(this.shown, this.#setting, this.#session, { clock: this.clock, proofs });
  }

  /** True if the written scenario runs with dev proofs, and can also run with real ones. A snapshot rules that out. */
  get mayGetRealProofs(): boolean {
    const { proofs, snapshot } = this.#written?.document ?? {};
    return this.#session.workers.proofs === "dev" && !proofs && !snapshot;
  }

  #text(): string | undefined {
    return attempt(() => readFileSync(this.path, "utf8")) ?? undefined;
  }

  /** True if somebody else has changed the file meanwhile. It must not be written then. */
  get isEdited(): boolean {
    const text = this.#text();
    return text !== undefined && text !== (this.#written?.source ?? this.#found);
  }

  /**
   * Writes the scenario file.
   * @param smallest the shrunk scenario, if `document` repeats it to fail more often
   * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
   */
  write(document: WrittenDocument, smallest = document): void {
    const folder = dirname(this.path);
    makePrivateFolder(folder, "file");
    const [{ hide }, { original }] = [this.#session, this.#setting];
    const heading = [headingsOf(this.failure)[0], this.#commandFor(document)];
    const lender = original && lenderOf(original, realpathSync(folder));
    const source = scenarioSource(hide(document), hide(heading), hide(lender));
    writeFileAtomicallySync(this.path, source);
    this.#session.workers.forget(this.shown);
    this.#written = { document, smallest, source };
  }

  /** The scenario that was last written; undefined before the first write. */
  get written() {
    return this.#written;
  }

  /** False if the user has edited the page, or if another file of the user's has the page's name. */
  get mayWritePage(): boolean {
    return !isTaken(pageOf(this.path)) || isOwnFile(pageOf(this.path), isUnedited);
  }

  /** The path of the finding's page as the user would type it; null if there is none. */
  get page(): string | null {
    return isTaken(pageOf(this.path)) ? pageOf(this.shown) : null;
  }

  /** Returns the title and the harm of the finding, based on the experiments so far. */
  describe(
    document: WrittenDocument,
    { shrunk, ofJoined = [], mayNeed = () => true }: Pick<PageFacts, "shrunk" | "ofJoined" | "mayNeed">,
  ) {
    const { failure, symptoms } = this.evidence;
    const smallest = this.#written?.smallest ?? document;
    const needs = this.experiments.needs(smallest);
    const isNeeded = (trigger: Trigger) => isFinished(shrunk) || this.experiments.proves(trigger, smallest);
    const triggers = this.experiments.triggers(failure).filter((one) => mayNeed(one) && isNeeded(one));
    return {
      needs,
      title: this.#session.hide(titleOf(failure, triggers, document)),
      harm: harmOf([failure, ...symptoms, ...ofJoined], needs, faultsOf(document).length > 0),
    };
  }

  /** Writes the page beside the written scenario. A page that the user has edited stays. @throws as `write` */
  writePage(given: PageFacts): void {
    const { build, elsewhere = [], joined = {}, ofJoined = [], otherRuns, shrunk } = given;
    const { failure, symptoms, otherBugs, folder } = this.evidence;
    if (!this.mayWritePage) {
      if (shrunk)
        this.#session.note(`${pageOf(this.shown)} contains your own text, so the search doesn't update the page`);
      return;
    }
    const { document, source } = must(this.#written, "the written scenario");
    const { needs, ...described } = this.describe(document, given);
    const resolved = resolvedIfValid(document, this.#setting.planner);
    const proofs = proofsOf(document, this.#session);
    const asReleased = { clock: "real", proofs: this.mayGetRealProofs ? "real" : proofs } as const;
    const repeat = runCommand(this.shown, this.#setting, this.#session, asReleased);
    const facts = {
      ...described,
      failure,
      symptoms: [...symptoms, ...ofJoined.filter((one) => !symptoms.map(bugOf).includes(bugOf(one)))],
      compared: given.compared,
      namesakes: given.namesakes ?? [],
      elsewhere,
      joined,
      linked: otherBugs.flatMap((bug) => given.linkTo?.(bug) ?? []),
      steps: stepsInWords(document, failure.expectation),
      expected: resolved ? demandsOf(failure, resolved) : [],
      shrunk: shrunk
        ? { isSmallest: shrunk.end === "smallest", own: shrunk.rate, overSeeds: shrunk.rateOverSeeds, needs }
        : null,
      build,
      source,
      file: this.shown,
      command: this.command,
      ...(this.clock === "fast" && { inRealTime: { outcome: shrunk?.inRealTime, command: repeat } }),
      ...(proofs === "dev" && {
        withRealProofs: this.mayGetRealProofs
          ? { outcome: shrunk?.withRealProofs, command: repeat }
          : ("impossible" as const),
      }),
      folder,
      otherRuns: otherRuns.filter((other) => other !== folder),
      snapshot: document.snapshot,
    };
    const { moves = [] } = failure.trace?.story ?? {};
    const page = pageOf(this.path);
    const earlier = attempt(() => readFileSync(page, "utf8")) ?? "";
    const files = new BodyFiles(page, pageOf(this.shown), this.#session.hide);
    const requests = resolved && hasOnlyRequests(document) ? this.#requestLines(moves, resolved, files) : [];
    writeFileAtomicallySync(page, findingPage(this.#session.hide({ ...facts, requests })));
    files.removeOthers(earlier);
  }

  /** Returns the commands that start the network and send the requests of a failure. */
  #requestLines(moves: readonly Move[], resolved: ResolvedPlan, files: BodyFiles): string[] {
    const [{ flags, planner }, { plan }] = [this.#setting, resolved];
    // `up` can't keep simulated nodes running, so use the local backend instead.
    const backend = this.#setting.isSimulated(plan) ? flags.indexOf("--backend") : -1;
    const up = this.#session.commandLine([
      "up",
      this.shown,
      ...(backend < 0 ? flags : flags.with(backend + 1, "local")),
    ]);
    return curlLines(moves, { plan, nodeKind: planner.kindOf(resolved), up }, files);
  }
}

/** Returns the requirements of the failed check, as `nomos-run plan` prints them. */
function demandsOf({ expectation }: Failure, { plan, forecast }: ResolvedPlan): readonly string[] {
  return knownExpectations(plan, { expectations: BUILT_IN_EXPECTATIONS })
    .filter(({ component }) => component.name === expectation)
    .flatMap(({ kind, options }) =>
      // For a check of the block rate, print only its rule. The plan's block count would contradict the failure's,
      // which follows from the run's actual length.
      kind.planning?.pacePromise ? kind.rule : (kind.planning?.describe?.(options, plan, forecast) ?? kind.rule),
    );
}

export function lenderOf({ plan: { document, customs, marks }, path, name }: LoadedScenario, folder: string): Lender {
  const specifier = (file: string) => relative(folder, realpathSync(file)).replace(/^(?!\.\.\/)/, "./");
  const hasTasks = document.setup.some(({ task }) => customs.tasks.has(task));
  const taskPaths = hasTasks ? [path, tasksFileBeside(path) ?? []].flat().map(specifier) : [];
  // A feature file has one export, which holds its plans by name.
  const exported = isScript(path) || name === "default" ? name : `default[${name}]`;
  const mayMove = !hasLastingName({ file: path, name, title: marks?.title ?? document.name });
  return { document, path: specifier(path), exported, title: marks?.title, mayMove, taskPaths };
}

/**
 * Returns the path for a new scenario file. Neither it nor its page exists yet.
 * @param names the first free one is used. If all are taken, the first gets a number
 */
export function freePath(folder: string, ...names: readonly [string, ...string[]]): string {
  const pathOf = (words: string, suffix = "") => {
    const stem = words
      .replace(/[^\w]+/g, "-")
      .slice(0, 80)
      .replace(/^-|-$/g, "");
    return join(folder, `${stem}${suffix}.scenario.ts`);
  };
  // Some file systems ignore case.
  const isIndex = (path: string) => basename(pageOf(path)).toLowerCase() === INDEX_FILE;
  const isFree = (path: string) => !isIndex(path) && !isTaken(path) && !isTaken(pageOf(path));
  let path = names.map((words) => pathOf(words)).find(isFree);
  for (let n = 2; !path || !isFree(path); n++) path = pathOf(names[0], `-${n}`);
  return path;
}

export type Size = ReturnType<typeof sizeOf>;

export function sizeOf(document: WrittenDocument) {
  const { topology, workloads, durationMs } = document;
  return {
    faults: faultsOf(document).map(({ kind }) => kind),
    nodes: topology.validators + topology.executors,
    workloads: workloads.filter((one) => !isChaos(one)).map(({ name }) => name),
    durationMs: hasSteps(document) ? null : durationMs,
  };
}

/** The text names the kinds of at most this many faults. */
const MAX_NAMED = 4;

export function sizeText({ faults, nodes, workloads, durationMs }: Size): string {
  const kinds = faults.length > 0 && faults.length <= MAX_NAMED ? ` (${faults.join(", ")})` : "";
  const time = durationMs === null ? [] : [duration(durationMs)];
  return [counted(faults.length, "fault") + kinds, counted(nodes, "node"), ...workloads, ...time].join(", ");
}
