import type { Clock } from "../core/clock.ts";
import { LiveRun, leftText } from "./live-run.ts";
import { printableJson } from "./printable.ts";
import { type Reporter, type RunHeader, SILENT } from "./reporter.ts";
import { every, type Screen } from "./screen.ts";
import { createTtyReporter } from "./tty.ts";
import { verdictBlock } from "./verdict-block.ts";

interface ReporterTraits {
  /** The kind of output. A document needs its own file or stream, while annotations can share one with text. */
  readonly writes: "text" | "document" | "annotations";
  /** Set if the reporter prints the verdict of the whole command, which must come last. */
  readonly endsCommand?: true;
  readonly needsTerminal?: true;
  /** Set if the command `summary` can write this report from stored runs. */
  readonly isForBuildServers?: true;
}

export const REPORTERS = ["list", "tty", "plain", "json", "junit", "github"] as const;
/** Format of a report: for a suite, a terminal, a log, a program, a build server or GitHub Actions. */
export type ReporterName = (typeof REPORTERS)[number];

export const REPORTER_TRAITS: Readonly<Record<ReporterName, ReporterTraits>> = {
  list: { writes: "text", endsCommand: true },
  tty: { writes: "text", needsTerminal: true },
  plain: { writes: "text" },
  json: { writes: "document" },
  junit: { writes: "document", isForBuildServers: true },
  github: { writes: "annotations", isForBuildServers: true },
};

const RUN_REPORTERS = {
  tty: createTtyReporter,
  plain: createPlainReporter,
  quiet: createQuietReporter,
  json: createJsonReporter,
};
/** The reporters that show one run at a time. The others need the whole command, and have their own factories. */
export type RunReporterName = keyof typeof RUN_REPORTERS;

export function createReporter(name: RunReporterName, header: RunHeader, screen: Screen, clock: Clock): Reporter {
  return RUN_REPORTERS[name](header, screen, clock);
}

/**
 * Creates a reporter that writes each event as one line of JSON. The last line is the document of run.json, with `type`
 * `result`.
 */
function createJsonReporter(_header: RunHeader, screen: Pick<Screen, "write">): Reporter {
  return {
    ...SILENT,
    event: (event) => screen.write(`${printableJson(event)}\n`),
    end: (report) => screen.write(`${printableJson({ type: "result", ...report })}\n`),
  };
}

/** Creates a reporter that prints only warnings and the verdict. */
function createQuietReporter(header: RunHeader, screen: Screen, clock: Clock): Reporter {
  const run = new LiveRun(header, "log", clock);
  const note = (text: string) => screen.write(`${text}\n`);
  return {
    ...SILENT,
    note,
    event(event) {
      const shown = run.event(event);
      if (shown && event.type === "warning") note(shown.text);
    },
    end: (report) => screen.write(verdictBlock(report, header, run.events, screen)),
  };
}

const STATUS_EVERY_MS = 10_000;

/** Creates a reporter for pipes and logs. It prints one timestamped line for each notable event. */
function createPlainReporter(header: RunHeader, screen: Screen, clock: Clock): Reporter {
  const { plan } = header;
  const run = new LiveRun(header, "log", clock);
  const line = (t: number, text: string) => screen.write(`[${(t / 1_000).toFixed(3).padStart(8)}s] ${text}\n`);
  let isHeld = false;
  const stop = every(clock, STATUS_EVERY_MS, () => {
    if (isHeld) return;
    const nodes = `${run.now.nodesUp.size} of ${plan.topology.nodes.length} nodes up${run.silence()}`;
    const left = run.timeLeft();
    const traffic = run.traffic().map((part) => part.join(" "));
    const seen = run.lastSeen();
    const step = [run.step() ?? [], seen === null ? [] : `last seen: ${seen}`].flat();
    const parts = [step, left ? leftText(left.leftMs) : [], nodes, run.chain() ?? [], traffic].flat();
    line(run.time(), `${run.now.stage}: ${parts.join("; ")}`);
  });
  return {
    event(event) {
      const shown = run.event(event);
      if (shown) line(event.t, shown.text);
    },
    note: (text) => line(run.time(), text),
    hold() {
      isHeld = true;
      return () => {
        isHeld = false;
      };
    },
    abandon: stop,
    end(report) {
      stop();
      screen.write(verdictBlock(report, header, run.events, screen));
    },
  };
}
