/** Real nodes make a proof for each transaction, one at a time. So the run times a proof before it sends any load. */

import { availableParallelism } from "node:os";
import { CodedError, errorText } from "../core/errors.ts";
import { sumBy } from "../core/statistics/sum.ts";
import { listedActions } from "../model/actions.ts";
import type { NotePublicKey } from "../model/chain/types.ts";
import type { RunEvent } from "../model/events/events.ts";
import { BLOCK_PROOFS, COSTLY_PROOF_MS, MOST_PROVING } from "../model/evidence/folds/proving.ts";
import { counted, duration } from "../model/evidence/text.ts";
import type { NodeClient } from "../model/node/node-client.ts";
import type { Fitted, PlannedComponent } from "../model/plan.ts";
import { isWorkloadThat } from "../model/traits.ts";
import { knownExpectations, knownWorkloads } from "../plan/components.ts";
import { metric } from "../plan/shown.ts";
import type { Network, Run } from "./run.ts";

/** How many proofs are timed. The fastest one counts, because other load on the machine can only slow a proof down. */
const TRIALS = 4;
/**
 * The share of the cores that is always assumed to be free for transaction proofs, even if block proofs need all cores.
 */
const LEAST_CORES = 0.1;

const proves = (component: PlannedComponent) =>
  (["pays", "inscribes", "sendsOperations"] as const).some((trait) => isWorkloadThat(trait)(component));

/** Times a proof, and lowers the workloads' rates to what the provers can sustain. Warns if a rate can't be lowered. */
export async function fitToProofs(run: Run, network: Network): Promise<void> {
  const { deployer, forecast, plan, recorder, registry, sources } = run;
  const loads = knownWorkloads(plan, registry).filter(({ component }) => proves(component));
  // Skip this for an existing network, whose nodes have other keys and run on other machines. A run without load needs
  // the time too, because a leader's proof delays its block and its exit.
  if (deployer.attaches) return;
  const ms = await timeProof(run, network);
  if (ms === null) return;
  const cores = deployer.hasPods ? undefined : availableParallelism();
  const fillsCores = cores !== undefined && ms >= COSTLY_PROOF_MS && (await proofsCompete(run, network, ms));
  recorder.emit("proof.timed", { ms, ...(cores && { cores }), ...(fillsCores && { fillsCores }) });
  if (ms < COSTLY_PROOF_MS) return;

  const sent = sumBy(loads, ({ kind, options }) => kind.volume?.(options, plan, forecast).transactions ?? 0);
  const { share, of } = shareCarried({
    proofMs: ms,
    txsPerMs: sent / plan.durationMs,
    blocksPerMs: BLOCK_PROOFS / forecast.blockIntervalMs,
    nodes: plan.topology.nodes.length,
    cores,
    fillsCores,
  });
  if (share >= 1) return;
  const reason = `a proof takes ${duration(ms)}, so the planned load needs more than half of ${of}`;
  // As in planning, a rate isn't lowered if a flag set it, or if a limit depends on it.
  const isMeant =
    run.isStrict ||
    knownExpectations(plan, registry).some(({ kind, options }) => kind.planning?.dependsOnLoad?.(options)) ||
    loads.some(({ component }) => sources.overrideOf(ratePath(component)) !== undefined);
  if (isMeant) {
    const text = `${reason}. Busy provers delay the nodes' own blocks; they carry ${metric(100 * share)} % of this load`;
    return recorder.emit("warning", { text });
  }
  for (const { component } of loads) {
    if (listedActions(component.options)) continue;
    const rate = Number(component.options["rate"]);
    const [from, to] = hasStages(component)
      ? ["100 %", `${metric(100 * share)} %`]
      : [rate, Number(metric(rate * share))];
    recorder.emit("load.fitted", { workload: component.name, share, path: ratePath(component), from, to, reason });
  }
}

const hasStages = ({ options: { stages } }: PlannedComponent) => Array.isArray(stages) && stages.length > 0;
const ratePath = (component: PlannedComponent) =>
  `workloads.${component.name}.options.${hasStages(component) ? "stages" : "rate"}`;

/** Returns the changes that a run made to its plan's rates. */
export function fittedLoads(events: readonly RunEvent[]): Fitted[] {
  return events
    .filter((event) => event.type === "load.fitted")
    .map(({ path, from, to, reason }) => ({ path, from, to, reason }));
}

