/**
 * Decides whether the nodes agree on the final blocks:
 *
 * 1. It compares the final blocks of each group of nodes that were ever connected, height by height.
 * 2. A conflict fails the check. It is inconclusive instead if the scenario itself kept the sides apart until both were
 *    final, and no node reverted a block.
 * 3. Without a conflict, the check can't pass if too few nodes had final blocks, or if a running node was silent at the
 *    end.
 */

import { formatDuration } from "../core/duration.ts";
import { getOrMake } from "../core/get-or-make.ts";
import { largest, smallest } from "../core/statistics/extremes.ts";
import type { RunEvent } from "../model/events/events.ts";
import { foldChain } from "../model/evidence/folds/chain.ts";
import { conflictSpan } from "../model/evidence/folds/final-conflict.ts";
import {
  type Divergence,
  type FinalityEvidence,
  finalHeights,
  findDivergence,
  foldFinality,
} from "../model/evidence/folds/finality.ts";
import { type IntervalOf, withCause } from "../model/evidence/folds/intervals.ts";
import { groupsEver } from "../model/evidence/folds/peering.ts";
import { Timeline } from "../model/evidence/folds/timeline.ts";
import { slotsOf, type Window } from "../model/evidence/folds/window.ts";
import { NOTICE_MS } from "../model/evidence/graces.ts";
import {
  NATURAL_CONFLICT_LIMIT,
  naturalConflict,
  sufficientSecurityParam,
} from "../model/evidence/judgement/natural-conflict.ts";
import { ownSplit } from "../model/evidence/judgement/own-split.ts";
import type { Span } from "../model/evidence/span.ts";
import { atTime, counted, few, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { hasOwnPace } from "../model/node/node-kind.ts";
import { fullOccupancy, stakeOf } from "../model/stake.ts";
import { hasSteps } from "../model/steps.ts";
import type { Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { deeperFinality } from "../plan/fit.ts";
import { healthyNetwork } from "../plan/forecast.ts";
import { chance, metric } from "../plan/shown.ts";
import { AGREEMENT_RULES } from "./agreement.rules.ts";
import { inWindow, listed, notJudged, undecided } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

/**
 * The planner raises the security parameter to at most this value. Beyond it, the wait for finality would dwarf the
 * run.
 */
const MOST_FITTED_K = 40;
/** The summary counts nodes instead of naming them if there are more than this. */
const MOST_NAMED = 3;

/** Expects that no two nodes disagree at or below their LIB, and that no node reverts a final block. */
export const agreement: BuiltInExpectation<typeof noOptions> = {
  kind: "agreement",
  rule: "no two nodes disagree about a final block",
  rules: AGREEMENT_RULES,
  options: noOptions,
  comes: "always",
  needsChain: true,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    describe: (_options, plan, forecast) => [
      `no two of ${plan.topology.nodes.length} nodes differ at or below the LIB (by chance: probability ${forecast.naturalConflict.toExponential(1)})`,
    ],

    warn(_options, plan, forecast, nodeKind) {
      // Don't warn for a scenario with steps: its duration is unknown, so the chance of a conflict can't be predicted.
      if (hasSteps(plan) || forecast.naturalConflict <= NATURAL_CONFLICT_LIMIT) return [];
      const { k, tieBreak } = plan.consensus;
      const enough = sufficientSecurityParam({ ...healthyNetwork(plan, nodeKind), slots: forecast.windowSlots });
      const other = tieBreak === "first-seen" && !hasOwnPace(nodeKind) ? ', or tieBreak("smaller-id")' : "";
      const message =
        `healthy nodes of this network disagree about a final block in ${chance(forecast.naturalConflict)} of such runs ` +
        `(k ${metric(k)}, ties by ${tieBreak}), which fails agreement`;
      const fitted = enough <= MOST_FITTED_K ? { fits: [deeperFinality(enough)] } : {};
      const advice = Number.isFinite(enough) ? `Use securityParam(${enough})` : "No security parameter is high enough";
      return [{ code: "NR-PLAN-FORKS", path: "consensus.k", message, hint: `${advice}${other}.`, ...fitted }];
    },
  },

  observing: {
    awaitsFinality: true,

    alarm() {
      const finalAt = new Map<number, string>();
      return (event) =>
        event.type === "chain.view" &&
        event.libHeight !== null &&
        getOrMake(finalAt, event.libHeight, () => event.lib) !== event.lib;
    },
  },

  judge: withViolations(
    inWindow((evidence, window) => {
      const { blocks } = foldChain(evidence.events, window.closedSeq);
      const { chains } = foldFinality(evidence.events, window.closedSeq);
      const nodes = new Set(chains.filter((chain) => chain.blocks.size > 0).map(({ node }) => node));
      const heights = finalHeights(chains);
      const natural = naturalConflictOf(evidence, window);
      const figures = {
        naturalConflict: Number(natural.toPrecision(2)),
        nodes: nodes.size,
        highestFinal: Math.max(0, ...heights),
        lowestFinal: heights.length === 0 ? 0 : Math.min(...heights),
      };
      const conflicts = groupsEver(evidence.events, evidence.plan)
        .flatMap((group) => divergencesIn(chains.filter(({ node }) => group.some(({ name }) => name === node))))
        .map((divergence) => {
          const span = conflictSpan(evidence.events, blocks, divergence);
          const reverter = reverterIn(divergence, evidence.events);
          const cause = reverter === undefined ? ownSplit(evidence, blocks, divergence, span) : null;
          return { divergence, span, reverter, cause };
        });
      // Prefer a conflict with no known cause, so that a fork which the scenario caused on purpose doesn't hide it.
      const conflict =
        conflicts.find((one) => one.cause === null && evidence.fails(violationOf(one))) ??
        conflicts.find(({ cause }) => cause !== null);
      if (conflict) {
        const { divergence, cause } = conflict;
        const findings = divergence.blocks.map((block) => {
          const seen = blocks.get(block.id);
          const when = seen ? ` in slot ${seen.slot}, first seen on ${seen.node} ${atTime(seen.t)},` : "";
          return `block ${block.id}${when} is final at height ${divergence.height} for ${names(block.nodes)}`;
        });
        if (cause !== null) {
          const sides = divergence.blocks.map((block) => few(block.nodes)).join(" | ");
          const why = `${cause} outlasted finality and split the chain for good (${sides}), so no node is to blame`;
          const advice = `heal before each side has made ${evidence.plan.consensus.k} blocks, pause one side, or raise securityParam`;
          return { ...undecided(why), figures: { ...figures, firstConflict: divergence.height }, findings: [advice] };
        }
        return {
          outcome: "failed",
          summary: `${violationOf(conflict).text}; in a healthy network this happens with probability ${natural.toExponential(1)}`,
          figures: { ...figures, firstConflict: divergence.height },
          limits: { conflicts: 0 },
          findings: listed(findings),
        };
      }
      const { topology, consensus } = evidence.plan;
      if (nodes.size < Math.min(2, topology.nodes.length)) {
        const why = `final blocks were seen on ${nodes.size} of ${counted(topology.nodes.length, "node")}, so there is nothing to compare; finality takes ${consensus.k} blocks`;
        // With steps, having nothing to compare doesn't make the run inconclusive: steps wait for finality if they need
        // it.
        return hasSteps(evidence.plan) ? notJudged(why, figures) : { ...undecided(why), figures };
      }
      const reach = reachText(chains, nodes);
      const silent = silentAtEnd(evidence, window);
      if (silent.length > 0) {
        const why = `${names(silent.map(({ node }) => node))} no longer answered at the end, so some final blocks are unknown; those seen on ${counted(nodes.size, "node")} agree up to ${reach}`;
        const findings = silent.map(
          (one) => `${one.node} has not answered since ${formatDuration(one.noticedAt)}: ${one.why}`,
        );
        return { ...undecided(why), figures, findings };
      }
      const summary =
        nodes.size === 1
          ? `the final blocks of the only node form one chain, up to ${reach}`
          : `${nodes.size} nodes agree on every final block, up to ${reach}`;
      return { outcome: "passed", summary, figures, limits: { conflicts: 0 }, findings: [] };
    }),
  ),

  results: {
    toJudge: "let the run go on until two nodes have final blocks",
    figures: () => ["naturalConflict", "nodes", "highestFinal", "lowestFinal", "firstConflict"],
    topics: ["lost-blocks"],
  },
};

interface Conflict {
  readonly divergence: Divergence;
  readonly span: Span;
  readonly reverter: string | undefined;
}

/**
 * A slow machine can excuse a conflict, because late blocks can fork healthy nodes. It never excuses reverting a final
 * block.
 */
function violationOf({ divergence: { height, blocks }, span, reverter }: Conflict): Violation {
  const held = blocks.map((block) => `${block.id.slice(0, 8)} on ${names(block.nodes)}`);
  const text = `nodes differ at or below their LIB, first at height ${height}: ${held.join(", ")}`;
  if (reverter !== undefined)
    return violation("final-block-reverted", text, { node: reverter, atMs: span.to }, { height });
  const [, ...smaller] = blocks.map(({ nodes }) => nodes).sort((a, b) => b.length - a.length);
  return violation("final-blocks-conflict", text, lateIn(span), { height, nodes: smaller.flat().join(" ") });
}

/** Returns the first height at which these chains diverge, and then, recursively, the divergences within each side. */
function divergencesIn(chains: FinalityEvidence["chains"]): readonly Divergence[] {
  const first = findDivergence(chains);
  if (!first) return [];
  const sides = first.blocks.map(({ id }) => chains.filter(({ blocks }) => blocks.get(first.height) === id));
  return [first, ...sides.flatMap(divergencesIn)];
}

/** Returns a node that finalised two of the conflicting blocks. Skips restarted nodes, which may have lost a disk. */
function reverterIn({ blocks }: Divergence, events: readonly RunEvent[]): string | undefined {
  const restarted = new Set(events.flatMap((event) => (event.type === "node.ended" ? [event.node] : [])));
  const holders = blocks.flatMap(({ nodes }) => [...new Set(nodes)]);
  return holders.find((node, i) => holders.indexOf(node) < i && !restarted.has(node));
}

/**
 * Returns the final height that all these nodes have. If some nodes are further, the text also names the nodes that
 * lag.
 */
function reachText(chains: FinalityEvidence["chains"], nodes: ReadonlySet<string>): string {
  const heights = finalHeights(chains);
  const own = new Map(chains.map(({ node }, i) => [node, heights[i] ?? 0]));
  const compared = [...own].filter(([node]) => nodes.has(node));
  const lowest = smallest(compared.map(([, height]) => height));
  const highest = largest(compared.map(([, height]) => height));
  const lagging = compared.filter(([, height]) => height === lowest).map(([node]) => node);
  const who = lagging.length > MOST_NAMED ? counted(lagging.length, "node") : names(lagging);
  // Nodes are polled one after the other, so a difference of one block means nothing.
  const further = highest - lowest > 1 ? ` (${who} got no further, others to ${highest})` : "";
  const none = [...own.keys()].filter((node) => !nodes.has(node));
  return `height ${lowest}${further}${none.length === 0 ? "" : `; no final block was seen on ${names(none)}`}`;
}

/** Returns the probability of a conflict in the judged window with all nodes up and no faults. */
function naturalConflictOf(evidence: Evidence, window: Window): number {
  const { consensus, topology } = evidence.plan;
  const network = { nodes: topology.nodes.length, occupancy: fullOccupancy(evidence), tieBreak: consensus.tieBreak };
  const shared = topology.sharedStake ? topology.nodes.slice(0, 1).map(({ stake }) => stake) : [];
  const twinSlots = shared.length > 0 ? evidence.occupancy(shared, stakeOf(topology.nodes)) : 0;
  return naturalConflict({ ...network, twinSlots, slots: slotsOf(window).length }, consensus.k);
}

/** A node may be unresponsive for this long: on a busy machine, a healthy node can miss one or two requests. */
const ALLOWANCE_MS = 2 * NOTICE_MS;

/**
 * Finds the nodes that had stopped responding when the window closed, although they were neither stopped nor paused.
 * Their final blocks are unknown, whatever they reported earlier.
 */
function silentAtEnd(evidence: Evidence, { closedSeq, closedAt }: Window): readonly IntervalOf<"silent">[] {
  const open = new Timeline(evidence, closedSeq).of("silent", "paused").filter(({ to }) => to === Infinity);
  const paused = new Set(withCause(open, "paused").map(({ node }) => node));
  return withCause(open, "silent").filter(
    ({ node, noticedAt }) => closedAt - noticedAt > ALLOWANCE_MS && !paused.has(node),
  );
}
