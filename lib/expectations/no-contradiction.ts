/**
 * Decides whether a node contradicted itself:
 *
 * 1. The check fails if a leader signed two blocks for one slot, unless it reached the slot twice and couldn't remember
 *    its first block.
 * 2. It fails if the run recorded a report of a node that the node's own blocks contradict.
 * 3. It is inconclusive if no node reported its chain.
 */

import type { HeaderId } from "../model/chain/types.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import type { SeenEvent } from "../model/evidence/folds/chain.ts";
import { foldLeaders } from "../model/evidence/folds/leaders.ts";
import { atTime, counted, names } from "../model/evidence/text.ts";
import type { Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { listed, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { withViolations } from "./judging/violations.ts";
import { foldWipes, type Wipe } from "./judging/wipes.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { NO_CONTRADICTION_RULES } from "./no-contradiction.rules.ts";

/**
 * Expects that no node contradicts itself: it must not sign two blocks for one slot, or report a height that its own
 * blocks contradict. Covers the whole run. A contradiction is proof in itself, so none is allowed.
 */
export const noContradiction: BuiltInExpectation<typeof noOptions> = {
  kind: "no-contradiction",
  rule: "no leader signs two blocks for one slot, and no node contradicts its own blocks",
  rules: NO_CONTRADICTION_RULES,
  options: noOptions,
  comes: "always",
  needsChain: true,
  dependsOnPace: false,

  observing: {
    alarm: () => (event) => event.type === "node.contradiction",
  },

  judge: withViolations(({ events, fails }) => {
    const signed = signedBlocks(events);
    const equivocations = equivocationsAmong(signed, events);
    const statements = events.filter((event) => event.type === "node.contradiction");
    const reports = events.filter((event) => event.type === "chain.view").length;
    const figures = {
      equivocations: equivocations.length,
      contradictions: statements.length,
      blocks: signed.length,
      looks: reports,
    };
    const limits = { equivocations: 0, contradictions: 0 };
    const twice = equivocations.filter((one) => fails(equivocationViolation(one)));
    const untrue = statements.filter((one) => fails(statementViolation(one)));
    if (twice.length + untrue.length > 0) {
      const facts = [
        ...offenders(twice, ({ leader }) => leader, "signed two blocks for one slot", "slot"),
        ...offenders(untrue, ({ node }) => node, "made false statements about the chain", "time"),
      ];
      const findings = listed([...twice.map(equivocationText), ...untrue.map(statementText)]);
      return { outcome: "failed", summary: facts.join("; "), figures, limits, findings };
    }
    if (reports === 0) return { ...undecided("no node reported its chain"), figures };
    const summary =
      signed.length === 0
        ? `no contradiction in ${counted(reports, "status report")}; no block was checked, because none has a known leader`
        : `${counted(signed.length, "signed block")} and ${counted(reports, "status report")} were checked, with no contradiction`;
    return { outcome: "passed", summary, figures, limits, findings: [] };
  }),

  results: {
    figures: () => ["equivocations", "contradictions", "blocks", "looks"],
    topics: ["contradictions"],
  },
};

/** Returns a sentence such as `validator-1 signed two blocks for one slot, 3 slots`, if anything was found. */
function offenders<T>(found: readonly T[], who: (one: T) => string, did: string, noun: string): readonly string[] {
  if (found.length === 0) return [];
  return [`${names(found.map(who))} ${did}, ${counted(found.length, noun)}`];
}

function equivocationViolation(one: Equivocation): Violation {
  const { leader: node, slot, blocks } = one;
  return violation("equivocation", equivocationText(one), { node }, { slot, blocks: blocks.length });
}

function statementViolation(one: EventOf<"node.contradiction">): Violation {
  const { node, t: atMs, about, said, seen } = one;
  return violation("false-statement", statementText(one), { node, atMs }, { about, said, seen });
}

function equivocationText({ leader, slot, blocks }: Equivocation): string {
  const each = blocks.map(
    ({ block, height, node, t }) => `${block} at height ${height}, first seen on ${node} ${atTime(t)}`,
  );
  return `${leader} signed ${blocks.length} blocks for slot ${slot}: ${each.join("; ")}`;
}

function statementText({ node, about, tip, said, seen, t }: EventOf<"node.contradiction">): string {
  if (about === "block") return `${node} reported ${tip} as its tip ${atTime(t)}, but ${seen}`;
  const what = about === "lib" ? `the last final block under its tip ${tip}` : `the ${about} of its tip ${tip}`;
  return `${node} reported ${what} as ${said} ${atTime(t)}, but its blocks show ${seen}`;
}

/** Maximum time from the creation of a block until an observer sees it, in ms, unless faults isolate its node. */
const SEEN_WITHIN_MS = 5_000;

/** Two or more blocks that one leader made for one slot. */
interface Equivocation {
  readonly leader: string;
  readonly slot: number;
  /** The conflicting blocks, in the order in which they were first seen. */
  readonly blocks: readonly SeenEvent[];
}

/** Returns the first sighting of each block whose leader is known. */
function signedBlocks(events: readonly RunEvent[]): readonly SeenEvent[] {
  const blocks = new Map<HeaderId, SeenEvent>();
  const made = foldLeaders(events);
  for (const event of events) {
    if (event.type !== "block.seen" || blocks.has(event.block)) continue;
    const leader = made.get(event.block)?.leaders[0];
    if (leader !== undefined) blocks.set(event.block, { ...event, leader });
  }
  return [...blocks.values()];
}

function equivocationsAmong(signed: readonly SeenEvent[], events: readonly RunEvent[]): readonly Equivocation[] {
  // For real nodes, take restarts into account: they don't store the slot of their last block, so they may sign it
  // again.
  const ends = events.some(({ type }) => type === "build.found" || type === "block.proposed")
    ? events.filter((event) => event.type === "node.ended")
    : [];
  const wipes = [...foldWipes(events), ...ends.map(({ node, t }) => ({ node, from: t, to: t }))];
  const offsets = events.filter((event) => event.type === "node.clock").filter(({ offsetMs }) => offsetMs !== 0);
  return [...Map.groupBy(signed, ({ slot, leader }) => `${slot}/${leader}`).values()].flatMap((blocks) => {
    const [first] = blocks;
    const last = blocks.at(-1);
    if (first?.leader === undefined || !last || first === last || inGoodFaith(first, last, wipes, offsets)) return [];
    return [{ leader: first.leader, slot: first.slot, blocks }];
  });
}

/**
 * Returns whether a leader may have signed twice for a slot without knowing: its clock was off, so it reached the slot
 * twice, and a wipe in between made it forget the first block.
 */
function inGoodFaith(
  first: SeenEvent,
  last: SeenEvent,
  wipes: readonly Wipe[],
  offsets: readonly EventOf<"node.clock">[],
): boolean {
  // A node that is restored from a snapshot within the same slot also forgets its first block, even with a correct
  // clock.
  const isRestored = ({ node, from, isRestore }: Wipe) =>
    isRestore && node === first.leader && from <= last.t && first.t <= from + SEEN_WITHIN_MS;
  if (wipes.some(isRestored)) return true;
  const own = offsets.filter(({ node, t }) => node === first.leader && t <= last.t);
  // Allow for the leader's clock being ahead, because other nodes don't accept its block until the slot begins.
  const ahead = own.reduce((most, { offsetMs }) => Math.max(most, offsetMs), 0);
  const forgot = wipes.some(
    ({ node, from, to }) => node === first.leader && from <= last.t && first.t <= to + ahead + SEEN_WITHIN_MS,
  );
  return own.length > 0 && forgot;
}