interface Demand {
  readonly proofMs: number;
  readonly txsPerMs: number;
  /** The proving work for blocks per ms, in units of one wallet proof. */
  readonly blocksPerMs: number;
  readonly nodes: number;
  /** The number of CPU cores that the nodes share; undefined if they run on other machines. */
  readonly cores: number | undefined;
  /** True if one proof keeps all cores busy. */
  readonly fillsCores?: boolean;
}

/** Returns the share of the transactions that the provers can handle, and the resource that limits it. */
export function shareCarried({ proofMs, txsPerMs, blocksPerMs, nodes, cores, fillsCores }: Demand): {
  share: number;
  of: string;
} {
  const ofNodes = MOST_PROVING * nodes;
  const atOnce = fillsCores ? 1 : cores;
  const ofCores =
    atOnce === undefined ? ofNodes : Math.max(LEAST_CORES * atOnce, MOST_PROVING * atOnce - blocksPerMs * proofMs);
  const exact = Math.min(ofNodes, ofCores) / (txsPerMs * proofMs);
  const of = ofCores < ofNodes ? `this machine's ${counted(cores ?? 0, "core")}` : "each node's time";
  if (exact >= 1) return { share: 1, of };
  // Round down to one significant digit, so that most runs on one machine get the same rates.
  const scale = 10 ** -Math.floor(Math.log10(exact));
  return { share: Math.floor(exact * scale) / scale, of };
}

/** Returns the time of one proof in ms; null if the nodes make none, or if none succeeded. */
async function timeProof(run: Run, { cluster }: Network) {
  const { deployer, nodeKind, plan, recorder, signal } = run;
  const kept = nodeKind.chain?.keptWallets?.(plan);
  const nodes = cluster.running();
  let least: number | null = null;
  for (let trial = 0; trial < TRIALS && (least ?? COSTLY_PROOF_MS) >= COSTLY_PROOF_MS; trial++) {
    const node = nodes[trial % nodes.length];
    if (!kept || !node?.client.wallet?.prove) return null;
    try {
      const ms = await proofTime(run, node.client, kept.payerOf(node.planned.name), deployer.hasPods === true);
      least = Math.min(least ?? ms, ms);
    } catch (thrown) {
      signal.throwIfAborted();
      if (!(thrown instanceof CodedError)) throw thrown;
      const text = `the time of a proof is unknown, so the run can't allow for slow proofs: ${errorText(thrown)}`;
      if (least === null && plan.nodeFiles === undefined) recorder.emit("warning", { text });
      return least;
    }
  }
  return least;
}

/** Two simultaneous proofs compete for cores if one takes more than this many times as long as a proof alone. */
const COMPETING = 1.4;

/** Returns true if two nodes that make proofs at the same time slow each other down, twice in a row. */
async function proofsCompete(run: Run, { cluster }: Network, aloneMs: number): Promise<boolean> {
  const kept = run.nodeKind.chain?.keptWallets?.(run.plan);
  const pair = cluster.running().slice(0, 2);
  if (!kept || pair.length < 2) return false;
  const areSlow = async () => {
    // Ignore errors here. The run's checks judge a node that fails.
    const times = await Promise.allSettled(
      pair.map(({ client, planned }) => proofTime(run, client, kept.payerOf(planned.name), false)),
    );
    return times.some((time) => time.status === "fulfilled" && time.value > COMPETING * aloneMs);
  };
  return (await areSlow()) && (await areSlow());
}

/** Times one proof, in ms. @param isFar true if network latency may be as long as a proof, and must be subtracted */
export async function proofTime(
  { clock, signal }: Pick<Run, "clock" | "signal">,
  client: NodeClient,
  key: NotePublicKey,
  isFar: boolean,
): Promise<number> {
  const timed = async (call: () => Promise<unknown> | undefined) => {
    const start = clock.now();
    await call();
    return Math.round(clock.now() - start);
  };
  const ms = await timed(() => client.wallet?.prove?.(key, { signal }));
  if (!isFar || ms < COSTLY_PROOF_MS) return ms;
  let wayMs = ms;
  for (let trial = 0; trial < TRIALS; trial++) wayMs = Math.min(wayMs, await timed(() => client.info({ signal })));
  return ms - wayMs;
}
