/**
 * Decides whether every node with stake makes blocks:
 *
 * 1. Nothing is judged if the stakes or the leaders of the blocks are unknown.
 * 2. The check fails if a node has a longer gap between its blocks, or fewer blocks, than chance allows.
 * 3. It fails if a node made a block and still reported afterwards that it was bootstrapping.
 * 4. A gap or a shortfall that is only suspicious gives a warning.
 */

import * as v from "valibot";
import { sum } from "../core/statistics/sum.ts";
import type { RunEvent } from "../model/events/events.ts";
import { foldLeaders, NO_LEADER } from "../model/evidence/folds/leaders.ts";
import {
  foldLeading,
  type Leading,
  type LeadingGap,
  PROVEN,
  type Shortfall,
  whyUnknown,
} from "../model/evidence/folds/leading.ts";
import { findWindow, slotStart, type Window } from "../model/evidence/folds/window.ts";
import { atTime, counted, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { bootstrapMs } from "../model/node/chain-definition.ts";
import { fullOccupancy } from "../model/stake.ts";
import { TWIN } from "../model/twins.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { chance } from "../plan/shown.ts";
import { notJudged, suspectsIn } from "./judging/judgements.ts";
import { judgeViolations } from "./judging/violations.ts";
import { foldWipes } from "./judging/wipes.ts";
import { standingCheck } from "./kind.ts";
import { LEADERSHIP_RULES } from "./leadership.rules.ts";

const schema = v.strictObject({
  /**
   * Highest probability that a healthy network fails by chance, for each of the check's two statistical tests; 1e-6 if
   * it is left out.
   */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1))),
});

/** Expects that every node with stake makes blocks while it is online, and none while it is bootstrapping. */
export const leadership = standingCheck<typeof schema>({
  kind: "leadership",
  rule: "every node with stake makes blocks",
  rules: LEADERSHIP_RULES,
  options: schema,
  // A busy machine can fail this check: a slow node skips its slot if another block for that slot arrives before it
  // starts its own.
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    // There are two tests: the gaps between a node's blocks, and the number of its blocks.
    falseAlarm: ({ falseAlarm = PROVEN }) => 2 * falseAlarm,
    describe: ({ falseAlarm = PROVEN }) => [
      `every node with stake makes blocks (false-alarm probability ${falseAlarm})`,
    ],
  },

  observing: {
    suspects: suspectsIn((evidence, window, { falseAlarm = PROVEN }) => {
      if (whyUnknown(evidence) !== null) return null;
      const open = foldLeading(evidence, window).gaps.filter((one) => one.isOpen && one.chance > falseAlarm);
      if (open.length === 0) return null;
      const slots = Math.max(...open.map(({ share }) => Math.log(falseAlarm) / Math.log1p(-share)));
      // Allow three times as long: the chain is slower without the suspect's blocks, and real nodes lose some blocks.
      const forMs = (3 * slots * window.slotMs) / fullOccupancy(evidence);
      return { nodes: open.map(({ node }) => node), forMs, alsoAfterSteps: true };
    }),
  },

  judge(evidence, { falseAlarm = PROVEN }) {
    const search = findWindow(evidence.events);
    if ("missing" in search) return notJudged(search.missing);
    const unknown = whyUnknown(evidence);
    return unknown === null ? judge(evidence, search.window, falseAlarm) : notJudged(unknown);
  },

  results: {
    toJudge: "run for more blocks, so that each node with stake can lead",
    isPartial: ({ figures }, { topology }) =>
      Number(figures["leaders"]) < topology.nodes.length - (topology.sharedStake ? 2 : 0),
    figures: () => ["leaders", "blocks"],
    kindsOfViolation: ({ violations = [] }) => [
      ...new Set(
        violations.map(({ kind, fields: { after = "nothing" } }) =>
          after === "nothing" ? kind : `${kind} after its ${after}`,
        ),
      ),
    ],
  },
});

function judge(evidence: Evidence, window: Window, falseAlarm: number): Judgement {
  const leading = foldLeading(evidence, window);
  const { led, gaps } = leading;
  if (led.size === 0) return notJudged(`no block of the judged slots has a known leader (${NO_LEADER})`);
  const findingOf = (gap: LeadingGap) => gapViolation(gap, evidence.events, window);
  // Skip the nodes with a proven gap, because that already explains their low number of blocks.
  const rare = leading.shortfalls.filter(
    ({ node }) => !gaps.some((one) => one.node === node && one.chance <= falseAlarm),
  );
  const rareViolation = (shortfall: Shortfall) => shortfallViolation(shortfall, window);
  const staked = evidence.plan.topology.nodes.filter(({ stake }) => stake > 0);
  const without = staked.filter(({ name }) => !led.has(name)).map(({ name }) => name);
  const blocks = sum(led.values());
  return judgeViolations(evidence, {
    facts:
      without.length === 0
        ? `all ${counted(staked.length, "node")} with stake made blocks, ${blocks} in all`
        : `${staked.length - without.length} of ${counted(staked.length, "node")} with stake made blocks; ${whyNoBlocks(evidence, without)}`,
    figures: { leaders: led.size, blocks },
    violations: [
      ...gaps.filter((one) => one.chance <= falseAlarm).map(findingOf),
      ...rare.filter((one) => one.chance <= falseAlarm).map(rareViolation),
      ...earlyBlocks(evidence.events, window),
    ],
    warnings: [
      ...gaps.filter((one) => one.isOpen && one.chance > falseAlarm).map(findingOf),
      ...rare.filter((one) => one.chance > falseAlarm && one.chance <= ODD).map(rareViolation),
      ...(bootstrapMs(evidence.plan) > 0 ? [] : unready(leading)),
    ],
  });
}

