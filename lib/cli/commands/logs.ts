import { CodedError } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { listRuns } from "../../host/processes/runs.ts";
import { byTime, LogReader, logNames } from "../../host/run-folder/node-logs.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { printableOutput } from "../../report/printable.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { findRunFolder, OUT_OPTION } from "../recorded/run-places.ts";

/** Polling interval for `--follow`. */
const FOLLOW_MS = 200;
/** The size of a pipe's buffer on Linux. */
const BATCH_CHARACTERS = 65_536;

export const logsCommand: CommandDetail = {
  options: [
    { flags: "-f, --follow", summary: "Keep printing while the run has processes on this machine" },
    OUT_OPTION,
  ],
  examples: [
    ["logs latest", "show all logs of the newest run, in chronological order"],
    ["logs latest validator-1", "show the log of one node"],
    ["logs latest -f", "follow the logs as they grow"],
  ],
  async run(args, context) {
    const { output } = context;
    const [written = "", node] = args.positionals;
    const runFolder = await findRunFolder(written, args, context);
    const names = logNames(runFolder);
    if (names.length === 0) {
      throw new CodedError("NR-CLI-NODE-UNKNOWN", `no node has a log in ${runFolder}`, {
        hint: "The run started no node, or its folder was copied without logs. If it was attached to the nodes of another run, that run has their logs; nomos-run ps lists it.",
      });
    }
    if (node !== undefined && !names.includes(node)) {
      throw new CodedError("NR-CLI-NODE-UNKNOWN", `there is no log for ${JSON.stringify(node)} in ${runFolder}`, {
        hint: nearestOrAll(node, names),
      });
    }
    const shown = node === undefined ? names : [node];
    const width = Math.max(...shown.map((name) => name.length));
    const readers = shown.map((name) => new LogReader(runFolder, name));
    const print = async (isLast: boolean) => {
      let batch = "";
      for (const line of byTime(readers.map((reader) => reader.lines(isLast)))) {
        const prefix = node === undefined ? `${line.node.padEnd(width)} | ` : "";
        batch += `${prefix}${printableOutput(line.text)}\n`;
        if (batch.length < BATCH_CHARACTERS) continue;
        output.write(batch);
        batch = "";
        // Wait for the reader, because output to a pipe piles up in memory until it is read.
        await output.drained();
        if (output.closed.aborted) return;
      }
      output.write(batch);
      await output.drained();
    };
    if (args.has("follow")) await follow(runFolder, () => print(false), context);
    await print(true);
  },
};

/** Keeps reading until the run has no processes left, the reader of the output is gone, or the user interrupts. */
async function follow(runFolder: string, printNew: () => Promise<void>, context: CliContext): Promise<void> {
  const runId = runFolder.split("/").at(-1);
  const interrupts = listenForInterrupts(context);
  const stop = AbortSignal.any([interrupts.first, context.output.closed]);
  try {
    while (!stop.aborted && listRuns().some((run) => run.runId === runId)) {
      await printNew();
      await pause(systemClock, FOLLOW_MS, stop);
    }
  } finally {
    interrupts.release();
  }
}
