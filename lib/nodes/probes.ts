/**
 * Sample requests for comparing the API responses of two builds. They cover the routes that several node kinds share.
 */

import type { HeaderId } from "../model/chain/types.ts";
import type { ProbeMaterial, RequestParts } from "../model/odd-requests.ts";

/** Returns the requests to a route that takes the id of a block. */
export function blockProbes(
  { tip, belowTip, belowFinal, blocks, unknown }: ProbeMaterial,
  at: (id: HeaderId) => RequestParts,
) {
  return {
    "the tip": at(tip),
    "an older block": at(belowTip(3).id),
    "an old final block": at(belowFinal(2).id),
    "a block with transactions": blocks.flatMap(({ id, txs }) => (txs.length > 0 ? at(id) : [])),
    "an empty block": blocks.flatMap(({ id, txs }) => (txs.length === 0 ? at(id) : [])),
    "an unknown block": at(unknown),
  };
}

export function headerProbes({ belowTip, belowFinal, isSurvey }: ProbeMaterial) {
  return {
    "no range": {},
    "from an older block": { url: { from: belowTip(2).id } },
    "to an older block": { url: { to: belowTip(3).id } },
    "down to an old final block": { url: { from: belowTip(1).id, to: belowFinal(3).id } },
    "down to the first block": isSurvey ? [{ url: { to: belowFinal(Infinity).id } }] : [],
  };
}

/** Uses only unknown transactions, because nodes may differ in which known ones their mempools hold. */
export function statusProbes({ unknown }: ProbeMaterial) {
  return { "two unknown transactions": { body: [unknown, unknown] } };
}
