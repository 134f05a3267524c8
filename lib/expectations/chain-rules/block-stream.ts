/**
 * The rules for a node's stream of new blocks. Each connection is judged separately, by comparing it with the node that
 * serves it.
 */

import { bytesToHex } from "../../core/bytes.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import type { HeaderId, TxHash } from "../../model/chain/types.ts";
import { slotStart } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import { type Connection, connectionsOf } from "./connections.ts";
import { chainsImprove, keepsPlan } from "./consensus.ts";
import { breach, type Facts, isOnlineAt, type Life, runningMs, short } from "./facts.ts";
import { STREAMED_WITHIN_MS } from "./routes.ts";

/**
 * A client counts as slow if it is this many blocks behind. A node buffers 16 blocks for a client, and drops older
 * ones. The difference is a margin for clocks that are ahead.
 */
const BACKLOG = 12;
/** A stream may be this far behind its node, and further for each transaction that the node must encode, in ms. */
const SILENCE_MS = { least: 10_000, perTransaction: 200 } as const;

type Stream = Connection<"blocks">;

/** Returns a short text that depends on these transactions and their order. */
export function digestOf(txs: readonly TxHash[]): string {
  return txs.length === 0 ? "" : short(bytesToHex(blake2b256(new TextEncoder().encode(txs.join()))));
}

/** The stream has each block that its node applies, on any branch: once, after its parent, and with the node's tip. */
export function* newBlocksAreStreamed(facts: Facts): Iterable<Violation> {
  const { all } = facts;
  const streams = connectionsOf(facts, all("blocks.opened"), all("blocks.streamed"), all("blocks.closed"));
  // If a stream shows a move to a worse tip, blame the stream only if no node really moved to a worse chain.
  const choosesWell = streams.length > 0 && [...chainsImprove({ ...facts, tally: () => undefined })].length === 0;
  for (const stream of streams) {
    facts.tally(stream.lines.length);
    yield* missingBlocks(facts, stream);
    yield* silence(facts, stream);
    yield* wrongLines(facts, stream, choosesWell);
    const { closed, life } = stream;
    if (closed?.by === "node" && endOf(facts, life) - closed.t > GRACES.stopping.ms)
      yield breach("block-stream-ended", closed, `ran on, but ended its stream of new blocks ${atTime(closed.t)}`, {});
  }
}

/**
 * Returns the time until which a node's process had to answer requests. The process needn't answer once it is asked to
 * stop.
 */
function endOf({ all, events }: Facts, { node, start, ended }: Life): number {
  const stop = all("node.stopped").find((one) => one.node === node && one.start === start);
  const askedAt = stop ? stop.t - stop.ms : Infinity;
  return Math.min(askedAt, ended?.t ?? Infinity, (all("chain.audited").at(-1) ?? events.at(-1))?.t ?? 0);
}

/**
 * Returns the blocks up to `id` that a stream must have delivered, newest first. A node applies each block after its
 * parent. So if a block descends from one for which `isGiven` is true, the node applied it while the stream was open.
 * The node may have received any other block before the stream opened.
 */
function owedUpTo({ blocks }: Facts, id: HeaderId, isGiven: (id: HeaderId) => boolean) {
  const owed = [];
  for (let at = id; !isGiven(at); ) {
    const block = blocks.get(at);
    if (!block) return [];
    owed.push(block);
    at = block.parent;
  }
  return owed;
}

function* missingBlocks(facts: Facts, stream: Stream): Iterable<Violation> {
  const { lines, opened } = stream;
  const all = new Set(lines.map(({ block }) => block));
  const streamed = new Set<HeaderId>();
  /** The blocks that the client has got, or knows that it has missed. */
  const given = new Set(opened ? [opened.tip] : []);
  let laggedAt = -Infinity;
  for (const [i, line] of lines.entries()) {
    const { block, t } = line;
    if (streamed.has(block))
      yield breach("block-stream-repeat", line, `streamed block ${short(block)} again ${atTime(t)}`, { block });
    streamed.add(block);
    given.add(block);
    if (mayHaveLagged(facts, stream, i)) laggedAt = t;
    for (const [role, id] of [["parent", line.parent] as const, ["tip", line.tip] as const]) {
      const owed = owedUpTo(facts, id, (one) => given.has(one));
      const [newest] = owed;
      for (const one of owed) given.add(one.block);
      if (!newest) continue;
      const said = `streamed block ${short(block)} with the ${role} ${short(id)} ${atTime(t)}`;
      if (all.has(id)) yield breach("block-stream-order", line, `${said}, but gave that ${role} only later`, { block });
      else if (slotStart(facts.slots, newest.slot) > laggedAt) {
        const did = `${said}, but its stream of new blocks never gave that ${role}`;
        yield breach("block-stream-gap", line, did, { block: id, height: newest.height, missing: owed.length });
      }
    }
  }
}

