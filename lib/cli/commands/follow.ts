import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { unknownRunError } from "../../core/refusals.ts";
import { KubeApi } from "../../deployers/kubernetes/client/api.ts";
import { clusterRuns } from "../../deployers/kubernetes/client/cluster-runs.ts";
import { connectToPlace, placeRecord, readPlace, writePlace } from "../../deployers/kubernetes/client/run-place.ts";
import { RunningJob } from "../../deployers/kubernetes/jobs/running-job.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { createRunFolder } from "../../host/run-folder/run-folder.ts";
import { readRunId } from "../../host/run-folder/run-id.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Reporter } from "../../report/reporter.ts";
import { countsAs, markedEnd } from "../../scenario/suite/outcome.ts";
import { readPlannedRun } from "../../suites/recorded/recorded-run.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, without } from "../command.ts";
import type { CliContext } from "../context.ts";
import { verdictExit } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notes } from "../notes.ts";
import { findRunFolder, outFolder } from "../recorded/run-places.ts";
import { followJob } from "../running/follow-job.ts";
import { openReporting } from "../running/reporting.ts";
import { RUN_OPTIONS, readReporters } from "../running/run-flags.ts";

/** Takes over an `--in-cluster` run or search whose client has gone. */
export const followCommand: CommandDetail = {
  options: without(RUN_OPTIONS, "keep", "keep-on-failure", "no-report", "ui", "metrics-port"),
  examples: [
    ["follow latest", "wait for the newest run's verdict, and fetch its folder"],
    ["follow 20261123-143501-k3xq", "the same on any machine; nomos-run ps lists the ids"],
  ],
  async run(args, context) {
    const reporters = readReporters(args.values("reporter"), context);
    const { job, folder } = await findJob(args.positionals[0] ?? "", args, context);
    const { runId } = job.place;
    if (await job.hasWorkers()) {
      const { followSearch } = await import("../search/cluster/client.ts");
      return await followSearch(job, folder, args.values("reporter").includes("json"), context);
    }
    const reporting = openReporting(reporters, context);
    const interrupts = listenForInterrupts(context);
    let reporter: Reporter | undefined;
    const onEvent = async (event: RunEvent) => {
      if (!reporter) {
        await job.fetchFile("plan.lock.json", folder, interrupts.first);
        const { plan } = readPlannedRun(folder).lock;
        // Suggest `replay` for repeating the run, because the Job's own command line names a file inside its pod.
        const command = `nomos-run replay ${runId}`;
        reporter = reporting.open({ runId, folder, plan, command, cwd: context.folder, verbose: args.has("verbose") });
      }
      reporter.event(event);
    };
    try {
      const report = await followJob(job, { folder, context, interrupts, interruptsOn: [], onEvent });
      reporter?.end({ ...report, name: report.title ?? report.name });
      reporting.progress([]);
      return verdictExit(countsAs({ ...report, marked: markedEnd(report) }), interrupts.signal);
    } catch (thrown) {
      reporter?.abandon();
      if (interrupts.signal === null) throw thrown;
      notes.info(`the run stays in the cluster; to remove it: nomos-run clean ${runId} --force`);
      return verdictExit("interrupted", interrupts.signal);
    } finally {
      interrupts.release();
      reporting.close();
    }
  },
};

async function findJob(
  written: string,
  args: Arguments,
  context: CliContext,
): Promise<{ job: RunningJob; folder: string }> {
  const folder = await folderOf(written, args, context);
  const runId = basename(folder);
  const place = readPlace(folder);
  const show = `Show it with: nomos-run report ${runId}`;
  if (!place?.startsJob) throw unknownRunError(`run ${runId} wasn't started with --in-cluster`, show);
  const job = await RunningJob.find(await connectToPlace(place, context.env, systemClock), place);
  if (job) return { job, folder };
  if (existsSync(join(folder, "run.json"))) throw unknownRunError(`run ${runId} has been fetched already`, show);
  const hint = "Somebody has fetched or removed it, or the time of kubernetes.runner.keepMs has passed.";
  throw unknownRunError(`the cluster no longer has run ${runId}`, hint);
}

/** Returns the run's folder. Creates one for a run that another machine has started. */
async function folderOf(written: string, args: Arguments, context: CliContext): Promise<string> {
  try {
    return await findRunFolder(written, args, context);
  } catch (thrown) {
    if (systemCode(thrown) !== "NR-CLI-RUN-UNKNOWN" || !readRunId(written)) throw thrown;
  }
  const { env } = context;
  const run = (await clusterRuns(env, systemClock)).find(({ place }) => place.startsJob && place.runId === written);
  if (!run) throw unknownRunError(`the cluster has no Job of run ${written}`, "nomos-run ps lists its runs.");
  const { path } = await createRunFolder({ root: outFolder(args, context), nextId: () => written });
  await writePlace(path, placeRecord(run.place, await KubeApi.connect(env, systemClock), env));
  return path;
}
