/** The requests with which a comparison samples the routes that several kinds of node have. */

import type { HeaderId } from "../model/chain/types.ts";
import type { ProbeMaterial, RequestParts } from "../model/odd-requests.ts";

/** Returns the requests to a route that takes the id of a block. */
export function blockProbes({ tip, belowTip, belowFinal, unknown }: ProbeMaterial, at: (id: HeaderId) => RequestParts) {
  return {
    "the tip": at(tip),
    "an older block": at(belowTip(3).id),
    "an old final block": at(belowFinal(2).id),
    "an unknown block": at(unknown),
  };
}

export function headerProbes({ belowTip, belowFinal }: ProbeMaterial) {
  return {
    "no range": {},
    "from an older block": { url: { from: belowTip(2).id } },
    "to an older block": { url: { to: belowTip(3).id } },
    "down to an old final block": { url: { from: belowTip(1).id, to: belowFinal(3).id } },
  };
}

export function statusProbes({ tx, pendingTx, unknown }: ProbeMaterial) {
  return {
    "an included transaction": { body: [tx] },
    "a pending and two unknown transactions": pendingTx ? { body: [pendingTx, unknown, unknown] } : undefined,
  };
}