/**
 * Returns true if the node may have dropped blocks from its stream before this line, because the client was too slow.
 * The next lines then come from the node's full buffer, so their slots must have begun already.
 */
function mayHaveLagged(facts: Facts, { life, lines, closed }: Stream, at: number): boolean {
  const next = lines.slice(at, at + BACKLOG);
  const [first, last] = [next[0], next.at(-1)];
  if (!first || !last || next.some(({ slot }) => slotStart(facts.slots, slot) > first.t)) return false;
  return next.length === BACKLOG || Math.min(closed?.t ?? Infinity, endOf(facts, life)) - last.t < STREAMED_WITHIN_MS;
}

/** Finds a stream that stays open, but gives no more blocks. */
function* silence(facts: Facts, { life, lines, opened, closed }: Stream): Iterable<Violation> {
  if (!opened) return;
  const from = Math.max(opened.t, lines.at(-1)?.t ?? 0);
  const to = Math.min(closed?.t ?? Infinity, endOf(facts, life));
  const given = new Set([opened.tip, ...lines.map(({ block }) => block)]);
  const view = life.views.find(({ t, tip }) => t > from && !given.has(tip));
  const owed = view ? owedUpTo(facts, view.tip, (id) => given.has(id)) : [];
  const allowedMs = owed.reduce((ms, { txs }) => ms + txs.length * SILENCE_MS.perTransaction, +SILENCE_MS.least);
  if (!view || owed.length === 0 || runningMs(life, { from: view.t, to }) < allowedMs) return;
  const did = `had the tip ${short(view.tip)} ${atTime(view.t)}, but its stream of new blocks gave no more blocks`;
  const fields = { block: view.tip, height: view.height, missing: owed.length };
  yield { ...breach("block-stream-gap", { node: life.node, t: view.t + allowedMs }, did, fields), lateSinceMs: view.t };
}

function* wrongLines(facts: Facts, { life, lines }: Stream, choosesWell: boolean): Iterable<Violation> {
  const { blocks, plan, slots } = facts;
  const finals = new Map(life.views.filter((view) => isOnlineAt(life, view)).map(({ tip, lib }) => [tip, lib]));
  const knowsChoice = choosesWell && keepsPlan(facts, life);
  for (const [i, line] of lines.entries()) {
    const [block, tip, lib] = [line.block, line.tip, line.lib].map((id) => blocks.get(id));
    const wrong = (part: string, said: string | number, why: string) => {
      const did = `streamed block ${short(line.block)} with ${said} for the ${part} ${atTime(line.t)}, but ${why}`;
      return breach("block-stream-wrong", line, did, { part, block: line.block, said });
    };
    if (block && block.parent !== line.parent)
      yield wrong("parent", short(line.parent), `the block has ${short(block.parent)}`);
    if (block && block.slot !== line.slot) yield wrong("slot", line.slot, `the block has ${block.slot}`);
    // Compare the transactions only if the runner's copy has at least as many, because it omits those that it can't
    // decode.
    if (block && block.txs.length >= line.txs && digestOf(block.txs) !== line.digest) {
      const due = block.txs.length === line.txs ? "others, or another order" : block.txs.length;
      yield wrong("transactions", counted(line.txs, "item"), `the block has ${due}`);
    }
    if (tip && tip.slot !== line.tipSlot) yield wrong("tip's slot", line.tipSlot, `that tip has ${tip.slot}`);
    if (lib && lib.slot !== line.libSlot) yield wrong("final block's slot", line.libSlot, `that block has ${lib.slot}`);
    if (line.tip === line.parent) yield wrong("tip", short(line.tip), "the block extends that tip");
    // Skip blocks from the node's bootstrap phase, which has other finality rules. Their lines may arrive after it went
    // online.
    if (!life.online || slotStart(slots, line.slot) < life.online.t + STREAMED_WITHIN_MS) continue;
    const final = finals.get(line.tip) ?? line.lib;
    if (final !== line.lib && line.tip !== line.parent)
      yield wrong("final block", short(line.lib), `it reported ${short(final)} at the same tip`);
    const before = blocks.get(lines[i - 1]?.tip ?? "");
    if (!knowsChoice || !tip || !before || tip === before) continue;
    if (tip.height < before.height || (tip.height === before.height && plan.consensus.tieBreak === "first-seen"))
      yield wrong("tip", short(line.tip), `that chain is no longer than its previous one, ${short(before.block)}`);
  }
}
