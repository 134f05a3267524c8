/** The procedures that the test peer's cases follow. */

import { formatDuration } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventData } from "../../model/events/events.ts";
import { timeOfLine } from "../../model/logs/log-text.ts";
import type { Damage, DownloadAnswer, ForgedFlaw, Material, PeerLink, PeerRules, Way } from "../../model/peer.ts";
import type { RunContext } from "../../model/run-context.ts";
import { type Bridge, type PeerEnd, TAKES_MS, untested, within } from "./bridge.ts";

/** The objects that a case works with. */
export interface Bench {
  readonly ctx: RunContext;
  readonly rules: PeerRules;
  readonly target: PeerEnd;
  readonly bridge: Bridge;
  readonly random: Random;
  /** The number of consecutive cases in which the node under test logged no known reason for rejecting the block. */
  unexplained: number;
  /** Opens one more connection to the node under test, which sees that connection as a different peer. */
  join(): Promise<PeerLink>;
}

export type Result = Pick<EventData<"peer.tried">, "outcome" | "said" | "block" | "isCopy" | "isFromLog" | "defect">;
export type Trial = (bench: Bench, by: Way) => Promise<Result>;

/** A line appears in a node's log within this time. */
const LOGGED_MS = 3_000;
/**
 * After this many cases without a known log line, the build probably words its log differently, so the test peer stops
 * waiting for such lines.
 */
const MAX_UNEXPLAINED = 3;
/** The time in a node's log can differ from the run's by this much. */
const LOG_CLOCK_MS = 250;
/**
 * The honest peer answers this much later than the faulty one, so that a node which takes the first answer gets the
 * faulty one.
 */
const HONEST_DELAY_MS = 200;
const ANNOUNCES = 4;

/** Returns the newest block of the target whose slot is over, and its parent. */
async function materialOf({ ctx, target, bridge, random }: Bench): Promise<Material> {
  for (;;) {
    const over = Math.floor((ctx.clock.now() - ctx.chainStart) / ctx.plan.consensus.slotMs - 0.25);
    const found = [];
    for await (const outline of target.chain()) if (outline.slot < over && found.push(outline) === 2) break;
    const [block, parent] = found;
    if (block && parent) {
      const forkDigest = await target.forkDigest();
      return { block: await target.fetch(block), parent: await target.fetch(parent), random, forkDigest };
    }
    await bridge.withheld(1, () => true);
    await bridge.level(0);
    await ctx.clock.sleep(ctx.plan.consensus.slotMs, ctx.signal);
  }
}

/** Returns a function that yields the lines which the target logs from now on. */
function newLines({ ctx, target }: Bench): () => readonly string[] {
  const next = ctx.cluster.followLog?.(target.name) ?? (() => []);
  Array.from(next());
  const lines: string[] = [];
  return () => {
    for (const line of next()) lines.push(line);
    return lines;
  };
}

/** Offers a new block with one flaw. */
export const forged =
  (flaw: ForgedFlaw): Trial =>
  async (bench, by) => {
    const { ctx, rules, target } = bench;
    const material = await materialOf(bench);
    const offer = must(rules.forges[flaw], `the flaw ${flaw}`).make(material);
    const { id: block, reason } = offer;
    const lines = reason ? newLines(bench) : () => [];
    const since = ctx.wallAtStart + ctx.clock.now() - LOG_CLOCK_MS;
    // In a download, put a valid block before the invalid one. A node asks all its peers at once, and logs an error
    // about a download's first block only if our answer arrives last.
    await target.send(by, by === "download" ? [rules.offerOf(material.block), offer] : [offer], material.block);
    const isLogged = (pattern: RegExp) => lines().some((line) => pattern.test(line));
    // A line about an earlier case may arrive late, and must not count against the node.
    const blamesProof = () =>
      lines().some((line) => rules.proofReason?.test(line) && (timeOfLine(line) ?? since) >= since);
    if (reason) {
      const ms = bench.unexplained < MAX_UNEXPLAINED ? LOGGED_MS : 0;
      const isExplained = await within(ctx, ms, async () => isLogged(reason) || blamesProof());
      bench.unexplained = isExplained ? 0 : bench.unexplained + 1;
    }
    if (await target.has(block)) return { outcome: "invalid-block-taken", said: "took it", block };
    if (!reason && (await target.isFinal(material.block.slot))) {
      const said = `${target.name} refuses any rival of a final block, so the test needs a larger securityParam`;
      return { outcome: "untested", said, block };
    }
    if (!reason) return { outcome: "passed", said: "refused it", block };
    const isFromLog = true;
    if (isLogged(reason)) return { outcome: "passed", said: "refused it for that flaw", block, isFromLog };
    if (!blamesProof()) {
      return {
        outcome: "untested",
        said: `the log of ${target.name} doesn't say why it refused the block`,
        block,
        isFromLog,
      };
    }
    return { outcome: "rule-skipped", said: "refused it only for its leader's proof", block, isFromLog };
  };

