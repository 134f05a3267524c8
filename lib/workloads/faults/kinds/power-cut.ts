import * as v from "valibot";
import { type Duration, formatDuration } from "../../../core/duration.ts";
import { positive } from "../../../plan/bounds.ts";
import type { Act } from "../act.ts";
import { duration, LASTING_FIELDS, type LastingFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { everyLook, killRunning, startAll } from "../run/processes.ts";
import { candidates } from "../targets.ts";
import { setDisks } from "./disk-full.ts";

export interface PowerCut extends LastingFault {
  /** The node runs for this long after the start of the fault, and then loses what it wrote meanwhile; `"3s"` by default. */
  readonly loses?: Duration;
}

const fields = {
  ...LASTING_FIELDS,
  loses: duration("losesMs", v.optional(positive, 3_000)),
} satisfies Fields<PowerCut>;

/** Kills nodes, and discards their newest disk writes. */
export const powerCut: FaultKind<OptionsOf<typeof fields>> = {
  fields,
  effect: "down",
  traits: ["erasesState"],
  words: (whom) => `cut the power of ${whom}`,
  doing: (whom) => `cutting the power of ${whom}`,
  needs: ["node.kill", "disk.power-cut"],
  takesDown: "stopped",
  links: null,
  backlogMs: ({ losesMs }) => losesMs,

  check({ targets, losesMs }, { consensus: { k, slotMs }, topology: { nodes } }) {
    const hitsAll =
      (Array.isArray(targets) || targets.pick === "all") && candidates(targets, nodes).length === nodes.length;
    if (!hitsAll || losesMs < (k - 1) * slotMs) return [];
    const message = `all nodes would lose the writes of ${formatDuration(losesMs)}, and with them blocks that may be final`;
    const hint = `Use less than ${formatDuration((k - 1) * slotMs)}, or leave a node out.`;
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "losesMs", message, hint }];
  },

  size: ({ losesMs }) => `loses ${formatDuration(losesMs)}`,
  draw: ({ random, plan: { consensus }, targets, forMs }) => {
    const losesMs = consensus.slotMs * random.int(1, Math.max(1, Math.floor(forMs / consensus.slotMs / 2)));
    return { targets, forMs: Math.max(consensus.slotMs, forMs - losesMs), losesMs };
  },
  act: ({ losesMs }, targets) => powerCutAct(targets, losesMs),
};

function powerCutAct(targets: readonly string[], losesMs: number): Act {
  const volatile = new Set<string>();
  return {
    async begin(ctx) {
      await setDisks(ctx, targets, "volatile");
      await ctx.clock.sleep(losesMs, ctx.signal);
      for (const target of targets) if ((await ctx.cluster.observe(target)).disk === "volatile") volatile.add(target);
      await killRunning(ctx, targets);
      await setDisks(ctx, targets, "sound");
    },
    look: ({ cluster }) =>
      everyLook(targets, async (target) => {
        const { alive, identity, disk } = await cluster.observe(target);
        if (alive) return { done: false, seen: `${target} is still running as ${identity}` };
        if (!volatile.has(target) || disk) return { done: false, seen: `${target} has kept all its writes` };
        return {
          done: true,
          value: `${target} has no process, and its disk is as it was ${formatDuration(losesMs)} earlier`,
        };
      }),
    end: (ctx) => startAll(ctx, targets),
    affected: () => targets,
  };
}
