import { must } from "../../../core/errors.ts";
import type { DiskCondition } from "../../../model/backend/cluster.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Act } from "../act.ts";
import { LASTING_FIELDS } from "../fields.ts";
import type { FaultKind, OptionsOf } from "../kind.ts";
import { doneIf, everyLook, killRunning, startAll } from "../run/processes.ts";

/** Makes a node's disk writes fail, so the node may exit. When the fault ends, frees the disk and restarts the node. */
export const diskFull: FaultKind<OptionsOf<typeof LASTING_FIELDS>> = {
  fields: LASTING_FIELDS,
  effect: "down",
  traits: ["fillsDisk"],
  words: (whom) => `fill the disk of ${whom}`,
  doing: (whom) => `filling the disk of ${whom}`,
  needs: ["node.kill", "disk.full"],
  takesDown: "stopped",
  links: null,
  draw: ({ targets, forMs }) => ({ targets, forMs }),
  act: (_options, targets) => diskFullAct(targets),
};

export async function setDisks(
  { cluster, signal }: RunContext,
  targets: readonly string[],
  condition: DiskCondition,
): Promise<void> {
  const setDisk = must(cluster.control.setDisk, "control of the nodes' disks");
  await Promise.all(targets.map((target) => setDisk(target, condition, signal)));
}

function diskFullAct(targets: readonly string[]): Act {
  return {
    begin: (ctx) => setDisks(ctx, targets, "full"),
    look: ({ cluster }) =>
      everyLook(targets, async (target) => {
        const { disk } = await cluster.observe(target);
        return doneIf(disk === "full", `${target} ${disk === "full" ? "can't" : "can still"} write to its disk`);
      }),
    async end(ctx) {
      // A database may refuse all writes after one has failed, so an operator would restart the node too.
      await killRunning(ctx, targets);
      await setDisks(ctx, targets, "sound");
      await startAll(ctx, targets);
    },
    affected: () => targets,
  };
}
