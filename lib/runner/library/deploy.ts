import { digestOf } from "../../core/canonical-json.ts";
import { ERROR_CODES, type ErrorCode } from "../../core/error-codes.ts";
import { CodedError } from "../../core/errors.ts";
import type { Registry } from "../../model/registry.ts";
import { isSteps } from "../../model/steps.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { boot } from "../conduct.ts";
import type { Conducted } from "../record/judged.ts";
import type { RunReport } from "../record/run-report.ts";
import type { Network, Run } from "../run.ts";
import { judge } from "../stages/judge.ts";
import { settle } from "../stages/settle.ts";
import { type Parts, type StartedRun, type StartOptions, startRun } from "../start.ts";
import { openWindow } from "../window.ts";
import { type DeployedCluster, deployedCluster } from "./deployed-cluster.ts";
import { type LibraryOptions, readOptions } from "./options.ts";
import { withFolder } from "./verdict-guard.ts";

/** Timeout for a network that the caller drives: the longest that a timer can wait, 2^31 - 1 ms (24 days). */
const DRIVE_MS = 2 ** 31 - 1;

/**
 * Deploys a plan's network for a program that drives it. Doesn't start the plan's workloads, and doesn't judge the
 * expectations that come with them.
 * @throws CodedError NR-LIB-PLAN, NR-LIB-OPTION, RefusedPlan before anything is created; later, the error that made the
 *   boot fail
 */
export async function deployPlan(
  parts: Parts,
  written: WrittenPlan,
  options: LibraryOptions,
  warn: (text: string) => void,
): Promise<DeployedCluster> {
  const { release, ...start } = readOptions(parts, written, options);
  const opened = Promise.withResolvers<DeployedCluster>();
  const closing = new AbortController();
  const resolved = undriven(start.resolved, parts.registry);
  const close = () => {
    closing.abort(closedError());
    return report;
  };
  const act = (run: Run) =>
    handOver(run, closing.signal, (network) =>
      opened.resolve(deployedCluster(run, network, { close, closed: closing.signal, warn })),
    );
  const { folder, report }: StartedRun = await checkAndStart({ ...start, resolved, act, page: true }, release);
  return await Promise.race([
    opened.promise,
    report.then((ended) => Promise.reject(withFolder(bootError(ended), folder))),
  ]);
}

function closedError(): CodedError {
  return new CodedError("NR-LIB-CLOSED", "the network was closed while steps were running", {
    hint: "Put await before cluster.steps(...).",
  });
}

/** Starts a run, unless Prometheus refuses its queries. Calls `release` when the run has ended or was refused. */
async function checkAndStart(options: StartOptions, release: () => void): Promise<StartedRun> {
  try {
    if (options.resolved.plan.observability?.metricsQueryUrl) {
      const { checkQueries } = await import("../telemetry/check-queries.ts");
      // Drop the warnings, because the library prints nothing. If Prometheus stays unreachable, the run records a
      // warning.
      await checkQueries([options.resolved], options.parts.place().env);
    }
    const started = await startRun(options);
    void started.report.then(release);
    return started;
  } catch (thrown) {
    release();
    throw thrown;
  }
}

/**
 * Boots a network, hands it to the program that drives it, then judges the run since its baseline by the plan's
 * expectations. It neither heals faults nor waits for finality, so that it judges only what the program did.
 * @param over aborts when the program is done
 * @param onOpen called once all nodes share a first block
 */
async function handOver(run: Run, over: AbortSignal, onOpen: (network: Network) => void): Promise<Conducted> {
  const network = await boot(run);
  const window = openWindow(run, network, DRIVE_MS);
  const drive = () => {
    onOpen(network);
    return new Promise<void>((resolve) => over.addEventListener("abort", () => resolve(), { once: true }));
  };
  await run.stages.run("drive", drive, { deadlineMs: DRIVE_MS });
  await settle(run, network, window, 0);
  return await judge(run, network, window);
}

/** Returns the plan without its workloads and the expectations that come with them. */
function undriven(resolved: ResolvedPlan, registry: Registry): ResolvedPlan {
  const { plan, customs } = resolved;
  const brought = new Set(
    [
      ...plan.workloads.flatMap((component) => registry.workloads.get(component.kind)?.expectations(component) ?? []),
      ...[...customs.workloads.values()].flatMap((workload) => workload.expectations?.() ?? []),
    ].map(({ name }) => name),
  );
  const expectations = plan.expectations.filter(({ kind, name }) => !brought.has(name) && !isSteps({ kind }));
  const left = { ...plan, workloads: [], expectations };
  return { ...resolved, plan: left, digest: digestOf(left) };
}

/** Returns the error that ended a run before its network was up. */
function bootError({ errors, why, verdict }: RunReport): CodedError {
  const [first] = errors;
  if (!first) return new CodedError(verdict === "interrupted" ? "NR-CORE-INTERRUPTED" : "NR-CORE-INTERNAL", why);
  const code = Object.hasOwn(ERROR_CODES, first.code) ? (first.code as ErrorCode) : "NR-CORE-INTERNAL";
  return new CodedError(code, first.message, first.hint === null ? {} : { hint: first.hint });
}

/** The content of a run's `run.json`, and the absolute path of its folder. */
export type FinishedRun = RunReport & { readonly folder: string };

/**
 * Runs a plan from boot to teardown.
 * @throws CodedError NR-LIB-PLAN, NR-LIB-OPTION, RefusedPlan, NR-HOST-* before anything starts; later errors become the
 *   report's verdict
 */
export async function runPlan(parts: Parts, written: WrittenPlan, options: LibraryOptions): Promise<FinishedRun> {
  const { release, ...start } = readOptions(parts, written, options);
  const { folder, report } = await checkAndStart(start, release);
  // Make `folder` non-enumerable, so that the report stays deep-equal to run.json.
  return Object.defineProperty({ ...(await report), folder }, "folder", { enumerable: false });
}
