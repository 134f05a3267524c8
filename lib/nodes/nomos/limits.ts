import type { Plan } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { MOST_NOTES } from "../real/money.ts";
import { BLEND_FROM } from "./config.ts";
import { NOTES_PER_NODE } from "./genesis.ts";

/** Expectations about what these nodes don't show, with the reason. */
const UNSEEN: Readonly<Record<string, string>> = {
  conservation: "they tell only the balances of their own keys",
  "fair-share": "their blocks don't show who made them",
};

/** Finds what `nomos-node` and `nomos-executor` can't carry. */
export function nomosObjections(plan: Plan): readonly Objection[] {
  return [...ofNetwork(plan), ...ofConsensus(plan), ...ofNotes(plan), ...ofExpectations(plan)];
}

/** Finds what they carry in some runs only. */
export function nomosWarnings({ workloads, expectations }: Plan): readonly Objection[] {
  const chaos = workloads.find(({ kind }) => kind === "chaos");
  if (!chaos || !expectations.some(({ kind }) => kind === "data-availability")) return [];
  const message =
    "nodes of the kind nomos can lose blobs during faults: a dispersal can fail while any node is down, and that blob then never reaches a block";
  const hint = "Test blobs and faults in two scenarios.";
  return [{ code: "NR-PLAN-NODE-KIND", path: `workloads.${chaos.name}`, message, hint }];
}

function refusal(path: string, message: string, hint: string): Objection {
  return { code: "NR-PLAN-NODE-KIND", path, message, hint };
}

function ofNetwork({ topology: { nodes } }: Plan): Objection[] {
  if (nodes.length < BLEND_FROM) return [];
  const message = `${nodes.length} nodes of the kind nomos would exchange blocks only with proofs that nobody can make here`;
  return [refusal("topology", message, `Use at most ${BLEND_FROM - 1} nodes.`)];
}

function ofConsensus({ consensus: { f, tieBreak } }: Plan): Objection[] {
  const found: Objection[] = [];
  if (f === 1) {
    const message = "nodes of the kind nomos can't draw their lottery when the active slot coefficient is 1";
    found.push(refusal("consensus.f", message, "Use 0.9, or another number below 1."));
  }
  if (tieBreak !== "first-seen") {
    const message = `nodes of the kind nomos keep the block that they saw first, and can't follow the rule ${tieBreak}`;
    found.push(refusal("consensus.tieBreak", message, "Use first-seen, which is their default."));
  }
  return found;
}

function ofNotes({ topology: { nodes }, wallets }: Plan): Objection[] {
  const most = MOST_NOTES - NOTES_PER_NODE * nodes.length;
  // Too many nodes are refused for another reason.
  if (wallets.count <= most || most < 0) return [];
  const message = `${wallets.count} wallets don't fit into a genesis of the kind nomos: it has ${MOST_NOTES} notes, ${NOTES_PER_NODE} for each node and one for each wallet`;
  return [refusal("wallets.count", message, `Use wallets(${most}) or fewer.`)];
}

function ofExpectations({ expectations }: Plan): Objection[] {
  return expectations.flatMap(({ kind, name }) => {
    const why = UNSEEN[kind];
    const message = `the expectation ${name} can't judge nodes of the kind nomos: ${why}`;
    return why === undefined ? [] : [refusal(`expectations.${name}`, message, "Remove it.")];
  });
}
