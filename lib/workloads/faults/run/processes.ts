import { errorText } from "../../../core/errors.ts";
import type { Look } from "../../../core/wait.ts";
import { isCutOff } from "../../../model/cut-off.ts";
import type { RunContext } from "../../../model/run-context.ts";

/** The timeout for a request to a node. */
export const CALL_TIMEOUT_MS = 2_000;
/** A node without peers gives up its initial download well within this time. */
const GIVE_UP_MS = 10_000;

/** Sends the same control call to all targets concurrently. */
export async function onAll(
  { cluster, signal }: RunContext,
  call: "start" | "stop" | "kill" | "pause" | "resume",
  targets: readonly string[],
): Promise<void> {
  await Promise.all(targets.map((target) => cluster.control[call](target, signal)));
}

/** Starts the targets that are stopped. */
export async function startAll(ctx: RunContext, targets: readonly string[]): Promise<void> {
  const stopped = targets.filter((target) => ctx.cluster.node(target).state === "stopped");
  if (ctx.plan.chain?.settings?.downloadGivesUp) await Promise.all(stopped.map((one) => failDownload(ctx, one)));
  await onAll(ctx, "start", stopped);
}

/** Starts a node that is cut off, and waits until it gives up its initial download. The node is stopped afterwards. */
async function failDownload(ctx: RunContext, target: string): Promise<void> {
  const { clock, cluster, signal } = ctx;
  const isAlone = () => isCutOff(cluster.node(target).planned, cluster.links?.() ?? []);
  if (!cluster.starts || !isAlone()) return;
  const earlier = cluster.starts.settingsOf(target);
  const forbidExit = cluster.starts.allowExit(target);
  cluster.starts.choose(target, { ...earlier, isImpatient: true });
  try {
    await cluster.control.start(target, signal);
    const until = clock.now() + GIVE_UP_MS;
    while (cluster.node(target).state === "running" && isAlone() && clock.now() < until) await clock.sleep(200, signal);
    // Kill the node if it is still waiting for peers. That is acceptable behaviour: the check `chain-rules` fails the
    // node only if it has gone online without the chain.
    await killRunning(ctx, [target]);
  } finally {
    cluster.starts.choose(target, earlier);
    forbidExit();
  }
}

/** Kills the targets that still run. One may exit by itself at the same moment. */
export async function killRunning({ cluster, signal }: RunContext, targets: readonly string[]): Promise<void> {
  const runs = (target: string) => cluster.node(target).state === "running";
  const kill = (target: string) =>
    cluster.control.kill(target, signal).catch((thrown: unknown) => {
      if (signal.aborted || runs(target)) throw thrown;
    });
  await Promise.all(targets.filter(runs).map(kill));
}

/** A timer may fire this much early, because clocks are read in whole ms. */
export const TIMER_MS = 2;

/** Builds a poll result that has the same description whether the check passed or not. */
export function doneIf(done: boolean, seen: string): Look<string> {
  return done ? { done, value: seen } : { done, seen };
}

/** Runs a check that queries a node. A failed request counts as "not yet", unless the signal has aborted. */
export async function orNotYet(signal: AbortSignal, check: () => Promise<Look<string>>): Promise<Look<string>> {
  try {
    return await check();
  } catch (thrown) {
    signal.throwIfAborted();
    return { done: false, seen: errorText(thrown) };
  }
}

/** Checks all items concurrently. The combined result is done only if every check is. */
export async function everyLook<T>(
  items: readonly T[],
  look: (item: T) => Promise<Look<string>>,
): Promise<Look<string>> {
  const looks = await Promise.all(items.map(look));
  const open = looks.flatMap((one) => (one.done ? [] : [one.seen]));
  if (open.length > 0) return { done: false, seen: open.join("; ") };
  return { done: true, value: looks.flatMap((one) => (one.done ? [one.value] : [])).join("; ") };
}

/** Checks that the node has a new process and that it responds. */
export async function lookForNewProcess(
  { cluster, health, signal }: RunContext,
  target: string,
  before: string | null,
): Promise<Look<string>> {
  const { alive, identity } = await cluster.observe(target);
  if (!alive) return { done: false, seen: "there is no process" };
  if (identity === before) return { done: false, seen: `the old process is still running: ${identity}` };
  const replaced = before === null ? `new process ${identity}` : `${identity} replaced ${before}`;
  const node = cluster.node(target);
  if (node.state === "stopped") return { done: false, seen: `${replaced}, but it has exited` };
  try {
    return { done: true, value: `${replaced}; ${await health.answer(node, signal)}` };
  } catch (thrown) {
    signal.throwIfAborted();
    return { done: false, seen: `${replaced}; ${errorText(thrown)}` };
  }
}

/** Returns the value of a metric from Prometheus text, or null if the metric is missing. */
export function gauge(metrics: string, name: string): number | null {
  const value = new RegExp(`^${name} (\\S+)$`, "m").exec(metrics)?.[1];
  return value === undefined ? null : Number(value);
}
