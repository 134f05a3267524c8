import { optionError, runAliveError, unknownRunError } from "../../core/refusals.ts";
import { leftOf, type PresentRun, presentRuns, removalText, removeRun } from "../../deployers/present-runs.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { nearest } from "../../plan/nearest.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { notes, warnOfUnreachable } from "../notes.ts";

/** Removes processes and containers that runs left behind. Run folders are kept. */
export const cleanCommand: CommandDetail = {
  options: [
    { flags: "--all", summary: "Also remove networks that were left up on purpose" },
    { flags: "--force", summary: "Remove the named run even if it is still running" },
  ],
  examples: [
    ["clean", "remove everything that finished runs left behind"],
    ["clean 20261123-143501-k3xq", "remove one run, even if it was left up on purpose"],
    ["clean --all", "also remove networks that were left up on purpose"],
  ],
  async run(args, { output, env }) {
    const present = await presentRuns(env, systemClock);
    warnOfUnreachable(present);
    const chosen = choose(present.runs, args);
    if (chosen.length === 0) return output.write("nothing to remove\n");
    let left = 0;
    for (const { runId, inCluster } of chosen) {
      const removal = await removeRun(runId, present.engine, systemClock, { inCluster });
      output.write(`${runId}: ${removalText(removal) ?? "already gone"}\n`);
      for (const { what, remove } of leftOf(removal)) notes.warn(`${what} is still there; remove it with: ${remove}`);
      left += leftOf(removal).length;
    }
    return left === 0 ? EXIT.passed : EXIT.error;
  },
};

function choose(runs: readonly PresentRun[], args: Arguments): readonly PresentRun[] {
  const [written] = args.positionals;
  const all = args.has("all");
  const force = args.has("force");
  if (written === undefined) {
    if (force) throw optionError("--force needs the name of a run", "--force removes one run at a time.");
    return runs.filter(({ state }) => state === "leftover" || (all && state === "kept"));
  }
  if (all) throw optionError("--all can't be used with a run's name", "Omit one of them.");
  const run = runs.find(({ runId }) => runId === written);
  if (!run) {
    const ids = runs.map(({ runId }) => runId);
    const hint =
      ids.length === 0 ? "There are no runs to remove." : `The most similar run is ${nearest(written, ids)}.`;
    throw unknownRunError(`no process, container or pod belongs to run ${written}`, hint);
  }
  if (run.state === "elsewhere" && !force) {
    throw runAliveError(
      `run ${written} was started on ${run.from}, which may still be running it`,
      "Check with nomos-run ps on that machine first. --force removes it anyway.",
    );
  }
  if (run.state === "in-cluster" && !force) {
    throw runAliveError(
      `the Job of run ${written} still has its folder`,
      `Fetch it with nomos-run follow ${written}. --force removes it anyway.`,
    );
  }
  if (run.state === "running" && !force) {
    throw runAliveError(
      `run ${written} has not ended: its runner is pid ${run.runner?.pid}`,
      "Press Ctrl-C in its terminal, or send it SIGTERM. --force kills it.",
    );
  }
  return [run];
}
