import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualClock } from "../../lib/deployers/simulation/virtual-clock.ts";
import { createSharedMemo, type SharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { type ConductedRun, conductRun } from "./conduct-run.ts";
import { type Tampering, virtualDeployer } from "./virtual-cluster.ts";

/** The time limit, in virtual time. A test that exceeds it is considered hung. */
const LIMIT_MS = 24 * 3_600_000;

/** Runs a scenario from reserve to judgement, with embedded nodes in virtual time. */
export async function runVirtually(
  written: WrittenPlan,
  options: { seed: string; profile?: "default" | "fast"; tampering?: Tampering; memo?: SharedMemo },
): Promise<ConductedRun> {
  const clock = new VirtualClock();
  const deployer = virtualDeployer(clock, options.memo ?? createSharedMemo(), options.tampering);
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-virtual-"));
  try {
    const run = conductRun(written, {
      ...options,
      runId: "virtual",
      folder,
      clock,
      wallAtStart: 0,
      deployer,
      startGuardian: () => Promise.reject(new Error("no process is started")),
    });
    return await clock.drive(run, LIMIT_MS);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
