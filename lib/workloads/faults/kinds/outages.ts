import type { Act } from "../act.ts";
import { LASTING_FIELDS } from "../fields.ts";
import type { FaultKind, OptionsOf } from "../kind.ts";
import type { Moment } from "../moments.ts";
import { killNode } from "../run/kills.ts";
import { everyLook, onAll, startAll } from "../run/processes.ts";

/** Shuts processes down, and starts them again at the end. */
export const stop = outage("stop");
/** Kills processes, and starts them again at the end. */
export const kill = outage("kill");

/** An outage is verified by checking that the targets have no process. */
function outage(how: "stop" | "kill"): FaultKind<OptionsOf<typeof LASTING_FIELDS>> {
  return {
    fields: LASTING_FIELDS,
    effect: "down",
    traits: how === "kill" ? ["hitsProcesses", "kills"] : ["hitsProcesses"],
    words: (whom) => `${how} ${whom}`,
    doing: (whom) => `${how === "kill" ? "killing" : "stopping"} ${whom}`,
    needs: [`node.${how}`],
    takesDown: "stopped",
    links: null,
    draw: ({ targets, forMs }) => ({ targets, forMs }),
    act: (options, targets) => outageAct(how, targets, options.when),
  };
}

function outageAct(how: "stop" | "kill", targets: readonly string[], when: Moment | undefined): Act {
  const fell = new Map<string, string>();
  return {
    async begin(ctx) {
      if (how === "stop") await onAll(ctx, how, targets);
      else await Promise.all(targets.map(async (target) => fell.set(target, await killNode(ctx, target, when))));
    },
    look: ({ cluster }) =>
      everyLook(targets, async (target) => {
        const { alive, identity } = await cluster.observe(target);
        if (alive) return { done: false, seen: `${target} is still running as ${identity}` };
        return { done: true, value: `${target} has no process${fell.get(target) ?? ""}` };
      }),
    end: (ctx) => startAll(ctx, targets),
    affected: () => targets,
  };
}
