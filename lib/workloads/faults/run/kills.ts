import type { RunContext } from "../../../model/run-context.ts";
import type { Moment } from "../moments.ts";

/** A node writes to disk with every block, so a write should occur within this many slots. */
const WRITE_SLOTS = 5;
/**
 * For a kill with `when: "stopping"`: the longest time between asking the node to stop and killing it, in ms. Nodes
 * take a little longer than this to stop.
 */
const STOPPING_MS = 30;

/** Kills a node, at the moment that `when` names, if any. Returns a description of when the kill happened. */
export async function killNode(ctx: RunContext, target: string, when: Moment | undefined): Promise<string> {
  const { cluster, plan, signal } = ctx;
  if (when === "stopping") return await killWhileStopping(ctx, target);
  if (when === "writing" && (await cluster.killAtWrite?.(target, WRITE_SLOTS * plan.consensus.slotMs, signal))) {
    return ", and died between a write and its messages";
  }
  await cluster.control.kill(target, signal);
  return when === "writing" ? `, but wrote nothing in the ${WRITE_SLOTS} slots before` : "";
}

async function killWhileStopping(ctx: RunContext, target: string): Promise<string> {
  const { clock, cluster, signal } = ctx;
  const ms = ctx.random(`kill ${target} at ${Math.round(clock.now())}`).int(1, STOPPING_MS);
  const impatient = new AbortController();
  const stopping = cluster.control
    .stop(target, AbortSignal.any([signal, impatient.signal]))
    .catch((thrown: unknown) => {
      if (!impatient.signal.aborted) throw thrown;
    });
  await Promise.race([stopping, clock.sleep(ms, signal)]);
  impatient.abort();
  await stopping;
  try {
    await cluster.control.kill(target, signal);
    return `, and was killed ${ms} ms after the request to stop`;
  } catch (thrown) {
    if (signal.aborted || cluster.node(target).state === "running") throw thrown;
    return `, but had stopped within ${ms} ms, before the kill`;
  }
}
