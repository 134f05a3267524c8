import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { Cluster } from "../../model/backend/cluster.ts";
import { quoteLog } from "../../model/evidence/log-quote.ts";
import type { PlannedService } from "../../model/plan.ts";
import { serviceNames, startsWithRun, untilReady } from "../../model/service.ts";
import type { Network, Run } from "../run.ts";
import { titleOf } from "./render.ts";

/**
 * Starts each service as soon as those that it waits for are ready.
 * @throws CodedError NR-SERVICE-START
 */
export async function startServices(run: Run, { cluster }: Network): Promise<void> {
  const services = run.plan.services?.filter((service) => startsWithRun(run.plan, service)) ?? [];
  if (services.length === 0) return;
  await run.stages.run("services", async (outer) => {
    const failed = new AbortController();
    const signal = AbortSignal.any([outer, failed.signal]);
    const starts = new Map<PlannedService, Promise<void>>();
    const start = (service: PlannedService): Promise<void> =>
      getOrMake(starts, service, async () => {
        await Promise.all(services.filter(({ name }) => service.after.includes(name)).map(start));
        await cluster.control.start(service.name, signal);
        await checkReady(run, cluster, service, signal);
      });
    // All starts must settle before the first failure is thrown: teardown might miss one that is in flight.
    await Promise.all(services.map((service) => start(service).catch((thrown: unknown) => failed.abort(thrown))));
    signal.throwIfAborted();
  });
}

async function checkReady(
  run: Run,
  cluster: Cluster,
  { name, readyWithinMs }: PlannedService,
  signal: AbortSignal,
): Promise<void> {
  const service = cluster.service(name);
  const lacking = await untilReady(service, readyWithinMs, run.clock, signal);
  if (lacking === null) return;
  const limit = service.isRunning ? ` within ${formatDuration(readyWithinMs)}` : "";
  const lines = quoteLog(cluster, name, "; its log ends with");
  throw new CodedError("NR-SERVICE-START", `${titleOf(run, name)} didn't become ready${limit}: ${lacking}${lines}`, {
    hint: `${service.isRunning ? "Check its option ready, or raise readyWithin. " : ""}Its log is logs/${name}.log in the run folder.`,
  });
}

/** Starts the services that a fault or a workload has left stopped. Those that exited by themselves stay down. */
export async function restartServices(
  { plan }: Run,
  { cluster, leftDown }: Network,
  signal: AbortSignal,
): Promise<void> {
  const stopped = serviceNames(plan).filter((name) => cluster.service(name).wasStopped && !leftDown.has(name));
  await Promise.all(stopped.map((name) => cluster.control.start(name, signal)));
}
