import type { Era } from "../../../model/node/chain-definition.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import { FaultSequence, FEW, possible } from "./fault-sequence.ts";
import { epochMs, widestUncleWindow, withChain, without } from "./settings.ts";
import { type Theme, type ThemeDraw, withDrive } from "./theme.ts";

/** A node is down for this many blocks on each side of a boundary. */
const BOUNDARY_BLOCKS = 3;
/** Each of these limits leaves room for the traffic of other themes, apart from bursts. */
const BLOCK_TRANSACTIONS = [128, 512, 2_048];

/**
 * Schedules eras, and takes nodes away across the first boundary. Transfers flow all the time, so some are pending at
 * each boundary.
 * @param absence `join` starts the nodes only after the boundary, so that they download the blocks of two eras
 */
export function acrossEras(
  document: WrittenDocument,
  draw: ThemeDraw,
  epochs: readonly [number, ...number[]],
  absence: "join" | "wipe" | "stop" | "kill",
): WrittenDocument {
  const { random, resolved } = draw;
  const eras = epochs.map(
    (epoch): Era => ({
      epoch,
      uncleWindow: random.int(1, widestUncleWindow(resolved.plan)),
      blockTransactions: random.pick(BLOCK_TRANSACTIONS),
    }),
  );
  const epoch = epochMs(document, resolved.plan);
  const scheduled = withDrive(withChain(document, { eras }), (Math.max(...epochs) + 1) * epoch);
  if (possible(draw, [absence]).length === 0) return scheduled;
  const sequence = new FaultSequence(scheduled, draw, FEW);
  const marginMs = BOUNDARY_BLOCKS * sequence.blockMs;
  const isNewcomer = absence === "join";
  return sequence
    .waitUntil(epochs[0] * epoch + (isNewcomer ? marginMs : -marginMs))
    .hit(isNewcomer && sequence.hasFaults ? "wipe" : absence, isNewcomer ? 0 : 2 * marginMs)
    .stop();
}

export const eras: Theme = {
  name: "eras",
  about: "the chain changes its era and parameters, while transfers are pending and nodes restart or join",
  lacks: ({ nodeKind }) =>
    nodeKind.chain && nodeKind.chainSettings?.includes("eras") ? null : "these nodes aren't known to have eras",
  buildsOn: ["short-epochs", "transfers"],
  // The schedule of eras is part of the genesis, which a grown chain has already fixed.
  excludes: ["bursts", "long-chain", "odd-genesis", "public-network"],
  add(document, draw) {
    const { random } = draw;
    const epochs = random.pick([[1], [2], [1, 2], [1, 3]] as const);
    return acrossEras(document, draw, epochs, random.pick(["join", "wipe", "stop", "kill"] as const));
  },
  cut: (document) => without(document, "eras"),
};
