/** Puts a run on a fast clock. */

import { basename, isAbsolute } from "node:path";
import { FastClock } from "../host/fast-clock/fast-clock.ts";
import { checkProgram } from "../host/fast-clock/followers.ts";
import { attempt } from "../host/files/attempt.ts";
import { withoutProfile } from "../host/line-counts/counting-program.ts";
import { systemClock, wallNow } from "../host/machine/system-clock.ts";
import { askTool } from "../host/programs/ask-tool.ts";
import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { serviceNames } from "../model/service.ts";
import { ANSWER_MS } from "../nodes/real/ask-program.ts";
import { noFastClock } from "../plan/clock.ts";
import type { EarlyProgram } from "./node-program.ts";
import type { RunReport } from "./record/run-report.ts";
import type { RunOptions } from "./run.ts";

/** The programs that are known to work with the fast clock. This is cached, because a search starts them many times. */
const checked = new Set<string>();

/**
 * Checks that this machine can keep a fast clock, and that the nodes' programs can follow it. The run itself checks
 * what a script starts.
 * @throws CodedError NR-CLOCK-UNSUPPORTED
 */
export async function checkFastClock({ prepared, program }: EarlyProgram): Promise<void> {
  // Ignore a program that can't be prepared, because the run itself reports that error.
  const { programs = [] } = (await prepared?.catch(() => undefined)) ?? {};
  const named = programs.flatMap(({ executable }) => (executable === "self" ? [] : executable.path));
  const paths = [...new Set([program?.program ?? "", ...named])].filter((path) => isAbsolute(path));
  if (checked.has(paths.join())) return;
  await using clock = await FastClock.start(wallNow());
  for (const path of paths) {
    await checkProgram(path);
    // Start the program once. A program with another C library or a sanitizer can't load the clock library.
    const env = clock.variablesFor(withoutProfile(path));
    const answer = await askTool(path, ["--version"], { env, clock: systemClock, timeoutMs: ANSWER_MS });
    if (answer?.code !== 0) throw noFastClock(`${basename(path)} doesn't start with the clock's library`);
  }
  checked.add(paths.join());
}

/**
 * Returns the clock's initial time of day, which is never before the snapshot's last slot. A snapshot made on a fast
 * clock can be dated in the future, and nodes reject blocks from the future.
 */
function startTime({ snapshot, consensus }: Plan, registry: Registry): number {
  const chain = snapshot && attempt(() => registry.readSnapshot?.(snapshot.path))?.manifest.chain;
  return Math.max(wallNow(), chain?.startMs ? chain.startMs + (chain.slot + 1) * consensus.slotMs : 0);
}

export async function inFastTime(
  options: RunOptions,
  execute: (options: RunOptions) => Promise<RunReport>,
): Promise<RunReport> {
  const { interrupt, listeners, watchMachine, signAhead } = options;
  let started: FastClock;
  try {
    started = await FastClock.start(startTime(options.plan, options.registry));
  } catch (thrown) {
    return await execute({ ...options, interrupt: AbortSignal.abort(thrown) });
  }
  await using clock = started;
  const { realWaits } = clock;
  return await realWaits.watch(() =>
    execute({
      ...options,
      clock,
      wallAtStart: clock.wallAtStart,
      realTime: {
        clock: options.clock,
        wallAtStart: options.wallAtStart,
        fastTime: clock,
        resume: () => clock.keepRealPace(),
        ignore: (work) => realWaits.ignore(work),
      },
      interrupt: AbortSignal.any([interrupt, clock.failed]),
      startGuardian: async () => clock.guarded(await options.startGuardian(), serviceNames(options.plan)),
      // The timers of reporters and of the machine monitor must not hold back the fast clock.
      listeners: [(event) => realWaits.ignore(() => listeners.forEach((listener) => listener(event)))],
      ...(watchMachine && { watchMachine: (given) => realWaits.ignore(() => watchMachine(given)) }),
      // The signing thread needn't be tracked here: it has no timers, and the fast clock notices when it is using the
      // CPU.
      ...(signAhead && { signAhead: (rows) => realWaits.ignore(() => signAhead(rows)) }),
    }),
  );
}
