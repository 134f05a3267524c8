import { join } from "node:path";
import { pause } from "../../core/wait.ts";
import { counted } from "../../evidence/text.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { Tried } from "../../nodes/logos/assumptions/try-all.ts";
import { findProgram, PROGRAM } from "../../nodes/logos/program.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { printable } from "../../report/printable.ts";
import { paintFor } from "../../report/screen.ts";
import { EXIT, SIGNAL_EXIT } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";
import type { Output } from "../output.ts";
import type { World } from "../world.ts";
import { examine } from "./examine.ts";

const PROGRESS_MS = 2_000;

/** Tries what nomos-run assumes about a node's program, prints the result, and saves it in `out`. Returns the exit code. */
export async function examineNode(path: string, out: string, asJson: boolean, world: World): Promise<number> {
  const { nodeVersion } = readEnvironment(world.env).values;
  const program = await findProgram({ path, image: undefined, version: nodeVersion }, world.env);
  await orWriteError(makeFolder(out), out);
  const notes = notesTo(world.errors);
  const version = printable(`${PROGRAM} ${program.fullVersion}`);
  let progress = `starting two nodes of ${version}`;
  let count = 0;
  const over = new AbortController();
  const report = async () => {
    for (; !over.signal.aborted; await pause(systemClock, PROGRESS_MS, over.signal)) notes.info(progress);
  };
  void report();
  const interrupts = listenForInterrupts(world);
  try {
    const runId = newRunId(wallNow());
    const found = await examine(program, runId, interrupts.first, (_, total) => {
      progress = `${++count} of ${total} assumptions tried`;
    });
    const { fullVersion, treatedAs } = program;
    const result = { v: 1, build: BUILD, version: fullVersion, treatedAs, assumptions: found.assumptions };
    const file = join(out, `doctor-${runId}.json`);
    await writeFileAtomically(file, `${JSON.stringify({ ...result, exchanges: found.exchanges }, null, 2)}\n`);
    const title = treatedAs ? `${version}, an untried version that takes the files of ${treatedAs}` : version;
    world.output.write(
      asJson ? `${JSON.stringify({ ...result, file }, null, 2)}\n` : text(title, found.assumptions, file, world.output),
    );
    return found.assumptions.every(({ outcome }) => outcome === "holds") ? EXIT.passed : EXIT.error;
  } catch (thrown) {
    if (interrupts.signal) return SIGNAL_EXIT[interrupts.signal];
    throw thrown;
  } finally {
    over.abort("the trial is over");
    interrupts.release();
  }
}

function text(title: string, assumptions: readonly Tried[], file: string, screen: Output): string {
  const paint = paintFor(screen);
  const width = Math.max(...assumptions.map(({ name }) => name.length));
  const rows = assumptions.flatMap((tried) => {
    if (tried.outcome === "holds") return `  ${paint("green", "+")} ${tried.name}`;
    const row = `${tried.name.padEnd(width)}  needed for ${tried.usedBy}`;
    if (tried.outcome === "untried") return `  ${paint("yellow", "-")} ${row}`;
    return [`  ${paint("red", "x")} ${row}`, `      ${paint("bold", printable(tried.how))}`];
  });
  const having = (outcome: Tried["outcome"]) => assumptions.filter((one) => one.outcome === outcome).length;
  const untried = having("untried") > 0 ? `; the ${having("untried")} marked - depend on that, and weren't tried` : "";
  const summary =
    having("differs") === 0
      ? `All ${assumptions.length} assumptions hold.`
      : `The node differs in ${counted(having("differs"), "assumption")}${untried}.`;
  return `${[paint("bold", title), ...rows, summary, `To report this, attach ${printable(file)}`].join("\n")}\n`;
}
