/** Rules for what a node's routes and streams say about its chain. */

import { sumBy } from "../../core/statistics/sum.ts";
import type { EventOf } from "../../model/events/events.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import type { RuleId } from "../all-rules.ts";
import { type Connection, connectionsOf } from "./connections.ts";
import { keepsPlan } from "./consensus.ts";
import { ancestorAt, breach, cameWithOnline, type Facts, type Life, lifeOf, runningMs, short } from "./facts.ts";

type Mismatch = EventOf<"chain.mismatch">;

const MISMATCHES: Readonly<Record<Mismatch["about"], { kind: RuleId; did(found: Mismatch): string }>> = {
  headers: {
    kind: "headers-differ",
    did: ({ block, said, seen }) =>
      `listed ${said} among the headers from ${short(block)}, but its blocks show ${seen}`,
  },
  "final-blocks": {
    kind: "final-blocks-differ",
    did: ({ said, seen }) => `listed ${said} among its final blocks by slot, but its chain has ${seen}`,
  },
  "missing-block": {
    kind: "block-vanished",
    did: ({ block, seen }) => `didn't have block ${short(block)}, which its own chain has at ${seen}`,
  },
  "changed-block": {
    kind: "block-changed",
    did: ({ block, said, seen }) => `served block ${short(block)} with ${said}, but it was first seen with ${seen}`,
  },
  "better-branch": {
    kind: "better-branch-ignored",
    did: ({ block, said, seen }) => `knew the better branch ${short(block)} at ${seen}, but stayed on ${said}`,
  },
  "own-clock": {
    kind: "tip-ahead-of-clock",
    did: ({ block, said, seen }) => `had block ${short(block)} of ${seen} as its tip, but its clock showed ${said}`,
  },
};

/** The routes for headers, blocks, branches and the time agree with the node's chain. */
export function* routesAgree(facts: Facts): Iterable<Violation> {
  facts.tally(sumBy(facts.all("chain.audited"), ({ answers }) => answers));
  for (const found of facts.all("chain.mismatch")) {
    const { about, part, block, said, seen } = found;
    const life = lifeOf(facts, found);
    // Skip two mismatches that may be harmless: another choice of branch if the node has other consensus settings than
    // the plan, and a tip ahead of the node's clock if that clock may have been set back.
    if (about === "better-branch" && !(life && keepsPlan(facts, life))) continue;
    if (about === "own-clock" && (facts.isAttached || facts.all("machine.clock").length > 0)) continue;
    // Ignore missing blocks of a node that is stopping, because it may have closed its database already.
    if ((about === "missing-block" || about === "final-blocks") && wasEnding(life, found)) continue;
    const { kind, did } = MISMATCHES[about];
    yield breach(kind, found, `${did(found)} (${atTime(found.t)})`, { block, said, seen, ...(part && { part }) });
  }
}

/** A node doesn't answer a valid request with a server error. */
export function* noServerErrors(facts: Facts): Iterable<Violation> {
  for (const erred of facts.all("node.erred")) {
    const { route, status, text, t } = erred;
    if (wasEnding(lifeOf(facts, erred), erred)) continue;
    yield breach("server-error", erred, `answered ${route} with status ${status} ${atTime(t)}: ${text}`, {
      route,
      status,
      said: text,
    });
  }
}

/** A node keeps its stream of final blocks open for as long as it runs. */
export function* streamsStayOpen(facts: Facts): Iterable<Violation> {
  // Skip this rule for nodes that the run didn't start, because the network between them and the runner can break a
  // stream.
  if (facts.isAttached) return;
  for (const closed of facts.all("finals.closed")) {
    if (wasEnding(lifeOf(facts, closed), closed)) continue;
    yield breach("final-stream-broke", closed, `ran on, but its stream of final blocks broke ${atTime(closed.t)}`, {});
  }
}

function wasEnding(life: Life | undefined, { t }: { readonly t: number }): boolean {
  return life?.ended !== undefined && life.ended.t - t < GRACES.ending.ms;
}

/** A block that a node shows as final must be in its stream after this long. */
export const STREAMED_WITHIN_MS = 3_000;

type Stream = Connection<"finals">;

