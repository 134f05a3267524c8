import { parseArgs } from "node:util";
import type { Clock } from "../../../core/clock.ts";
import { errorText } from "../../../core/errors.ts";
import { waitFor } from "../../../core/wait.ts";
import { systemClock } from "../../machine/system-clock.ts";
import { addressFromOptions, ENGINE_OPTIONS, type EngineAddress, engineArguments } from "../engine/address.ts";
import { connectEngine, type Engine } from "../engine/engine.ts";
import { statusOf } from "../engine/errors.ts";
import { type EngineThing, type ListedThing, shortId, thingsOf } from "./things.ts";

const POLL_MS = 100;
/** How long a sweep keeps trying after the grace period. */
const TIMEOUT_MS = 20_000;

interface EngineSweep {
  readonly removed: readonly ListedThing[];
  readonly left: readonly ListedThing[];
}

/**
 * How long a request that was in flight when the runner died may take to complete. Creating a network takes a quarter
 * of a second, and several times that on a busy machine.
 */
export const LANDING_MS = 2_000;

/**
 * Removes a run's objects from an engine until two checks in a row find nothing: the second finds anything that was
 * being created during the first. Reports what can't be removed instead of throwing.
 * @param options.graceMs time from SIGTERM to SIGKILL; 0 kills immediately
 * @param options.inFlight work that may still create something; checks count only after it has settled
 * @throws CodedError NR-DOCKER-* if the engine can't be reached
 */
export async function sweepEngine(
  engine: Engine,
  options: {
    readonly runId: string;
    readonly clock: Clock;
    readonly graceMs: number;
    readonly inFlight?: Promise<unknown>;
  },
): Promise<EngineSweep> {
  const { runId, clock, graceMs } = options;
  let isPending = options.inFlight !== undefined;
  const settled = () => {
    isPending = false;
  };
  options.inFlight?.then(settled, settled);
  const deadline = clock.now() + graceMs + TIMEOUT_MS;
  const seen = new Map<string, ListedThing>();
  let left: readonly ListedThing[] = [];
  for (let emptyPolls = 0; emptyPolls < 2; ) {
    const wasPending = isPending;
    left = await thingsOf(engine, runId);
    for (const thing of left) seen.set(thing.id, thing);
    emptyPolls = left.length === 0 && !wasPending ? emptyPolls + 1 : 0;
    if (emptyPolls === 0 && clock.now() >= deadline) break;
    const containers = left.filter(({ kind }) => kind === "container");
    await Promise.all(containers.map((thing) => removeContainer(engine, thing.id, graceMs)));
    const others = left.filter(({ kind }) => kind !== "container");
    await Promise.all(others.map((thing) => removeOther(engine, thing)));
    if (emptyPolls < 2) await clock.sleep(POLL_MS);
  }
  const remaining = new Set(left.map(({ id }) => id));
  return { removed: [...seen.values()].filter(({ id }) => !remaining.has(id)), left };
}

async function removeContainer(engine: Engine, id: string, graceMs: number): Promise<void> {
  const container = engine.docker.getContainer(id);
  // The engine can't stop or kill a paused container.
  await ignoreRefusal(container.inspect().then(({ State }) => State.Paused && container.unpause()));
  if (graceMs > 0) await ignoreRefusal(container.stop({ t: Math.ceil(graceMs / 1_000) }));
  await ignoreRefusal(container.remove({ force: true, v: true }));
}

async function removeOther({ docker }: Engine, { kind, id }: EngineThing): Promise<void> {
  await ignoreRefusal(kind === "network" ? docker.getNetwork(id).remove() : docker.getVolume(id).remove());
}

/** Ignores error responses, since the next poll shows what is left. Still throws if the engine is unreachable. */
async function ignoreRefusal(work: Promise<unknown>): Promise<void> {
  await work.catch((thrown: unknown) => {
    if (statusOf(thrown) === undefined) throw thrown;
  });
}

/** Delay between retries while the engine is unreachable. */
const RETRY_MS = 250;

/** Retries a sweep until the timeout, because the engine may be restarting. */
export async function sweepWhenBack(
  run: { readonly url: string; readonly runId: string; readonly clock: Clock; readonly timeoutMs: number },
  sweep: () => Promise<EngineSweep>,
): Promise<EngineSweep> {
  const look = () =>
    sweep().then(
      (value) => ({ done: true, value }) as const,
      (thrown: unknown) => ({ done: false, seen: errorText(thrown) }) as const,
    );
  const what = `the Docker Engine at ${run.url} to remove run ${run.runId}`;
  return await waitFor({ ...run, what, intervalMs: RETRY_MS, look });
}

/** Environment variables that a connection to an engine may need, for ssh and its agent. */
const VARIABLES = ["PATH", "HOME", "USER", "SSH_AUTH_SOCK", "TMPDIR"];
/** How long the guardian's sweep waits for an engine that is restarting. */
const BACK_MS = 60_000;

/** Returns the arguments for the helper process that the guardian starts to remove a run if its runner dies. */
export function sweepArguments(runId: string, address: EngineAddress): readonly string[] {
  return ["sweep-engine", "--run", runId, ...engineArguments(address)];
}

/** Returns the environment that a command with {@link sweepArguments} needs. */
export function sweepEnvironment(env: Readonly<Record<string, string | undefined>>): Readonly<Record<string, string>> {
  return Object.fromEntries(VARIABLES.flatMap((name) => (env[name] === undefined ? [] : [[name, env[name]]])));
}

/** Removes a run from an engine and reports what was removed. @returns the exit code: 0 if nothing is left */
export async function runSweep(args: readonly string[], say: (line: string) => void): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...ENGINE_OPTIONS, run: { type: "string" } } });
  const { run: runId = "", engine: url = "" } = values;
  const { removed, left } = await sweepWhenBack({ url, runId, clock: systemClock, timeoutMs: BACK_MS }, async () => {
    const engine = await connectEngine(addressFromOptions(values), systemClock);
    const inFlight = systemClock.sleep(LANDING_MS);
    return await sweepEngine(engine, { runId, clock: systemClock, graceMs: 0, inFlight });
  });
  say(`removed ${removed.length} containers, networks and volumes of run ${runId} from ${url}`);
  for (const { kind, id, name } of left) say(`could not remove ${kind} ${shortId(id)} (${name})`);
  return left.length === 0 ? 0 : 1;
}
