import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createLocalDeployer } from "../../lib/deployers/local/local.ts";
import { systemClock, wallNow } from "../../lib/host/machine/system-clock.ts";
import { createUndiciTransport } from "../../lib/nodes/client/undici-transport.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { startRunClock } from "../../lib/runner/start.ts";
import { builtKind, startBuiltGuardian } from "./built-program.ts";
import { type ConductedRun, type ConductOptions, conductRun } from "./conduct-run.ts";
import { machineTrouble, repeatIfDisturbed } from "./undisturbed.ts";

let runs = 0;

type Options = Pick<ConductOptions, "seed" | "profile">;

/**
 * Runs a scenario from reserve to judgement, with embedded nodes as local processes. Repeats a run that the machine made
 * inconclusive.
 */
export function runLocally(written: WrittenPlan, options: Options): Promise<ConductedRun> {
  return repeatIfDisturbed(`the run with seed ${options.seed}`, async () => {
    const run = await runOnce(written, options);
    const trouble = run.verdict === "inconclusive" ? machineTrouble(run.events) : undefined;
    return { result: () => run, disturbance: trouble === undefined ? undefined : { trouble } };
  });
}

async function runOnce(written: WrittenPlan, options: Options): Promise<ConductedRun> {
  const runId = `workloads-${process.pid}-${runs++}`;
  const folder = await mkdtemp(join(tmpdir(), `nomos-run-${runId}-`));
  try {
    return await conductRun(written, {
      ...options,
      runId,
      folder,
      clock: startRunClock(systemClock),
      wallAtStart: wallNow(),
      deployer: createLocalDeployer({ openTransport: (node) => createUndiciTransport(node, systemClock) }),
      nodeKind: builtKind,
      startGuardian: () => startBuiltGuardian(runId, folder),
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
