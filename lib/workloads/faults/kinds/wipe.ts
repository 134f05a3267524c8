import type { Look } from "../../../core/wait.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { isService } from "../../../model/service.ts";
import type { Act } from "../act.ts";
import { LASTING_FIELDS } from "../fields.ts";
import type { FaultKind, OptionsOf } from "../kind.ts";
import { CALL_TIMEOUT_MS, doneIf, everyLook, gauge, orNotYet, startAll } from "../run/processes.ts";

/** Deletes the state of nodes, which must then fetch the whole chain again. */
export const wipe: FaultKind<OptionsOf<typeof LASTING_FIELDS>> = {
  fields: LASTING_FIELDS,
  effect: "wiped",
  traits: ["hitsProcesses", "erasesState"],
  words: (whom) => `delete the state of ${whom}, and keep it down`,
  doing: (whom) => `wiping ${whom}`,
  needs: ["node.stop", "disk.wipe"],
  takesDown: "stopped",
  links: null,
  draw: ({ targets, forMs }) => ({ targets, forMs }),
  act: (_options, targets) => wipeAct(targets),
};

/**
 * Stops the targets, deletes their state, and restarts them when the fault ends. This is verified in two ways: the disk
 * must be empty before the restart, if the backend can check that, and the node must reprocess the whole chain.
 */
function wipeAct(targets: readonly string[]): Act {
  const before = new Map<string, string | null>();
  const kept = new Set<string>();
  const starts = new Map<string, number>();
  return {
    async begin({ cluster, signal }) {
      await Promise.all(
        targets.map(async (target) => {
          before.set(target, (await cluster.observe(target)).identity);
          const node = cluster.node(target);
          if (node.state === "running") starts.set(target, node.start);
          await cluster.control.stop(target, signal);
          await cluster.control.wipe(target, signal);
          if (await cluster.hasState?.(target)) kept.add(target);
        }),
      );
    },
    end: (ctx) => startAll(ctx, targets),
    showsAfterEnd: true,
    look: (ctx) =>
      everyLook(targets, async (target) => {
        if (kept.has(target)) return { done: false, seen: `${target} still had its state when it was started again` };
        // If another fault has restarted the node during its download, its block counter no longer covers the whole
        // chain. The empty disk is then the only evidence of the wipe.
        const node = ctx.cluster.node(target);
        if (ctx.cluster.hasState && node.state === "running" && node.start > (starts.get(target) ?? node.start) + 1) {
          return { done: true, value: `${target} started with an empty disk` };
        }
        return lookForFreshChain(ctx, target, before.get(target) ?? null);
      }),
    affected: () => targets,
  };
}

/** Checks that a node has reprocessed the whole chain. With its old state, it would only process missed blocks. */
async function lookForFreshChain(
  { cluster, nodeKind, signal }: RunContext,
  target: string,
  before: string | null,
): Promise<Look<string>> {
  const node = cluster.node(target);
  if (node.state === "stopped") return { done: false, seen: `${target} is stopped` };
  const { identity } = await cluster.observe(target);
  if (identity === before) return { done: false, seen: `the old process is still running: ${identity}` };
  // Without chain metrics, the empty disk is the only evidence.
  if ((isService(node.planned) || !nodeKind.program.metrics?.length) && cluster.hasState)
    return { done: true, value: `${target} started with an empty disk` };
  return orNotYet(signal, async () => {
    const metrics = await node.client.metrics({ timeoutMs: CALL_TIMEOUT_MS, signal });
    const added = gauge(metrics, "consensus_processed_blocks");
    const height = gauge(metrics, "consensus_tip_height");
    if (added === null || height === null) {
      return { done: false, seen: `${target} doesn't report how many blocks it processed` };
    }
    const seen = `${target} has processed ${added} blocks since its start and is at height ${height}`;
    return doneIf(height > 0 && added >= height, seen);
  });
}
