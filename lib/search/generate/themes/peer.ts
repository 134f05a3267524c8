/** The theme in which the test peer offers invalid blocks. */
import { must } from "../../../core/errors.ts";
import { TEST_PEER } from "../../../model/peer.ts";
import { DEFAULT_STAKE } from "../../../plan/bounds.ts";
import { roster } from "../../../plan/topology/topology.ts";
import type { JsonObject, WrittenDocument } from "../../../plan/written.ts";
import { actionsOf, type PeerAction } from "../../../workloads/peer/options.ts";
import { whyNoPeer } from "../../../workloads/peer/support.ts";
import { type Theme, type ThemeDraw, withDrive, withWorkload } from "./theme.ts";

/** A theme draws only what every known build passes. A scenario with the whole table has these too. */
const LEFT_OUT: readonly PeerAction["case"][] = ["download-empty", "copy-before-download"];
/** The last node makes the true blocks, so it gets this many times the stake of all others. */
const SOURCE_STAKE = 9;
/** The blocks that the peer needs before and after its cases, with spare ones for bad luck. */
const OWN_BLOCKS = 12;
/** A forgery takes about a quarter of a second, and a case with true blocks waits for one or two. */
const FORGERY_MS = 400;
const BLOCKS_PER_CASE = 3;
const DRAWN_CASES = 6;

/** Offers all forgeries, which need no new block, and `count` of the other cases. */
export function offering(count: number): NonNullable<Theme["add"]> {
  return (document, draw) => {
    const { nodeKind, random, resolved } = draw;
    const rules = must(nodeKind.chain?.peer?.(resolved.plan), "the rules of the test peer");
    const all = actionsOf({}, rules).filter((action) => !LEFT_OUT.includes(action.case));
    const forgeries = all.filter((action) => action.case in rules.forges);
    const others = random.shuffle(all.filter((action) => !forgeries.includes(action))).slice(0, count);
    const blocks = OWN_BLOCKS + BLOCKS_PER_CASE * others.length;
    const driveMs = blocks * resolved.forecast.blockIntervalMs + FORGERY_MS * forgeries.length;
    const actions = [...forgeries, ...others] as JsonObject[];
    return withWorkload(withDrive(withSource(document, draw), driveMs), TEST_PEER, { actions });
  };
}

function withSource(document: WrittenDocument, { bounds }: ThemeDraw): WrittenDocument {
  if (!bounds.stakes) return document;
  const last = roster(document.topology).length - 1;
  return { ...document, topology: { ...document.topology, stakes: { [last]: SOURCE_STAKE * last * DEFAULT_STAKE } } };
}

export const invalidBlocks: Theme = {
  name: "invalid-blocks",
  about: "a test peer offers blocks with one flaw each, damaged copies and faulty downloads",
  needs: ["link.partition"],
  lacks: ({ bounds, nodeKind, resolved }) =>
    bounds.nodes[1] < 2 ? "the test peer needs two nodes" : (whyNoPeer(resolved.plan, nodeKind)?.message ?? null),
  // The peer makes the only cut itself, and needs blocks without transactions.
  onlyWith: [],
  add: offering(DRAWN_CASES),
};
