/** Rules for gas prices. Prices depend on the gas use of earlier blocks, so unknown use widens the allowed range. */

import type { HeaderId } from "../../model/chain/types.ts";
import type { EventOf } from "../../model/events/events.ts";
import type { SeenEvent } from "../../model/evidence/folds/chain.ts";
import type { Violation } from "../../model/verdict.ts";
import type { RuleId } from "../all-rules.ts";
import { breach, type Facts, short } from "./facts.ts";

type Priced = EventOf<"block.priced">;
type Price = "execution" | "storage";
type Range = readonly [least: number, most: number];

/** The execution gas that a block should use on average. It may use twice as much. */
const TARGET_GAS = 1_596_730;
/** No price moves by more than this share in one step. */
const MOST_STEP = 1 / 8;
/** Releases encode transactions a little differently, so their sizes are known only to within this share. */
const SIZE_DOUBT = 0.05;

const ANY_GAS: Range = [0, 2 * TARGET_GAS];
const ANY_BYTES: Range = [0, Number.MAX_SAFE_INTEGER];

/** The use of gas and storage that determines the prices after a block. */
interface Use {
  /** The moving average of the gas of a block. */
  readonly gas: Range;
  /** The bytes of this epoch so far, and the moving average of the bytes of the earlier epochs. */
  readonly bytes: Range;
  readonly averageBytes: Range;
  /** For each epoch that ended with this block, the range of the factor by which it changed the storage price. */
  readonly factors: readonly Range[];
}

const UNUSED: Use = { gas: [0, 0], bytes: [0, 0], averageBytes: [0, 0], factors: [] };
const UNKNOWN: Use = { gas: ANY_GAS, bytes: ANY_BYTES, averageBytes: ANY_BYTES, factors: [] };

/**
 * The price of execution follows the average use of gas from block to block, and that of storage follows the bytes from
 * epoch to epoch. Both are rounded up, so neither falls to 0. All nodes have the same prices after the same block.
 */
export function* pricesFollowUse(facts: Facts): Iterable<Violation> {
  const { all, blocks, protocol } = facts;
  if (all("block.priced").length === 0) return;
  const uses = usesOf(facts);
  const byBlock = Map.groupBy(all("block.priced"), ({ block }) => block);
  const wrong = (priced: Priced, price: Price, kind: RuleId, why: string, more = {}) => {
    const { block, [price]: said } = priced;
    const did = `had a price of ${said} for ${price} after block ${short(block)} at height ${blocks.get(block)?.height}, ${why}`;
    return breach(kind, priced, did, { price, block, said, ...more });
  };
  const hasRestarted = ({ node, t }: Priced) =>
    all("node.started").some((one) => one.node === node && one.start > 1 && one.t < t);
  for (const price of ["execution", "storage"] as const) {
    const firstOf = (priced: Priced) => byBlock.get(priced.block)?.[0] ?? priced;
    // Once nodes disagree on prices, one node's price can't be used to predict another node's next price.
    const isDisputed = all("block.priced").some((priced) => priced[price] !== firstOf(priced)[price]);
    for (const priced of all("block.priced")) {
      const [said, first, use] = [priced[price], firstOf(priced), uses.get(priced.block)];
      const [parent] = byBlock.get(blocks.get(priced.block)?.parent ?? "") ?? [];
      if (said === 0)
        yield wrong(priced, price, "price-fell-to-zero", "from which it can never rise; prices must be rounded up");
      else if (said !== first[price]) {
        const [odd, other] = hasRestarted(first) && !hasRestarted(priced) ? [first, priced] : [priced, first];
        const since = hasRestarted(odd) && !hasRestarted(other) ? ", which never restarted," : "";
        yield wrong(
          odd,
          price,
          "prices-differ",
          `but ${other.node}${since} had ${other[price]}`,
          since && { afterRestart: true },
        );
      } else if (parent && use && !isDisputed && (price === "execution" || protocol.epochs)) {
        facts.tally();
        const [least, most] = PRICES[price](parent, use);
        const due = least === most ? least : `${least} to ${most}`;
        if (said < least || said > most) {
          const why = `but the price of ${parent[price]} before it and the use since give ${due}`;
          yield wrong(priced, price, "price-off-rule", why, { due: said < least ? least : most });
        }
      }
    }
  }
}

const PRICES = {
  execution: ({ execution }: Priced, { gas }: Use): Range =>
    both((end) => Math.ceil((execution * (7 * TARGET_GAS + gas[end])) / (8 * TARGET_GAS))),
  storage: ({ storage }: Priced, { factors }: Use): Range =>
    both((end) => factors.reduce((price, factor) => Math.ceil(price * factor[end]), storage)),
};

function both(at: (end: 0 | 1) => number): Range {
  return [at(0), at(1)];
}

/** Computes the use of gas and storage after each block of every branch. A block is always seen after its parent. */
function usesOf({ all, blocks, protocol }: Facts): ReadonlyMap<HeaderId, Use> {
  const used = new Map(all("block.used").map((event) => [event.block, event]));
  const epochOf = (block?: SeenEvent) => Math.floor((block?.slot ?? 0) / (protocol.epochs?.slots ?? Infinity));
  const uses = new Map<HeaderId, Use>();
  for (const seen of blocks.values()) {
    const parent = blocks.get(seen.parent);
    let use: Use = { ...(uses.get(seen.parent) ?? (seen.height === 1 ? UNUSED : UNKNOWN)), factors: [] };
    const ended = parent || seen.height === 1 ? epochOf(seen) - epochOf(parent) : 0;
    // Each empty epoch halves the average, so the loop ends soon even if a block claims a huge slot.
    for (let i = 0; i < ended && use.bytes[1] + use.averageBytes[1] > 0; i++) use = endEpoch(use);
    const { gas = null, bytes = null } = used.get(seen.block) ?? {};
    const ownGas = gas === null ? ANY_GAS : ([gas, gas] as const);
    const ownBytes = bytes === null ? ANY_BYTES : ([bytes * (1 - SIZE_DOUBT), bytes * (1 + SIZE_DOUBT)] as const);
    const before = use;
    uses.set(seen.block, {
      ...before,
      gas: both((end) => Math.floor((9 * before.gas[end] + ownGas[end]) / 10)),
      bytes: both((end) => before.bytes[end] + ownBytes[end]),
    });
  }
  return uses;
}

/**
 * The storage price follows the ratio of the epoch's bytes to their average. It is unchanged while the average is 0.
 */
function endEpoch({ gas, bytes, averageBytes, factors }: Use): Use {
  const average = both((end) => Math.floor((bytes[end] + averageBytes[end]) / 2));
  const factor = both((end) => {
    const against = average[end === 0 ? 1 : 0];
    if (against === 0) return end === 1 && bytes[1] > 0 ? 1 + MOST_STEP : 1;
    return Math.min(1 + MOST_STEP, Math.max(1 - MOST_STEP, bytes[end] / against));
  });
  // Once the average is 0, further empty epochs change nothing, however many there are.
  const isIdle = average[1] === 0;
  return { gas, bytes: [0, 0], averageBytes: average, factors: isIdle ? factors : [...factors, factor] };
}
