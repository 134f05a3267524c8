/** The cases in which the peer downloads blocks, and compares them with the chain that the node's API shows. */

import { bytesToHex } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { counted } from "../../model/evidence/text.ts";
import type { BlockOutline } from "../../model/feed.ts";
import type { DownloadDefect } from "../../model/peer.ts";
import { untested } from "./bridge.ts";
import type { Bench, Result, Trial } from "./trials.ts";

/** The cases look at no more than this many of the newest blocks. */
const MOST_SURVEYED = 200;
/** A case waits for no more than this many new blocks. */
const MOST_AWAITED = 40;
/** A download from below the last final block starts at most this far below it. */
export const FINAL_BLOCKS = 4;

/** The newest blocks of the node's chain. */
interface Survey {
  /** The blocks, oldest first. */
  readonly chain: readonly BlockOutline[];
  /** The number of these blocks that are final. */
  readonly finals: number;
}

/** A download that the peer asks for. */
interface Request {
  /** The blocks that the node must serve, oldest first. The peer knows the parent of the first, and wants the last. */
  readonly path: readonly BlockOutline[];
  /** Further ids for the peer's list of known blocks. They go before and after the parent of the path's first block. */
  readonly before?: readonly HeaderId[];
  readonly after?: readonly HeaderId[];
  /** The number of blocks at the start of the path that the node may leave out, because the peer names a fork of them. */
  readonly optional?: number;
}

interface Mistake {
  readonly defect: DownloadDefect;
  /** The index in the path of the block that the mistake is about. */
  readonly at: number;
}

const DID: Readonly<Record<DownloadDefect, string>> = {
  refused: "served nothing from",
  omitted: "left out",
  misordered: "served later blocks before",
  repeated: "repeated",
  "final-repeated": "repeated its last final block,",
  foreign: "served a block that wasn't asked for, in the place of",
};

async function surveyOf({ target }: Bench): Promise<Survey> {
  const lib = await target.lastFinal();
  const chain: BlockOutline[] = [];
  for await (const block of target.chain()) if (chain.unshift(block) === MOST_SURVEYED) break;
  return { chain, finals: chain.findIndex(({ id }) => id === lib) + 1 };
}

/**
 * Waits until the node's chain is long enough.
 * @param lacking returns the number of blocks that are still missing
 */
async function grown(bench: Bench, lacking: (survey: Survey) => number): Promise<Survey> {
  const { bridge, target } = bench;
  for (let left = MOST_AWAITED; ; left--) {
    const survey = await surveyOf(bench);
    const missing = lacking(survey);
    if (missing <= 0) return survey;
    if (missing > left)
      throw untested(`${target.name} has too few final blocks, so the test needs a smaller securityParam`);
    await bridge.withheld(1, () => true);
    await bridge.level(0);
  }
}

/**
 * Finds the mistakes in one answer.
 * @param served for each block of the answer, its index in the path, or -1
 * @param from the index of the block that is due first
 */
function* mistakesIn(served: readonly number[], from: number): Iterable<Mistake> {
  let due = from;
  for (const [i, index] of served.entries()) {
    if (index < 0) yield { defect: "foreign", at: due };
    else if (index > due) yield { defect: served.includes(due, i) ? "misordered" : "omitted", at: due };
    else if (index < due) yield { defect: "repeated", at: index };
    due = Math.max(due, index + 1);
  }
}

/** Downloads a path in as many batches as the node needs, as a node that has been away does. */
async function download({ rules, target }: Bench, request: Request): Promise<Mistake[]> {
  const { path, before = [], after = [], optional = 0 } = request;
  const want = must(path.at(-1), "the wanted block").id;
  const mistakes: Mistake[] = [];
  for (let due = 0; due < path.length; ) {
    const known = [...before, must(path[due], "a block").parent, ...after];
    const ask = async () => (await target.link.download(want, known)) ?? [];
    // Retry once, because a node refuses a download while it is serving too many others.
    const answer = await ask().then((blocks) => (blocks.length > 0 ? blocks : ask()));
    if (answer.length === 0) return [...mistakes, { defect: "refused", at: due }];
    const served = answer.map((bytes) => path.findIndex((block) => rules.canRead({ ...block, bytes })));
    const first = must(served[0], "a served block");
    mistakes.push(...mistakesIn(served, first > due && first <= optional ? first : due));
    const last = Math.max(...served);
    if (last < due) break;
    due = last + 1;
  }
  return mistakes;
}

/**
 * Returns the first mistake in a download. A repeat of the last final block has the lowest priority, so that it can't
 * hide another mistake.
 */
