import type { Window } from "../model/evidence/folds/window.ts";
import { counted } from "../model/evidence/text.ts";
import type { Evidence, ExpectationKind } from "../model/expectation.ts";
import { runsIn } from "../model/traits.ts";
import type { Judgement } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { builtInKind } from "../plan/components.ts";
import { inWindow, notJudged } from "./judging/judgements.ts";
import { judgeViolations, kindsBy, merged } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { calmsOf } from "./promptness/calms.ts";
import {
  blocksPassedOn,
  bootstrapsWithoutLeading,
  peersCounted,
  rivalsDropped,
  transactionsPassedOn,
  turnsTaken,
} from "./promptness/duties.ts";
import { recordBeatenRivals, recordEmptySlots, recordPeers, recordUneven } from "./promptness/record.ts";
import { PROMPTNESS_RULES } from "./promptness.rules.ts";

/**
 * Expects that simulated nodes make a block in each slot that they win, and pass on each block and transaction at once.
 * Other expectations must allow for a busy machine, so they miss a fault that the next block repairs. In virtual time,
 * nothing is late by chance.
 */
export const createPromptness = (
  others: ReadonlyMap<string, ExpectationKind>,
): BuiltInExpectation<typeof noOptions> => ({
  kind: "promptness",
  rule: "each node makes a block in every slot that it wins, and passes on each block and transaction at once",
  rules: PROMPTNESS_RULES,
  options: noOptions,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: false,

  planning: {
    object(_options, { deployer }) {
      if (runsIn(deployer, "virtual time")) return [];
      const message = "promptness allows no delay, so it can only judge simulated nodes";
      return [{ code: "NR-PLAN-CAPABILITY", path: "", message, hint: "Use --backend sim, or remove the expectation." }];
    },
  },

  observing: {
    observe: async (ctx) => void (await Promise.all([recordPeers(ctx), recordUneven(ctx)])),

    async collect(ctx) {
      recordEmptySlots(ctx);
      await recordBeatenRivals(ctx);
    },
  },

  judge: inWindow((evidence, window) => judge(evidence, window, others)),

  results: {
    toJudge: "leave the network calm for some blocks",
    figures: () => ["blocks", "emptySlots"],
    kindsOfViolation: kindsBy(),
  },
});

function judge(evidence: Evidence, window: Window, kinds: ReadonlyMap<string, ExpectationKind>): Judgement {
  const { events, plan } = evidence;
  if (events.some(({ type }) => type === "node.dialled" || type === "node.altered")) {
    return notJudged("nodes had other peers or settings than the plan gives them");
  }
  const calms = calmsOf(evidence, window);
  const scene = { ...evidence, window, calms };
  const blocks = [...blocksPassedOn(scene)];
  const slots = [...turnsTaken(scene)];
  const figures = { blocks: blocks.length, emptySlots: slots.length };
  const others = [transactionsPassedOn, bootstrapsWithoutLeading, peersCounted, rivalsDropped].flatMap((duty) => [
    ...duty(scene),
  ]);
  const found = [...slots, ...blocks, ...others].filter((one) => one !== null);
  if (found.length + blocks.length + slots.length === 0) {
    return notJudged("nothing was due while the network was calm", figures);
  }
  // A node that has left the others' chain breaks every rule of this check, and a search would count each as a separate
  // bug.
  const graver = plan.expectations
    .filter((component) => builtInKind(component, kinds)?.traits?.includes("seesSymptoms"))
    .find(({ name }) => found.length > 0 && evidence.judgementOf(name)?.outcome === "failed");
  if (graver) return notJudged(`${graver.name} has already failed`, figures);
  return judgeViolations(evidence, {
    facts: `a tip crossed a link ${counted(blocks.length, "time")}, and no node had won any of ${counted(slots.length, "empty slot")}`,
    figures,
    violations: merged(evidence, found, ({ kind }) => kind),
  });
}
