import { BUILT_IN_EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import type { NodeKind } from "../../lib/model/node/node-kind.ts";
import type { Plan } from "../../lib/model/plan.ts";
import type { Registry } from "../../lib/model/registry.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { conduct } from "../../lib/runner/conduct.ts";
import type { Conducted } from "../../lib/runner/record/judged.ts";
import { beginRun, type RunOptions } from "../../lib/runner/run.ts";
import { BUILT_IN_WORKLOADS } from "../../lib/scenario/builder/workloads.ts";

/** Results of a scenario's stages, and the events that were judged. */
export interface ConductedRun extends Conducted {
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
}

export interface ConductOptions
  extends Pick<RunOptions, "runId" | "clock" | "wallAtStart" | "deployer" | "startGuardian"> {
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** The kind of the nodes; the embedded node by default. */
  readonly nodeKind?: NodeKind;
  readonly seed: string;
  readonly profile?: "default" | "fast";
}

/** Runs a scenario through the runner's real stages up to the judgement, and then tears the network down. */
export async function conductRun(written: WrittenPlan, options: ConductOptions): Promise<ConductedRun> {
  const { deployer, folder, seed, profile, nodeKind = referenceKind } = options;
  const registry: Registry = {
    nodeKinds: new Map([[nodeKind.name, nodeKind]]),
    deployers: new Map([[deployer.name, deployer]]),
    workloads: BUILT_IN_WORKLOADS,
    expectations: BUILT_IN_EXPECTATIONS,
    tasks: () => new Map(),
  };
  const resolved = resolve(written, { seed, drawnSeed: "", deployer: deployer.name, profile }, registry);
  const run = beginRun({
    ...options,
    ...resolved,
    warnings: [],
    registry,
    nodeKind,
    build: "test",
    folder: {
      path: folder,
      writeJson: async () => undefined,
      events: { append: () => undefined, close: async () => undefined },
      freeReserve: () => undefined,
    },
    listeners: [],
    interrupt: new AbortController().signal,
    keep: "never",
    shell: () => {
      throw new Error("these runs need no shell");
    },
  });
  try {
    return {
      ...(await conduct({ ...run, reportSoFar: async () => undefined })),
      plan: resolved.plan,
      events: run.recorder.events,
    };
  } finally {
    await run.teardown.run(60_000);
  }
}
