import { basename, dirname } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { runAliveError } from "../../core/refusals.ts";
import { leftOf, removalText } from "../../deployers/present-runs.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { endHolder, folderOfRun, listRuns, type RunOnMachine } from "../../host/processes/runs.ts";
import { nearest } from "../../plan/nearest.ts";
import { takeDown } from "../../runner/teardown/take-down.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { EXIT } from "../exit-codes.ts";
import { notes, warnOfUnreachable } from "../notes.ts";
import { findNetworkFolder, OUT_OPTION, outFolder } from "../recorded/run-places.ts";

/** Minimum length of an id prefix: the date that ids start with. */
const SHORTEST_ID = 8;

/** Takes down a network that `up` or `--keep` left up. */
export const downCommand: CommandDetail = {
  options: [OUT_OPTION],
  examples: [
    ["down latest", "take down the newest network"],
    ["down 20261123-143501-k3xq", "take down a run's network, from any folder"],
  ],
  async run(args, context) {
    const { runId, folder, run } = await find(args.positionals[0] ?? "", outFolder(args, context), context);
    if (run?.state === "running") {
      throw runAliveError(
        `run ${runId} has not ended: its runner is pid ${run.runner?.pid}`,
        "Press Ctrl-C in its terminal, or send it SIGTERM.",
      );
    }
    if (run && !run.guardian) notes.warn(`the guardian of ${runId} is gone; removing its nodes anyway`);
    const wasHeld = await endHolder(runId, systemClock);
    const takenDown = await takeDown(runId, folder, context.env);
    warnOfUnreachable(takenDown);
    const { removal, report, unreachable } = takenDown;
    const left = leftOf(removal);
    for (const { what, remove } of left) notes.warn(`${what} is still there; remove it with: ${remove}`);
    const made = report
      ? `; ${report.inventory.removed} of ${report.inventory.created} resources that it created are gone`
      : "";
    // There may be nothing left to remove, because nodes on the fast clock end together with their runner.
    const what = removalText(removal) ?? (wasHeld ? "its runner removed it" : null);
    context.output.write(`${runId}: ${what ?? "nothing was up"}${made}\n`);
    // If nothing was up, list the other networks that are still up. The user may mean the network that this run was
    // attached to.
    const beside = what === null && folder !== null ? keptBeside(folder) : [];
    for (const other of beside)
      context.output.write(`${other} is still up; take it down with: nomos-run down ${other}\n`);
    const wasSearched = !unreachable || what !== null;
    const isComplete =
      wasSearched && left.length === 0 && (!report || report.inventory.created === report.inventory.removed);
    return isComplete ? EXIT.passed : EXIT.error;
  },
};

interface Found {
  readonly runId: string;
  readonly folder: string | null;
  /** The run's processes on this machine, if it has any. */
  readonly run: RunOnMachine | undefined;
}

/** Finds a run by its processes on this machine, wherever its folder is, or by its folder. */
async function find(written: string, out: string, context: CliContext): Promise<Found> {
  const runs = listRuns();
  const onMachine = runs.filter(({ runId }) => written.length >= SHORTEST_ID && runId.startsWith(written));
  const run = onMachine.length === 1 ? onMachine[0] : undefined;
  const guardianFolder = run && folderOfRun(run);
  if (run && guardianFolder !== undefined) return { runId: run.runId, folder: guardianFolder, run };
  try {
    const folder = await findNetworkFolder(out, run?.runId ?? written, context.folder);
    const runId = basename(folder);
    return { runId, folder, run: runs.find((each) => each.runId === runId) };
  } catch (thrown) {
    if (!(thrown instanceof CodedError) || runs.length === 0) throw thrown;
    // Go on without the run's folder, because its processes can still be removed.
    if (run) return { runId: run.runId, folder: null, run };
    const ids = runs.map(({ runId }) => runId);
    throw new CodedError(thrown.code, thrown.message, {
      hint: `${thrown.hint} The most similar run on this machine is ${nearest(written, ids)}.`,
    });
  }
}

/** Returns the ids of networks that are still up and whose run folders share a parent with this one. */
function keptBeside(folder: string): string[] {
  const kept = listRuns().filter((run) => run.state === "kept" && dirname(folderOfRun(run) ?? "") === dirname(folder));
  return kept.map(({ runId }) => runId);
}
