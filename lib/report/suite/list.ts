/** The reporter for several runs: a line for each test, then the failures, then the counts. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Clock } from "../../core/clock.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { counted, seconds } from "../../model/evidence/text.ts";
import { nodesText } from "../../plan/topology/check-program.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { countsAs, markedEnd, markedText, stateOf } from "../../scenario/suite/outcome.ts";
import { countRuns } from "../command-result.ts";
import { LiveRun } from "../live-run.ts";
import { printable } from "../printable.ts";
import { type CallReporter, PAGE_FILE, type RunHeader } from "../reporter.ts";
import { ALL, failureLines, STYLES, shortPath } from "../result-lines.ts";
import { resultsOf } from "../results.ts";
import { paintFor, type Screen, widthOf, wrap } from "../screen.ts";
import { resultText } from "../summary.ts";
import { viewOf } from "../verdict-block.ts";
import { type ListStatus, livePanel, loggedPanel } from "./list-panel.ts";
import { rateText, TEST_STATES, type TestState, testsOf } from "./tests.ts";

interface Surroundings {
  readonly screen: Screen;
  /** True if the screen can redraw lines. */
  readonly isLive: boolean;
  readonly clock: Clock;
  /** Returns the real time in ms since 1970. */
  now(): number;
}

/** A test's line. `detail` moves to further lines if it doesn't fit. */
interface Line {
  readonly state: TestState;
  readonly title: string;
  readonly facts: readonly (string | undefined)[];
  readonly detail?: string | undefined;
}

const INDENT = " ".repeat(11);

export function createListReporter({ screen, isLive, clock, now }: Surroundings): CallReporter {
  const paint = paintFor(screen);
  const running = new Set<() => string>();
  const counts = new Map<TestState, number>();
  /** Each way in which a test failed is explained once, however often it is repeated. */
  const failures = new Map<string, readonly string[]>();
  const tested = new Set<string>();
  const kept: string[] = [];
  let left = 0;
  let hasRepeats = false;
  const status = (): ListStatus => ({
    running: [...running].map((text) => text()),
    counts: [...[...counts].map(([state, count]) => `${count} ${state}`), `${left} to go`].join(", "),
  });
  const panel = (isLive ? livePanel : loggedPanel)(screen, clock, status);
  const track = (text: () => string) => {
    running.add(text);
    return () => void running.delete(text);
  };
  const since = (begunAt: number) => seconds(Math.max(0, now() - begunAt));

  const lines = ({ state, title, facts, detail }: Line): string[] => {
    const [name, more] = [printable(title), printable(facts.filter((fact) => fact).join("  "))];
    const word = state.padEnd(7);
    const head = `  ${paint(STYLES[TEST_STATES[state]], word)}  ${name}${more && `  ${paint("dim", more)}`}`;
    if (detail === undefined) return [head];
    const fits = widthOf(`  ${word}  ${name}  ${more}  ${detail}`) < screen.columns();
    return fits
      ? [`${head}  ${printable(detail)}`]
      : [head, ...wrap(printable(detail), screen.columns(), INDENT).split("\n")];
  };
  const flush = (first: readonly string[]) => {
    panel.close();
    const blocks = [...failures.values()].flatMap(([title, ...rest], i) => [
      "",
      `${paint("bold", `${i + 1})`)} ${title}`,
      ...rest,
    ]);
    failures.clear();
    screen.write([...first, ...blocks].map((line) => `${line}\n`).join(""));
  };

  return {
    begin(title) {
      const begunAt = now();
      return track(() => `${title}  ${since(begunAt)}`);
    },
    open(header) {
      const { title = header.plan.name, begunAt = now(), test } = header;
      const run = new LiveRun(header, "screen", clock);
      const untrack = track(() => {
        const seen = run.lastSeen();
        return `${title}  ${since(begunAt)}  ${run.step() ?? run.now.stage}${seen === null ? "" : `; ${seen}`}`;
      });
      return {
        event: (event) => void run.event(event),
        note: (text) => panel.print([paint("yellow", printable(text))]),
        hold: panel.hold,
        abandon: untrack,
        end(report) {
          untrack();
          const end = { ...report, marked: markedEnd(report) };
          const state = stateOf(end);
          counts.set(state, (counts.get(state) ?? 0) + 1);
          tested.add(`${nodesText(report.nodeKind, report.nodeProgram)} on ${report.deployer}`);
          if (report.kept)
            kept.push(`the nodes of ${report.name} are up; take them down with: nomos-run down ${report.runId}`);
          let isNews = state === "repeated";
          if (countsAs(end) !== "passed" && state !== "interrupted") {
            const { lines: block, kind } = failureBlock(report, header, run.events, screen);
            const key = JSON.stringify([test?.title ?? report.name, state, kind]);
            isNews = !failures.has(key);
            if (isNews) failures.set(key, block);
          }
          // The repeats of a test share one line at the end. Only a new kind of failure is printed at once.
          hasRepeats ||= !!test?.isRepeated;
          if (test?.isRepeated && !isNews) return;
          const detail =
            end.marked && (state === "repeated" ? `${markedText(end.marked)}: ${report.why}` : end.marked.reason);
          panel.print(lines({ state, title: report.name, facts: [test?.place, since(begunAt)], detail }));
        },
      };
    },
    progress(unfinished) {
      left = countRuns(unfinished);
    },
    finish(result, page) {
      const tests = testsOf(result).filter(({ state }) => hasRepeats || state === "skipped");
      const table = tests.flatMap((test) =>
        lines({ ...test, facts: [test.place], detail: test.state === "skipped" ? test.reason : rateText(test) }),
      );
      flush(hasRepeats && failures.size > 0 ? ["", ...table] : table);
      const facts = [
        ...[...tested].map((text) => `tested: ${text}`),
        ...kept.map((text) => `kept: ${text}`),
        ...(page === undefined ? [] : [`summary: ${page}`]),
      ];
      screen.write(`\n${facts.map((fact) => `${printable(fact)}\n`).join("")}`);
      screen.write(resultText(result, screen, { lists: "counts" }));
    },
    close: () => flush([]),
  };
}