async function mistakeOf(bench: Bench, request: Request, earlier: Survey): Promise<Mistake | undefined> {
  const mistakes = await download(bench, request);
  if (mistakes.length === 0) return undefined;
  const { path } = request;
  const { chain, finals } = await surveyOf(bench);
  const finalIn = ({ chain, finals }: Survey) => chain[finals - 1]?.slot ?? 0;
  // The last final block may have moved during the download.
  const wasLastFinal = (slot = -1) => finalIn(earlier) <= slot && slot <= finalIn({ chain, finals });
  const isOnChain = chain.some(({ id }) => id === path.at(-1)?.id);
  const counting = mistakes
    // A node drops a fork as soon as it can no longer win.
    .filter(({ defect }) => defect !== "refused" || isOnChain)
    .map(({ defect, at }): Mistake => {
      const isOnce = mistakes.filter((other) => other.at === at).length === 1;
      return {
        defect: defect === "repeated" && isOnce && wasLastFinal(path[at]?.slot) ? "final-repeated" : defect,
        at,
      };
    });
  const mistake = counting.find(({ defect }) => defect !== "final-repeated") ?? counting[0];
  // A node that serves no block at all may be bootstrapping, or the link may be broken.
  if (mistake?.defect === "refused") await bench.target.fetch(must(chain.at(-1), "the tip"));
  return mistake;
}

async function judged(bench: Bench, survey: Survey, requests: readonly Request[]): Promise<Result> {
  let result: Result = { outcome: "passed", said: `served ${counted(requests.length, "download")} correctly` };
  for (const request of requests) {
    const mistake = await mistakeOf(bench, request, survey);
    if (!mistake) continue;
    const { defect, at } = mistake;
    const { path } = request;
    const place = at < path.length ? `block ${at + 1} of ${path.length} (slot ${path[at]?.slot})` : "the end";
    result = { outcome: "download-wrong", defect, said: `${DID[defect]} ${place}` };
    if (defect !== "final-repeated") break;
  }
  return result;
}

/**
 * Asks for the blocks that follow a final block. A node stores final blocks separately from those that can still
 * change.
 */
export const afterFinalBlocks: Trial = async (bench) => {
  const { k } = bench.ctx.plan.consensus;
  const survey = await grown(bench, ({ chain, finals }) =>
    finals > FINAL_BLOCKS ? 0 : Math.max(1, k + FINAL_BLOCKS + 1 - chain.length),
  );
  const { chain, finals } = survey;
  const from = finals - FINAL_BLOCKS;
  const older = must(chain[from - 1], "a final block").parent;
  return await judged(bench, survey, [
    { path: chain.slice(from, finals - 1) },
    { path: chain.slice(from, finals) },
    { path: chain.slice(finals - 1) },
    { path: chain.slice(from), before: [unknownId(bench)], after: [older] },
  ]);
};

/**
 * Asks for blocks that aren't final. The downloads start at the last final block, start at a later block, and start or
 * end on a fork.
 */
export const afterRecentBlocks: Trial = async (bench) => {
  const survey = await grown(bench, ({ chain }) => 3 - chain.length);
  const { chain, finals } = survey;
  const older = must(chain.at(-3), "a block").parent;
  return await judged(bench, survey, [
    { path: chain.slice(Math.min(finals, chain.length - 1)) },
    { path: chain.slice(-2), before: [unknownId(bench)], after: [older] },
    ...(await acrossFork(bench, survey)),
  ]);
};

/** Asks for the chain from its genesis, or for its newest blocks if it is very long. */
export const wholeChain: Trial = async (bench) => {
  const survey = await grown(bench, ({ chain }) => 1 - chain.length);
  return await judged(bench, survey, [{ path: survey.chain }]);
};

const unknownId = ({ random }: Bench) => bytesToHex(random.bytes(32));

/** Returns the requests for the newest fork that the run has seen, if the node has it. */
async function acrossFork({ ctx, target }: Bench, { chain }: Survey): Promise<Request[]> {
  const rivalOf = (block: HeaderId, parent: HeaderId) =>
    chain.findIndex((own) => own.parent === parent && own.id !== block);
  const seen = ctx.recorded
    ?.filter((event) => event.type === "block.seen" || event.type === "blocks.streamed")
    .findLast(({ block, parent }) => rivalOf(block, parent) > 0);
  const fork = seen && (await target.outline(seen.block));
  if (!fork) return [];
  const from = rivalOf(fork.id, fork.parent) - 1;
  return [
    { path: chain.slice(from), before: [fork.id], optional: 1 },
    { path: [...chain.slice(from, from + 1), fork] },
  ];
}
