import type { Act } from "../act.ts";
import { type NodeFault, targets } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { everyLook, lookForNewProcess } from "../run/processes.ts";

const fields = { targets: targets("one") } satisfies Fields<NodeFault>;

/** Restarts nodes with the same files and addresses. */
export const restart: FaultKind<OptionsOf<typeof fields>> = {
  fields,
  effect: "down",
  traits: ["hitsProcesses", "restartsAtOnce"],
  words: (whom) => `restart ${whom}`,
  doing: (whom) => `restarting ${whom}`,
  needs: ["node.restart"],
  takesDown: "stopped",
  links: null,
  draw: ({ targets }) => ({ targets }),
  act: restartAct,
};

/** Sends SIGTERM, then SIGKILL after a grace period, then starts the node. Verified once a new process responds. */
export function restartAct(_options: unknown, targets: readonly string[]): Act {
  const before = new Map<string, string | null>();
  return {
    async begin({ cluster, signal }) {
      await Promise.all(
        targets.map(async (target) => {
          before.set(target, (await cluster.observe(target)).identity);
          await cluster.control.restart(target, signal);
        }),
      );
    },
    look: (ctx) => everyLook(targets, (target) => lookForNewProcess(ctx, target, before.get(target) ?? null)),
    outlastsDrive: () => before.size === targets.length,
    affected: () => targets,
  };
}