/** Explains why it isn't a violation that these nodes made no known block. */
function whyNoBlocks({ plan: { topology } }: Evidence, without: readonly string[]): string {
  const twins = topology.sharedStake ? topology.nodes.slice(0, TWIN.index + 1).map(({ name }) => name) : [];
  const reasons: string[] = [];
  if (without.some((name) => twins.includes(name)))
    reasons.push(`${names(twins)} share a stake, which hides who leads`);
  if (without.some((name) => !twins.includes(name))) reasons.push("the others had too few chances to tell");
  return reasons.join("; ");
}

/** A gap must last this long, in ms, to count as permanent. A shorter one may be open only because the run ended. */
const FOR_GOOD_MS = 30_000;

function gapViolation(gap: LeadingGap, events: readonly RunEvent[], window: Window): Violation {
  const { node, fromSlot, toSlot, slots, isOpen } = gap;
  const made = foldLeaders(events);
  const own = events.filter((event) => event.type === "block.seen" && made.get(event.block)?.leaders.includes(node));
  const ledAt = own.findLast((event) => event.type === "block.seen" && event.slot < fromSlot)?.t;
  const starts = events.filter((event) => event.type === "node.started" && event.node === node);
  const restart = starts.slice(1).find(({ t }) => t > (ledAt ?? Number.POSITIVE_INFINITY));
  // A restart in the second half of a gap isn't its cause.
  const isAfterRestart = restart !== undefined && restart.t < slotStart(window, (fromSlot + toSlot) / 2);
  const atMs = isAfterRestart ? restart.t : slotStart(window, fromSlot);
  const isWiped = foldWipes(events).some(
    (wipe) => wipe.node === node && wipe.isEmpty && wipe.from <= atMs && atMs <= wipe.to,
  );
  const after = isAfterRestart ? (isWiped ? "wipe" : "restart") : ledAt === undefined ? "start" : "nothing";
  const since = {
    restart: `after its restart ${atTime(atMs)}`,
    wipe: `after it started with an empty disk ${atTime(atMs)}`,
    start: "after its start",
    nothing: `from slot ${fromSlot} on`,
  };
  const until = isOpen ? "" : ` until slot ${toSlot}`;
  const isForGood = isOpen && (toSlot - fromSlot) * window.slotMs >= FOR_GOOD_MS;
  return {
    kind: "stopped-leading",
    node,
    // A busy machine can excuse a temporary gap, because a slow node skips slots. It can't excuse a permanent one.
    ...(isForGood ? { atMs } : { lateSinceMs: atMs, atMs: slotStart(window, toSlot) }),
    text: `${node} made no block ${since[after]}${until}, while it followed the chain and others won ${counted(slots, "slot")} (by chance: ${chance(gap.chance)})`,
    fields: { after, slots, recovered: !isOpen },
  };
}

/** A node gets a warning if the probability of making so few blocks is at most this. */
const ODD = 1e-4;

function shortfallViolation(shortfall: Shortfall, window: Window): Violation {
  const { node, fromSlot, toSlot, slots, led } = shortfall;
  const expected = Math.round(shortfall.expected);
  return {
    kind: "leads-too-rarely",
    node,
    // Let a busy machine excuse this, because a node that lacks CPU time skips slots that it has won.
    lateSinceMs: slotStart(window, fromSlot),
    atMs: slotStart(window, toSlot),
    text: `${node} made a block in only ${led} of the ${slots} won slots in which it followed the chain, but its stake should win about ${expected} (by chance: ${chance(shortfall.chance)})`,
    fields: { slots, led, expected },
  };
}

/**
 * The longest delay until the run learns that a node is online. The node reports its state late, and the run only polls
 * it.
 */
const ONLINE_WITHIN_MS = 10_000;

/** Finds nodes that made a block although they said afterwards that they were still bootstrapping. */
function earlyBlocks(events: readonly RunEvent[], window: Window): readonly Violation[] {
  const made = foldLeaders(events);
  const bootstrapping = new Map<string, { readonly since: number; slot?: number }>();
  const found = new Map<string, Violation>();
  for (const event of events) {
    if (event.type === "node.started") bootstrapping.set(event.node, { since: event.t });
    if (event.type === "node.online" || event.type === "node.ended") bootstrapping.delete(event.node);
    if (event.type === "block.seen") {
      for (const start of (made.get(event.block)?.leaders ?? []).flatMap((node) => bootstrapping.get(node) ?? [])) {
        if (slotStart(window, event.slot) > start.since) start.slot ??= event.slot;
      }
    }
    if (event.type !== "chain.view") continue;
    const { node, t } = event;
    const slot = bootstrapping.get(node)?.slot;
    if (slot === undefined || found.has(node) || t < slotStart(window, slot) + ONLINE_WITHIN_MS) continue;
    const text = `${node} made a block in slot ${slot}, but still said that it was bootstrapping ${atTime(t)}`;
    found.set(node, { kind: "led-while-bootstrapping", node, atMs: slotStart(window, slot), text, fields: { slot } });
  }
  return [...found.values()];
}

/** Bootstrapping takes a few blocks on a healthy node. A patch may prolong it on purpose, so it only gets a warning. */
const BOOTSTRAP_SLOTS = 20;

function unready({ bootstrapping, led }: Leading): readonly Violation[] {
  const nodes = [...bootstrapping].flatMap(([node, slots]) => (slots > BOOTSTRAP_SLOTS && !led.has(node) ? node : []));
  if (nodes.length === 0) return [];
  const text = `${names(nodes)} followed the chain, but stayed in bootstrapping and so made no blocks`;
  return [{ kind: "kept-bootstrapping", node: nodes[0], text, fields: { nodes: nodes.length } }];
}