const travels = ({ rules }: Bench, by: Way): Parameters<Bridge["withheld"]>[1] => {
  return (block) => rules.offerOf(block)[by] !== undefined;
};
const refusedTrue = (what: string): Result => ({
  outcome: "true-block-refused",
  said: `didn't take ${what} within ${formatDuration(TAKES_MS)}`,
});

/** Offers a corrupted copy of a block that the node hasn't seen, and then the valid original. */
export const damaged =
  (damage: Damage): Trial =>
  async (bench, by) => {
    const { rules, target, bridge } = bench;
    const block = must((await bridge.withheld(1, travels(bench, by)))[0], "a true block");
    const copy = { block: block.id, isCopy: true } as const;
    const offer = must(rules.damages[damage], `the damage ${damage}`)(block);
    if (!offer) return { outcome: "inapplicable", said: `the blocks of ${target.name} have no such field` };
    await target.send(by, [offer], block);
    if (await target.has(block.id)) return { outcome: "invalid-block-taken", said: "took it", ...copy };
    if (!(await target.takes(by, block))) return { ...refusedTrue("the true block after it"), ...copy };
    // A slow node may have accepted the copy after that check. Both blocks have the same id, so compare the bytes.
    const served = await target.link.download(block.id, [block.parent]);
    if (served?.some((bytes) => bytes === offer.download))
      return { outcome: "invalid-block-taken", said: "took it", ...copy };
    return { outcome: "passed", said: "refused it, and took the true block", ...copy };
  };

/**
 * Offers a corrupted copy of a block. The node then learns of the valid original only as the parent of a later block.
 */
export const damagedBeforeChild: Trial = async (bench) => {
  const { ctx, rules, target, bridge } = bench;
  const blocks = await bridge.withheld(2, travels(bench, "gossip"));
  const [block, child] = [must(blocks[0], "a true block"), must(blocks[1], "its child")];
  const copy = { block: block.id, isCopy: true } as const;
  await target.send("gossip", [must(rules.damages["damaged-signature"]?.(block), "a damaged copy")], block);
  if (await target.has(block.id)) return { outcome: "invalid-block-taken", said: "took it", ...copy };
  const answer = { blocks: blocks.map(({ bytes }) => bytes), ending: "end" } as const;
  for (const { id: want } of blocks) await target.link.prepare({ want, ...answer });
  await target.send("gossip", [rules.offerOf(child)], child);
  if (!(await within(ctx, TAKES_MS, () => target.has(child.id)))) return { ...refusedTrue("the true chain"), ...copy };
  return { outcome: "passed", said: "refused it, and downloaded the true block", ...copy };
};

export interface Fault {
  /** The number of valid blocks that the node has to download. */
  readonly count: 1 | 2;
  /** Set if the faulty peer gives its faulty answer to every download, not only to the first. */
  readonly lasts?: true;
  answer(blocks: readonly string[]): Pick<DownloadAnswer, "blocks" | "ending">;
}

/** Lets the node download valid blocks from two peers. The faulty peer answers first, and the honest one later. */
export const troubled =
  ({ count, lasts, answer }: Fault): Trial =>
  async (bench) => {
    const { ctx, target, bridge } = bench;
    const blocks = await bridge.withheld(count, () => true);
    const last = must(blocks.at(-1), "a true block");
    const bytes = blocks.map((block) => block.bytes);
    const link = await bench.join();
    try {
      const faulty = [link, answer(bytes)] as const;
      const honest = [target.link, { blocks: bytes, ending: "end", delayMs: HONEST_DELAY_MS }] as const;
      const want = await target.announce(last, faulty, honest);
      const isOver = async () => ["sent", "overread"].includes(await link.fateOf(want));
      if (!(await within(ctx, TAKES_MS, isOver))) throw untested(`${target.name} didn't download from the faulty peer`);
      if ((await link.fateOf(want)) === "overread") {
        return { outcome: "limit-ignored", said: "read on beyond the limit of a message" };
      }
      // A node may wait for the next announcement before it tries again, so the honest peer makes several.
      for (let round = 0; round <= ANNOUNCES; round++) {
        if (await within(ctx, round === 0 ? 2 * HONEST_DELAY_MS : TAKES_MS / ANNOUNCES, () => target.has(last.id))) {
          return { outcome: "passed", said: "got the blocks" };
        }
        if (round < ANNOUNCES) await target.announce(last, honest, ...(lasts ? [faulty] : []));
      }
      return refusedTrue("the blocks of the honest peer");
    } finally {
      await link.close();
    }
  };

/** Asks the node for a block that it has just served, but with an invalid list of known blocks. */
export const requested =
  (known: (randomId: () => HeaderId) => readonly HeaderId[]): Trial =>
  async (bench) => {
    const { block } = await materialOf(bench);
    const others = known(() => Buffer.from(bench.random.bytes(32)).toString("hex"));
    const served = await bench.target.link.download(block.id, [block.parent, ...others]);
    if (served) return { outcome: "limit-ignored", said: "served it" };
    // Check that the node still serves a valid request. If it dropped every request, its refusal of the invalid one
    // would prove nothing.
    await bench.target.fetch(block);
    return { outcome: "passed", said: "refused it" };
  };
