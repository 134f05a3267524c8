import type { Plan } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { figure } from "../../plan/shown.ts";
import { MOST_NOTES, UNITS_PER_STAKE, UNITS_PER_TOKEN } from "../real/money.ts";

const IMPOSSIBLE = "NR-PLAN-NODE-KIND";
/** Runs a scenario on embedded nodes even if the environment names a program. */
const EMBEDDED = "--node-kind reference";

/** Expectations about what these nodes don't show, with the reason. */
const UNSEEN: Readonly<Record<string, string>> = {
  conservation: "their transfers pay fees that no block names",
  "fair-share": "their blocks don't show who made them",
};

/** Sums of money are exact in JavaScript up to 9e15 units. Stakes get one part of them, wallets another. */
const MOST_STAKE = 5e15 / UNITS_PER_STAKE;
const MOST_FUNDS = 3e15 / UNITS_PER_TOKEN;

/** Finds what `logos-blockchain-node` can't carry. */
export function logosObjections(plan: Plan): readonly Objection[] {
  return [...ofNetwork(plan), ...ofConsensus(plan), ...ofMoney(plan), ...ofPieces(plan)];
}

function ofNetwork({ topology }: Plan): Objection[] {
  const { layout, nodes } = topology;
  const executors = nodes.filter(({ role }) => role === "executor").length;
  const found: Objection[] = [];
  if (executors > 0) {
    found.push({
      code: IMPOSSIBLE,
      path: "topology.executors",
      message: `the plan has ${executors} ${executors === 1 ? "executor" : "executors"}, but nodes of the kind logos are all validators`,
      hint: `Use validators(${nodes.length}) without executors, or ${EMBEDDED}.`,
    });
  }
  if (layout !== "full" && nodes.length > 2) {
    found.push({
      code: IMPOSSIBLE,
      path: "topology.layout",
      message: `nodes of the kind logos can't form a ${layout}: they dial peers only at their own start, so the first restart could split the network for good`,
      hint: `Use networkFull(), --set topology.layout=full, or ${EMBEDDED}.`,
    });
  }
  return found;
}

function ofConsensus({ consensus }: Plan): Objection[] {
  const found: Objection[] = [];
  if (consensus.f === 1) {
    found.push({
      code: IMPOSSIBLE,
      path: "consensus.f",
      message: "the active slot coefficient is 1, but nodes of the kind logos need a value below 1",
      hint: "Use 0.2, their default, or another number below 1.",
    });
  }
  if (consensus.tieBreak !== "first-seen") {
    found.push({
      code: IMPOSSIBLE,
      path: "consensus.tieBreak",
      message: `the rule for ties is ${consensus.tieBreak}, but nodes of the kind logos keep the block that they saw first`,
      hint: 'Remove tieBreak(...), or use tieBreak("first-seen").',
    });
  }
  return found;
}

function ofMoney({ topology, wallets }: Plan): Objection[] {
  return [...ofNotes(topology.nodes.length, wallets.count), ...ofStakes(topology.nodes), ...ofFunds(wallets)];
}

function ofNotes(nodes: number, wallets: number): Objection[] {
  const needed = 2 * nodes + wallets;
  if (needed <= MOST_NOTES) return [];
  const all = wallets === 0 ? `${nodes} nodes` : `${counted(nodes, "node")} and ${counted(wallets, "wallet")}`;
  const mostWallets = MOST_NOTES - 2 * nodes;
  const room =
    mostWallets > 0
      ? { path: "wallets.count", hint: `Use wallets(${mostWallets}) or fewer.` }
      : { path: "topology.validators", hint: `Use validators(${Math.floor((MOST_NOTES - 1) / 2)}) or fewer.` };
  return [
    {
      code: IMPOSSIBLE,
      message: `${all} need ${needed} notes in the genesis, two for each node and one for each wallet, but nodes of the kind logos read at most ${MOST_NOTES}`,
      ...room,
    },
  ];
}

function ofStakes(nodes: Plan["topology"]["nodes"]): Objection[] {
  const total = nodes.reduce((sum, { stake }) => sum + stake, 0);
  if (total <= MOST_STAKE) return [];
  return [
    {
      code: IMPOSSIBLE,
      path: "topology.stake",
      message: `the nodes have a stake of ${figure(total)} together, but nodes of the kind logos count only up to ${figure(MOST_STAKE)}`,
      hint: "Use smaller stakes: only their ratio matters.",
    },
  ];
}

function ofFunds({ totalFunds }: Plan["wallets"]): Objection[] {
  if (totalFunds <= MOST_FUNDS) return [];
  return [
    {
      code: IMPOSSIBLE,
      path: "wallets.totalFunds",
      message: `the wallets have ${figure(totalFunds)} tokens together, but nodes of the kind logos count only up to ${figure(MOST_FUNDS)}`,
      hint: `Use at most ${MOST_FUNDS} tokens.`,
    },
  ];
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function ofPieces({ workloads, expectations }: Plan): Objection[] {
  const blobs = workloads.filter(({ kind }) => kind === "data-availability");
  return [
    ...blobs.map(
      ({ name }): Objection => ({
        code: IMPOSSIBLE,
        path: `workloads.${name}`,
        message: "nodes of the kind logos hold no blobs",
        hint: `Use inscriptionsWith(...) to write data to channels, or ${EMBEDDED}.`,
      }),
    ),
    ...expectations.flatMap(({ kind, name }): Objection[] => {
      const why = UNSEEN[kind];
      if (why === undefined) return [];
      const message = `the expectation ${name} can't judge nodes of the kind logos: ${why}`;
      return [{ code: IMPOSSIBLE, path: `expectations.${name}`, message, hint: "Remove it." }];
    }),
  ];
}
