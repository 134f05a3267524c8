import type { FoundProgram } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import type { Forecast } from "../../model/workload.ts";
import type { CapabilityRow } from "../checks/capabilities.ts";
import { knownWorkloads } from "../components.ts";
import { shortestRunMs } from "../forecast.ts";
import type { Problem } from "../problem.ts";
import type { ResolvedPlan } from "../resolve.ts";
import { runnerBytes } from "../runner-memory.ts";

/** The document that `plan --json` prints. */
export interface PlanDocument {
  /** The plan. Paths for `--set` start here. */
  readonly plan: Plan;
  readonly digest: string;
  /** The nodes' program, if its file was named. */
  readonly nodeProgram?: FoundProgram;
  readonly forecast: Forecast;
  /** The shortest duration of the scenario, in ms, that is long enough to check liveness. */
  readonly shortestRunMs: number;
  /** Predicted peak of the runner's heap, in bytes. */
  readonly runnerMemoryBytes: number;
  /** The scenario's durations before the profile scaled them, in ms, by path in the plan. */
  readonly writtenMs: Readonly<Record<string, number>>;
  readonly capabilities: readonly CapabilityRow[];
  /** The run's planned faults in order of time, including those that can't be injected. */
  readonly faults: readonly object[];
  readonly warnings: readonly Problem[];
}

export function planDocument(resolved: ResolvedPlan, registry: Registry, found?: FoundProgram): PlanDocument {
  const { plan, digest, forecast, writtenMs, capabilities, warnings } = resolved;
  return {
    plan,
    digest,
    ...(found && { nodeProgram: found }),
    forecast,
    shortestRunMs: shortestRunMs(plan, forecast),
    runnerMemoryBytes: runnerBytes(resolved, registry),
    writtenMs: Object.fromEntries(writtenMs),
    capabilities,
    faults: knownWorkloads(plan, registry).flatMap(({ kind, options }) => kind.timetable?.(options, plan) ?? []),
    warnings,
  };
}
