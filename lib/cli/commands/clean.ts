import { CodedError } from "../../core/errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { leftOf, type PresentRun, presentRuns, removalText, removeRun } from "../../host/processes/present-runs.ts";
import { nearest } from "../../plan/nearest.ts";
import type { CommandDetail } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { notes } from "../notes.ts";

/** Removes processes and containers that runs left behind. Run folders stay. */
export const cleanCommand: CommandDetail = {
  options: [
    { flags: "--all", summary: "Also remove networks that were left up on purpose" },
    { flags: "--force", summary: "Remove the named run even if it is still running" },
  ],
  examples: [
    ["clean", "remove everything that ended runs left behind"],
    ["clean 20261123-143501-k3xq", "remove one run, even if it was left up on purpose"],
    ["clean --all", "also remove networks that were left up on purpose"],
  ],
  async run(args, { output, env }) {
    const { runs, engine, unreachable, noCluster } = await presentRuns(env, systemClock);
    if (unreachable) notes.warn(`containers are not looked for: ${unreachable.message}`);
    if (noCluster) notes.warn(`pods are not looked for: ${noCluster.message}`);
    const chosen = choose(runs, args.positionals[0], { all: args.has("all"), force: args.has("force") });
    if (chosen.length === 0) {
      output.write("nothing to remove\n");
      return EXIT.passed;
    }
    let left = 0;
    for (const { runId, inCluster } of chosen) {
      const removal = await removeRun(runId, engine, systemClock, { inCluster });
      output.write(`${runId}: ${removalText(removal) ?? "nothing was left of it"}\n`);
      for (const { what, remove } of leftOf(removal)) notes.warn(`${what} is still there; remove it with: ${remove}`);
      left += leftOf(removal).length;
    }
    return left === 0 ? EXIT.passed : EXIT.error;
  },
};

function choose(
  runs: readonly PresentRun[],
  written: string | undefined,
  { all, force }: { all: boolean; force: boolean },
): readonly PresentRun[] {
  if (written === undefined) {
    if (force) {
      throw new CodedError("NR-CLI-OPTION", "--force needs the name of a run", {
        hint: "--force removes one run at a time.",
      });
    }
    return runs.filter(({ state }) => state === "leftover" || (all && state === "kept"));
  }
  if (all)
    throw new CodedError("NR-CLI-OPTION", "--all can't be used with a run's name", { hint: "Omit one of them." });
  const run = runs.find(({ runId }) => runId === written);
  if (!run) {
    const ids = runs.map(({ runId }) => runId);
    const hint =
      ids.length === 0 ? "There are no runs to remove." : `The nearest run to remove is ${nearest(written, ids)}.`;
    throw new CodedError("NR-CLI-RUN-UNKNOWN", `no process, container or pod belongs to run ${written}`, { hint });
  }
  if (run.state === "elsewhere" && !force) {
    throw new CodedError(
      "NR-CLI-RUN-ALIVE",
      `run ${written} was started on ${run.from}, which may still be running it`,
      {
        hint: "Check with nomos-run ps on that machine first. --force removes it anyway.",
      },
    );
  }
  if (run.state === "running" && !force) {
    throw new CodedError("NR-CLI-RUN-ALIVE", `run ${written} has not ended: its runner is pid ${run.runner?.pid}`, {
      hint: "Press Ctrl-C there, or send it SIGTERM. --force kills it.",
    });
  }
  return [run];
}
