import * as v from "valibot";
import type { Plan } from "../../model/plan.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { kindOf } from "./kinds.ts";
import { ChaosOptionsSchema, type FaultOptions } from "./options.ts";

/** The effects that outlast the faults of a plan. */
interface Aftermath {
  /** True if a node can miss blocks while it stays connected. Only a later block tells it what it missed. */
  readonly missesBlocks: boolean;
  /** The longest time for which a fault still acts after its end, in ms. */
  readonly backlogMs: number;
}

/** Returns the worst lasting effects of the plan's faults. Ignores invalid options, which other checks report. */
export function aftermathOf({ workloads }: Plan): Aftermath {
  const faults = workloads.flatMap(({ kind, options }) => {
    const chaos = isWorkloadThat("injectsFaults")({ kind }) ? v.safeParse(ChaosOptionsSchema, options) : null;
    return chaos?.success ? chaos.output.faults : [];
  });
  return {
    missesBlocks: faults.some(missesBlocks),
    backlogMs: Math.max(0, ...faults.map((fault) => kindOf(fault).backlogMs?.(fault) ?? 0)),
  };
}

function missesBlocks(fault: FaultOptions): boolean {
  const { isolates, links } = kindOf(fault);
  const loss = links?.effect(fault).loss ?? 0;
  // After a cut in both directions, every node learns which blocks it missed, because the nodes reconnect and tell each
  // other their tips.
  const reconnects = loss === 1 && !("oneWay" in fault && fault.oneWay);
  return isolates === true || (loss > 0 && !reconnects);
}