const MOST_PROBLEMS = 3;
/** About how many lines the details of one problem may fill. */
const ROOM = 12;

/** Explains a run that didn't pass. Runs that failed in the same way have the same `kind`. */
function failureBlock(report: RunReport, header: RunHeader, events: readonly RunEvent[], screen: Screen) {
  const view = viewOf(header, screen);
  const { paint, verbose, cwd, run, columns } = view;
  const { failures } = resultsOf(report, events);
  const shown = verbose ? failures : failures.slice(0, MOST_PROBLEMS);
  const marked = markedEnd(report);
  const unmet =
    report.expectedFailure && `this is not the failure that the test expects: ${report.expectedFailure.reason}`;
  const remark = marked ? markedText(marked) : (unmet ?? (failures.length === 0 ? report.why : undefined));
  const page = join(header.folder, PAGE_FILE);
  const fact = (label: string, text: string) => `  ${paint("dim", label.padEnd(8))}${printable(text)}`;
  const left = failures.length - shown.length;
  const lines = [
    `${paint("bold", printable(report.name))}  ${paint("dim", printable(header.test?.place ?? ""))}`.trimEnd(),
    ...(remark === undefined ? [] : [paint("red", wrap(printable(remark), columns, "  "))]),
    ...shown.flatMap((failure) => failureLines(failure, verbose ? ALL : ROOM, view)),
    ...(left > 0 ? [paint("dim", `  … ${counted(left, "more problem")}`)] : []),
    existsSync(page) ? fact("report", shortPath(page, cwd)) : fact("folder", shortPath(header.folder, cwd)),
    fact("again", header.command ?? `--seed ${report.seed}`),
    ...(marked ? [] : [fact("next", `nomos-run why ${run}`)]),
  ];
  return { lines, kind: [report.decidedBy, report.errors.map(({ code }) => code), failures[0]?.source?.line] };
}