/** The stream of final blocks has each block that becomes final: once, in order, and with its height. */
export function* streamsAreWhole(facts: Facts): Iterable<Violation> {
  const { all } = facts;
  for (const stream of connectionsOf(facts, all("finals.opened"), all("finals.streamed"), all("finals.closed"))) {
    facts.tally(stream.lines.length);
    const mismatches = [...wrongHeights(facts, stream)];
    yield* mismatches;
    // Stop after a wrong height, because the other rules would report it again as a gap, a repeat or another branch.
    if (mismatches.length > 0) continue;
    yield* wrongLines(facts, stream);
    yield* gaps(facts, stream);
  }
}

function* wrongHeights({ blocks }: Facts, { lines }: Stream): Iterable<Violation> {
  for (const line of lines) {
    const { block, height, t } = line;
    const actual = blocks.get(block)?.height ?? height;
    if (actual === height) continue;
    const did = `streamed ${short(block)} as final with the height ${height} ${atTime(t)}, but that block is at height ${actual}`;
    yield breach("final-stream-wrong", line, did, { block, height, actual });
  }
}

function* wrongLines(facts: Facts, { life, lines }: Stream): Iterable<Violation> {
  const { views } = life;
  let next = 0;
  for (const [i, line] of lines.entries()) {
    const { block, height, t } = line;
    const after = lines[i - 1]?.height;
    if (after !== undefined && height <= after) {
      const did = `streamed the final block at height ${height} after that at height ${after} ${atTime(t)}`;
      yield breach("final-stream-repeat", line, did, { height, after });
      continue;
    }
    while (next < views.length && (views[next]?.libHeight ?? -1) < height) next++;
    const final = views[next] && ancestorAt(facts, views[next]?.lib ?? "", height);
    if (final !== undefined && final !== block) {
      const did = `streamed ${short(block)} as final at height ${height} ${atTime(t)}, but its chain has ${short(final)} there`;
      yield breach("final-stream-wrong", line, did, { block, height, final });
    }
    const lastBelow = views[next - 1];
    const finalHeight =
      lastBelow && (lastBelow.askedAt ?? lastBelow.t) > t + STREAMED_WITHIN_MS
        ? (lastBelow.libHeight ?? height)
        : height;
    if (finalHeight < height && !facts.isAttached) {
      const did = `streamed height ${height} as final ${atTime(t)}, but its last final block was still at height ${finalHeight} later`;
      // Let a busy machine excuse this. Older runs don't record when they queried the node, so its answer can look
      // later than it was.
      yield { ...breach("final-stream-early", lastBelow ?? line, did, { block, height }), lateSinceMs: t };
    }
  }
}

function* gaps(facts: Facts, { life, lines, opened, closed }: Stream): Iterable<Violation> {
  if (!opened) return;
  const base = facts.blocks.get(opened.lib)?.height ?? life.views.find(({ lib }) => lib === opened.lib)?.libHeight;
  let reached = base ?? lines[0]?.height;
  if (reached === undefined) return;
  for (const line of lines) {
    if (line.height > reached + 1) yield gap(life, line, reached + 1, line.height - 1);
    reached = Math.max(reached, line.height);
  }
  // Don't require timely lines from a node that the run didn't start, because a gateway in front of it may buffer them.
  if (facts.isAttached) return;
  const to = Math.min(closed?.t ?? facts.events.at(-1)?.t ?? 0, life.ended?.t ?? Number.POSITIVE_INFINITY);
  const due = life.views.filter(({ t }) => runningMs(life, { from: t, to }) >= STREAMED_WITHIN_MS);
  const streamed = reached;
  const first = due.find(({ libHeight }) => (libHeight ?? 0) > streamed);
  const last = due.at(-1)?.libHeight ?? 0;
  if (!first || last <= streamed) return;
  yield {
    ...gap(life, { node: life.node, t: first.t + STREAMED_WITHIN_MS }, streamed + 1, last),
    lateSinceMs: first.t,
  };
}

function gap(life: Life, at: { readonly node: string; readonly t: number }, from: number, to: number): Violation {
  const online = life.views.findIndex((view) => cameWithOnline(life, view));
  const [before, after] = [life.views[online - 1], life.views[online]];
  const onGoingOnline = (before?.libHeight ?? from) < from && to <= (after?.libHeight ?? 0);
  const blocks = from === to ? `block at height ${from}` : `blocks at heights ${from} to ${to}`;
  const when = onGoingOnline ? ", which became final when it went online" : "";
  const did = `left the ${blocks} out of its stream of final blocks ${atTime(at.t)}${when}`;
  return breach("final-stream-gap", at, did, { from, to, onGoingOnline });
}
