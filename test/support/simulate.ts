import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createSimulationDeployer, type SimulationOptions } from "../../lib/deployers/simulation/simulation.ts";
import { BUILT_IN_EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { systemClock, wallNow } from "../../lib/host/machine/system-clock.ts";
import { readSnapshot } from "../../lib/host/snapshots/read-snapshot.ts";
import type { Deployer } from "../../lib/model/backend/deployer.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import type { Expectation } from "../../lib/model/expectation.ts";
import type { NodeKind } from "../../lib/model/node/node-kind.ts";
import type { Plan } from "../../lib/model/plan.ts";
import type { Registry } from "../../lib/model/registry.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { executeRun } from "../../lib/runner/execute.ts";
import type { RunReport } from "../../lib/runner/record/run-report.ts";
import type { SoughtFailure } from "../../lib/runner/run.ts";
import { BUILT_IN_WORKLOADS } from "../../lib/scenario/builder/workloads.ts";

/** Result of a simulated run. */
export interface SimulatedRun {
  readonly plan: Plan;
  readonly report: RunReport;
  readonly events: readonly RunEvent[];
  /** `events.ndjson`, byte for byte. */
  readonly stream: string;
}

interface Options extends SimulationOptions {
  readonly seed: string;
  readonly profile?: "default" | "fast";
  /** The snapshot to start from, as with `--snapshot`. */
  readonly snapshot?: string;
  /** Folder for logs; by default a temporary one, which is removed. */
  readonly folder?: string;
  /** A modified version of the embedded node kind. */
  readonly nodeKind?: NodeKind;
  readonly endsAt?: SoughtFailure;
  readonly judgesCutOff?: boolean;
  readonly observer?: Omit<Expectation, "judge">;
  readonly interrupt?: AbortSignal;
  readonly listener?: (event: RunEvent) => void;
}

/** Returns the built-in node kinds, workloads and expectations with these backends. */
export function registryOf(deployers: readonly Deployer[]): Registry {
  return {
    nodeKinds: new Map([[referenceKind.name, referenceKind]]),
    deployers: new Map(deployers.map((deployer) => [deployer.name, deployer])),
    workloads: BUILT_IN_WORKLOADS,
    expectations: BUILT_IN_EXPECTATIONS,
    tasks: () => new Map(),
    readSnapshot,
  };
}

/** Runs a whole scenario on the simulated backend, without the command line. */
export async function simulate(written: WrittenPlan, options: Options): Promise<SimulatedRun> {
  const { seed, profile, interrupt, listener } = options;
  const deployer = createSimulationDeployer(options);
  const registry = registryOf([deployer]);
  const resolved = resolve(
    written,
    { seed, drawnSeed: "", deployer: "sim", profile, snapshot: options.snapshot },
    registry,
  );
  const folder = options.folder ?? mkdtempSync(join(tmpdir(), "nomos-run-sim-"));
  const lines: string[] = [];
  const events: RunEvent[] = [];
  try {
    const report = await executeRun({
      runId: "sim-test",
      ...resolved,
      warnings: [],
      registry,
      nodeKind: options.nodeKind ?? referenceKind,
      deployer,
      build: "test",
      folder: {
        freeReserve: () => undefined,
        path: folder,
        writeJson: async () => undefined,
        events: { append: (line) => void lines.push(line), close: async () => undefined },
      },
      clock: systemClock,
      wallAtStart: wallNow(),
      startGuardian: () => Promise.reject(new Error("a simulated run started a guardian")),
      listeners: [(event) => void events.push(event), ...(listener ? [listener] : [])],
      interrupt: interrupt ?? new AbortController().signal,
      shell: () => {
        throw new Error("a simulated run opened a shell");
      },
      keep: "never",
      endsAt: options.endsAt,
      judgesCutOff: options.judgesCutOff,
      observer: options.observer,
    });
    return { plan: resolved.plan, report, events, stream: lines.join("") };
  } finally {
    if (options.folder === undefined) rmSync(folder, { recursive: true, force: true });
  }
}
