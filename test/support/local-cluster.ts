import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createLocalDeployer } from "../../lib/deployers/local/local.ts";
import { systemClock, wallNow } from "../../lib/host/machine/system-clock.ts";
import { createUndiciTransport } from "../../lib/nodes/client/undici-transport.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { startRunClock } from "../../lib/run/start.ts";
import { builtKind, startBuiltGuardian } from "./built-program.ts";
import { type ConductedRun, type ConductOptions, conductRun } from "./conduct-run.ts";
import { isDisturbed } from "./undisturbed.ts";

let runs = 0;

const ATTEMPTS = 5;

type Options = Pick<ConductOptions, "seed" | "profile">;

/**
 * Runs a scenario from reserve to judgement, with embedded nodes as local processes. Repeats a run that the machine made
 * inconclusive.
 */
export async function runLocally(written: WrittenPlan, options: Options): Promise<ConductedRun> {
  for (let attempt = 1; ; attempt++) {
    const run = await runOnce(written, options);
    const isRepeated = attempt < ATTEMPTS && run.verdict === "inconclusive" && isDisturbed(run.events, run.why);
    if (!isRepeated) return run;
  }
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
