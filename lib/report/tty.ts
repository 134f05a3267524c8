import type { Clock } from "../core/clock.ts";
import { kindName } from "../model/traits.ts";
import { LiveRun, leftText } from "./live-run.ts";
import type { Weight } from "./narrator.ts";
import { printable } from "./printable.ts";
import type { Reporter, RunHeader } from "./reporter.ts";
import { every, fit, paintFor, panelWriter, type Screen } from "./screen.ts";
import { clamp } from "./shorten.ts";
import { verdictBlock } from "./verdict-block.ts";

/** Time between two redraws: short enough to show movement, long enough for a slow terminal. */
const REDRAW_MS = 250;
/** An event may fill this many lines, so that a warning keeps its hint. */
const MOST_LINES = 4;
const BAR_WIDTH = 24;
const ERASE_LINE = "\u001b[2K";
const HIDE_CURSOR = "\u001b[?25l";
const SHOW_CURSOR = "\u001b[?25h";

const STYLES = { plain: "reset", good: "green", warning: "yellow", bad: "red" } as const;

/**
 * Creates a reporter for terminals: a panel with the run's progress, and above it a line for each event that matters.
 */
export function createTtyReporter(header: RunHeader, screen: Screen, clock: Clock): Reporter {
  const { plan } = header;
  const paint = paintFor(screen);
  const run = new LiveRun(header, "screen", clock);
  const nodes = plan.topology.nodes.length;
  let drawn = 0;
  /** The rows above the panel, which stay on the screen. */
  let printed = 0;
  let isHeld = false;

  const progress = (): string => {
    const { stage, stageDeadlineMs, stageStartedAt } = run.now;
    const inStage = seconds(run.time() - stageStartedAt);
    const left = run.timeLeft();
    if (left) return `${stage.padEnd(6)}  ${bar(1 - left.leftMs / left.wholeMs)}  ${leftText(left.leftMs)}`;
    if (run.isInSteps) return run.step() ?? `${stage}  ${inStage}`;
    return `${stage}  ${inStage} of at most ${seconds(stageDeadlineMs)}`;
  };
  const panel = (): string[] => {
    const { nodesUp } = run.now;
    const faults = run.faults();
    const chain = run.chain();
    const seen = run.lastSeen();
    const rows = [
      ...(seen === null ? [] : [["last seen", seen] as const]),
      ["nodes", `${nodesUp.size} of ${nodes} up${run.silence()}`] as const,
      ...(chain === null ? [] : [["chain", chain] as const]),
      ...run.traffic(),
      ...(faults.length === 0 ? [] : [["now", faults.join("; ")] as const]),
    ];
    return [
      `${header.test?.title ?? plan.name}  ${plan.deployer}, ${nodes} ${kindName(plan.nodeKind)} nodes, seed ${plan.seed}`,
      progress(),
      ...rows.map(([title, text]) => `  ${title.padEnd(13)}${text}`),
    ];
  };
  const erase = () => {
    if (drawn > 0) writer.write(`\r\u001b[${drawn}A\u001b[0J`);
    drawn = 0;
  };
  const writer = panelWriter(screen, erase);
  const draw = () => {
    if (isHeld) return;
    const columns = screen.columns() - 1;
    const lines = panel().map((line, i) => {
      const cut = fit(printable(line), columns);
      return i === 0 ? paint("bold", cut) : i === 1 ? paint("cyan", cut) : cut;
    });
    const moveUp = drawn > 0 ? `\r\u001b[${drawn}A` : "";
    // Rewrite the lines in place, then erase what is left of longer ones. This avoids flicker.
    writer.write(`${moveUp}${lines.map((line) => `${ERASE_LINE}${line}\n`).join("")}\u001b[0J`);
    drawn = lines.length;
  };

  writer.write(HIDE_CURSOR);
  draw();
  const stop = every(clock, REDRAW_MS, draw);

  const above = (t: number, weight: Weight, text: string) => {
    erase();
    const lines = clamp(printable(text), screen.columns() - 11, header.verbose ? Number.POSITIVE_INFINITY : MOST_LINES);
    printed += lines.length;
    for (const [i, line] of lines.entries()) {
      writer.write(`${paint("dim", (i === 0 ? seconds(t) : "").padStart(8))}  ${paint(STYLES[weight], line)}\n`);
    }
    draw();
  };
  const leave = (last: string) => {
    stop();
    erase();
    writer.write(`${SHOW_CURSOR}${last}`);
    writer.release();
  };

  return {
    event(event) {
      const shown = run.event(event);
      if (shown) above(event.t, shown.weight, shown.text);
    },
    note: (text) => above(run.time(), "warning", text),
    hold() {
      isHeld = true;
      erase();
      writer.write(SHOW_CURSOR);
      return () => {
        isHeld = false;
        writer.write(HIDE_CURSOR);
      };
    },
    end: (report) => leave(verdictBlock(report, header, run.events, screen, printed)),
    abandon: () => leave(""),
  };
}

/** Draws a progress bar for a share between 0 and 1. */
function bar(share: number): string {
  const filled = Math.round(Math.min(1, share) * BAR_WIDTH);
  return "#".repeat(filled).padEnd(BAR_WIDTH, ".");
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)}s`;
}
