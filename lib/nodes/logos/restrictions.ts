import { counted } from "../../evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { figure } from "../../plan/shown.ts";
import {
  consensusObjections,
  expectationObjections,
  MAX_NOTES,
  UNITS_PER_STAKE,
  UNITS_PER_TOKEN,
  unsupported,
} from "../real/restrictions.ts";

/** Selects embedded nodes even if the environment names a real node's program. */
const EMBEDDED = "--node-kind reference";

/** JavaScript numbers are exact up to 9e15 units. That range is split between stakes and wallets. */
const MAX_STAKE = 5e15 / UNITS_PER_STAKE;
const MAX_FUNDS = 3e15 / UNITS_PER_TOKEN;

/** Finds the parts of a plan that `logos-blockchain-node` doesn't support. */
export function logosObjections(plan: Plan): readonly Objection[] {
  return [
    ...topologyObjections(plan),
    ...consensusObjections(plan, "logos", 0.2),
    ...genesisObjections(plan),
    ...workloadObjections(plan),
    ...expectationObjections(plan, "logos", "their blocks don't record the fees that transfers pay"),
  ];
}

function* topologyObjections({ topology: { layout, nodes } }: Plan): Iterable<Objection> {
  const executors = nodes.filter(({ role }) => role === "executor").length;
  if (executors > 0) {
    const message = `the plan has ${counted(executors, "executor")}, but logos nodes can only be validators`;
    const hint = `Use validators(${nodes.length}) without executors, or ${EMBEDDED}.`;
    yield unsupported("topology.executors", message, hint);
  }
  if (layout !== "full" && nodes.length > 2) {
    const message = `logos nodes can't form a ${layout}: they only dial their peers at startup, so a restart could split the network permanently`;
    yield unsupported("topology.layout", message, `Use networkFull(), --set topology.layout=full, or ${EMBEDDED}.`);
  }
}

function* genesisObjections({ topology: { nodes }, wallets }: Plan): Iterable<Objection> {
  const maxWallets = MAX_NOTES - 2 * nodes.length;
  if (wallets.count > maxWallets) {
    const owners =
      counted(nodes.length, "node") + (wallets.count > 0 ? ` and ${counted(wallets.count, "wallet")}` : "");
    const message = `${owners} need ${2 * nodes.length + wallets.count} genesis notes (two per node and one per wallet), but logos nodes allow at most ${MAX_NOTES}`;
    yield maxWallets > 0
      ? unsupported("wallets.count", message, `Use wallets(${maxWallets}) or fewer.`)
      : unsupported("topology.validators", message, `Use validators(${Math.floor((MAX_NOTES - 1) / 2)}) or fewer.`);
  }
  const stake = nodes.reduce((sum, node) => sum + node.stake, 0);
  if (stake > MAX_STAKE) {
    const message = `the total stake is ${figure(stake)}, but the limit for logos nodes is ${figure(MAX_STAKE)}`;
    yield unsupported("topology.stake", message, "Use smaller stakes: only their ratio matters.");
  }
  if (wallets.totalFunds > MAX_FUNDS) {
    const message = `the wallets hold ${figure(wallets.totalFunds)} tokens in total, but the limit for logos nodes is ${figure(MAX_FUNDS)}`;
    yield unsupported("wallets.totalFunds", message, `Use at most ${MAX_FUNDS} tokens.`);
  }
}

function workloadObjections({ workloads }: Plan): Objection[] {
  const hint = `Use inscriptionsWith(...) to write data to channels, or ${EMBEDDED}.`;
  return workloads
    .filter(({ kind }) => kind === "data-availability")
    .map(({ name }) => unsupported(`workloads.${name}`, "logos nodes don't store blobs", hint));
}
