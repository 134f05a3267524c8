import { mkdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Hide } from "../core/secrets.ts";
import { counted, duration } from "../evidence/text.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { attempt } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { isOwnFile, isTaken } from "../host/files/own-files.ts";
import { isScript } from "../loader/formats.ts";
import { type LoadedScenario, tasksFileBeside } from "../loader/loader.ts";
import { hasSteps } from "../model/steps.ts";
import type { WrittenDocument } from "../plan/written.ts";
import { faultsOf, isChaos } from "../search/document.ts";
import { Experiments } from "../search/experiments.ts";
import { bugOf, type Failure, identityOf, withFormerName } from "../search/failure.ts";
import { findingPage, isUnedited } from "../search/finding-page.ts";
import { type Lender, scenarioSource } from "../search/print.ts";
import type { Rate } from "../search/shrink.ts";
import { comment } from "../search/source-text.ts";
import type { SearchSession, SearchSetting } from "./context.ts";

interface PageFacts {
  readonly build: string;
  readonly folder: string | null;
  readonly document: WrittenDocument;
  readonly shrunk?:
    | {
        readonly to: Size;
        readonly rate: Rate;
        readonly rateOverSeeds: Rate;
        readonly shownBy: {
          readonly summary: string;
          readonly folder: string;
          readonly trace: Failure["trace"];
        } | null;
      }
    | undefined;
}

function pageOf(scenario: string): string {
  return scenario.replace(/(\.scenario)?\.\w+$/, ".md");
}

function headingOf(failure: Failure): string {
  return `Fails ${identityOf(failure)}:`;
}

/**
 * Returns the failures that a file's opening comment names, or all if no search wrote it. That comment is all that is
 * left of a finding's record after the file was renamed, or copied without coverage.json.
 */
export function namedInHeading(path: string, failures: readonly Failure[]): readonly Failure[] {
  const text = attempt(() => readFileSync(path, "utf8")) ?? "";
  if (!/^\/\/ Fails .*:\r?\n\/\/ .*nomos-run run /m.test(text)) return failures;
  return failures.filter((failure) => withFormerName(failure).some((one) => text.includes(comment(headingOf(one)))));
}

/** The scenario file that shows a failure. */
export class FailureFile {
  readonly failure: Failure;
  /** The path as the user would type it. */
  readonly shown: string;
  readonly command: string;
  readonly path: string;
  /** Gets every run that shrinking makes. */
  readonly experiments: Experiments;
  readonly #original: LoadedScenario | null;
  readonly #hide: Hide;
  #snapshot: string | undefined;

  constructor(path: string, failure: Failure, { flags, original }: SearchSetting, session: SearchSession) {
    this.failure = failure;
    this.shown = session.shown(path);
    this.command = session.commandLine(["run", this.shown, ...flags]);
    this.path = path;
    this.experiments = new Experiments(failure);
    this.#original = original;
    this.#hide = session.hide;
  }

  /** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
  write(document: WrittenDocument): void {
    this.#snapshot = document.snapshot;
    const folder = dirname(this.path);
    try {
      mkdirSync(folder, { recursive: true });
    } catch (thrown) {
      throw writeError(folder, thrown, "file");
    }
    const hide = this.#hide;
    const heading = [headingOf(this.failure), this.command];
    const lender = this.#original && lenderOf(this.#original, realpathSync(folder));
    writeFileAtomicallySync(this.path, scenarioSource(hide(document), hide(heading), hide(lender)));
  }

  /** The path of the finding's page as the user would type it; null if there is none. */
  get page(): string | null {
    return isTaken(pageOf(this.path)) ? pageOf(this.shown) : null;
  }

  /** Writes the page beside the scenario. A page that the user has edited stays. @throws as `write` */
  writePage({ build, folder, document, shrunk }: PageFacts): void {
    const path = pageOf(this.path);
    if (isTaken(path) && !isOwnFile(path, isUnedited)) return;
    const { summary, trace } = { ...this.failure, ...shrunk?.shownBy };
    const facts = {
      // The finding keeps its name, even if the smaller run suggests another.
      failure: { ...this.failure, summary, ...(trace && { trace: { ...trace, bug: bugOf(this.failure) } }) },
      build,
      size: sizeText(shrunk?.to ?? sizeOf(document)),
      source: readFileSync(this.path, "utf8"),
      file: this.shown,
      command: this.command,
      rates: shrunk ? { own: shrunk.rate, overSeeds: shrunk.rateOverSeeds } : null,
      folder: shrunk?.shownBy?.folder ?? folder,
      snapshot: this.#snapshot,
      logLines: trace?.logLines ?? [],
    };
    writeFileAtomicallySync(path, findingPage(this.#hide(facts)));
  }
}

function lenderOf({ plan: { document, customs }, path, name }: LoadedScenario, folder: string): Lender {
  const specifier = (file: string) => relative(folder, realpathSync(file)).replace(/^(?!\.\.\/)/, "./");
  const hasTasks = document.setup.some(({ task }) => customs.tasks.has(task));
  const taskPaths = hasTasks ? [path, tasksFileBeside(path) ?? []].flat().map(specifier) : [];
  // A feature file has one export, which holds its plans by name.
  const exported = isScript(path) || name === "default" ? name : `default[${name}]`;
  return { document, path: specifier(path), exported, taskPaths };
}

/** Returns the path for a new scenario file. Neither it nor its page exists yet. */
export function freePath(folder: string, words: string): string {
  const stem = words
    .replace(/[^\w]+/g, "-")
    .slice(0, 80)
    .replace(/^-|-$/g, "");
  for (let n = 1; ; n++) {
    const path = join(folder, `${stem}${n === 1 ? "" : `-${n}`}.scenario.ts`);
    if (!isTaken(path) && !isTaken(pageOf(path))) return path;
  }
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
const MOST_NAMED = 4;

export function sizeText({ faults, nodes, workloads, durationMs }: Size): string {
  const kinds = faults.length > 0 && faults.length <= MOST_NAMED ? ` (${faults.join(", ")})` : "";
  const time = durationMs === null ? [] : [duration(durationMs)];
  return [counted(faults.length, "fault") + kinds, counted(nodes, "node"), ...workloads, ...time].join(", ");
}
