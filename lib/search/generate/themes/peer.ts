/** The theme in which the test peer offers invalid blocks. */
import { must } from "../../../core/errors.ts";
import type { RunEvent } from "../../../model/events/events.ts";
import { TEST_PEER } from "../../../model/peer.ts";
import { DEFAULT_STAKE } from "../../../plan/bounds.ts";
import { roster } from "../../../plan/topology/topology.ts";
import type { JsonObject, WrittenDocument } from "../../../plan/written.ts";
import { actionsOf, type PeerAction } from "../../../workloads/peer/options.ts";
import { FINAL_BLOCKS } from "../../../workloads/peer/serving.ts";
import { whyNoPeer } from "../../../workloads/peer/support.ts";
import { lacksSetting, widestUncleWindow, withChain } from "./settings.ts";
import { type Theme, type ThemeDraw, withDrive, withWorkload } from "./theme.ts";

/** The cases of the test peer that a search skips. They run only in a scenario that asks for all cases. */
const LEFT_OUT: readonly PeerAction["case"][] = ["download-empty"];
/** Builds from before the eras never take the true block after this case, which would spoil the rest of the trial. */
const NEEDS_ERAS: PeerAction["case"] = "copy-before-download";
/** The last node makes the valid blocks that the test peer uses, so it gets this many times the stake of all others. */
const SOURCE_STAKE = 9;
/** The number of blocks that the test peer needs before and after its test cases, with a margin for bad luck. */
const OWN_BLOCKS = 14;
/**
 * The time allowed for each forged block, which takes about 250 ms. Other test cases wait for one or two valid blocks.
 */
const FORGERY_MS = 400;
const BLOCKS_PER_CASE = 2;
/** The total time that a node waits for the downloads that the test peer stalls on purpose. */
const STALLS_MS = 15_000;

/** These cases download the chain that grew during the other cases. They take almost no time. */
const SERVING: readonly PeerAction["case"][] = ["request-recent-blocks", "request-final-blocks", "request-whole-chain"];
/** The download batch size in blocks. It is small enough that a node needs several batches for the trial's chain. */
const DOWNLOAD_BATCH = 8;

/** Adds the test peer's cases to a trial. Forged blocks come first, because they needn't wait for a new valid block. */
function withCases(document: WrittenDocument, draw: ThemeDraw): WrittenDocument {
  const { nodeKind, random, resolved } = draw;
  const rules = must(nodeKind.chain?.peer?.(resolved.plan), "the rules of the test peer");
  const leftOut = nodeKind.chain && nodeKind.chainSettings?.includes("eras") ? LEFT_OUT : [...LEFT_OUT, NEEDS_ERAS];
  const all = actionsOf({}, rules).filter((action) => !leftOut.includes(action.case));
  const forgeries = all.filter((action) => action.case in rules.forges);
  const others = random.shuffle(all.filter((action) => !forgeries.includes(action) && !SERVING.includes(action.case)));
  const blocks = OWN_BLOCKS + BLOCKS_PER_CASE * others.length;
  // A scenario file or a snapshot can set a k so large that no block becomes final.
  const hasFinals = resolved.plan.consensus.k + FINAL_BLOCKS + OWN_BLOCKS <= blocks;
  const serving = all.filter(
    ({ case: name }) => SERVING.includes(name) && (hasFinals || name !== "request-final-blocks"),
  );
  const driveMs = blocks * resolved.forecast.blockIntervalMs + FORGERY_MS * forgeries.length + STALLS_MS;
  const actions = [...forgeries, ...others, ...serving] as JsonObject[];
  const network = withBatches(withUncles(withSource(document, draw), draw), draw);
  return withWorkload(withDrive(network, driveMs), TEST_PEER, { actions });
}

function withBatches(document: WrittenDocument, draw: ThemeDraw): WrittenDocument {
  if (lacksSetting(draw, "downloadBatch")) return document;
  return withChain(document, { settings: { downloadBatch: DOWNLOAD_BATCH, ...document.chain?.settings } });
}

function withSource(document: WrittenDocument, { bounds }: ThemeDraw): WrittenDocument {
  if (!bounds.stakes) return document;
  const last = roster(document.topology).length - 1;
  return { ...document, topology: { ...document.topology, stakes: { [last]: SOURCE_STAKE * last * DEFAULT_STAKE } } };
}

/**
 * Widens the window in which a block may refer to an uncle. Otherwise a forged block whose uncle is on the chain would
 * also break the window's rule, and the node would reject it even without the check under test.
 */
function withUncles(document: WrittenDocument, draw: ThemeDraw): WrittenDocument {
  const { plan } = draw.resolved;
  if (plan.snapshot || plan.nodeFiles || lacksSetting(draw, "uncleWindow")) return document;
  return withChain(document, { settings: { ...document.chain?.settings, uncleWindow: widestUncleWindow(plan) } });
}

function hasTested(events: readonly RunEvent[]): boolean {
  return events.some((event) => event.type === "peer.tried" && !["untested", "inapplicable"].includes(event.outcome));
}

/** Returns why the peer couldn't give the node even one valid block, such as unknown names or formats. */
function whyNoExchange(events: readonly RunEvent[]): string | null {
  if (events.some((event) => event.type === "peer.proved" && event.isTaken)) return null;
  return events.find((event) => event.type === "peer.tried")?.said ?? null;
}

export const invalidBlocks: Theme = {
  name: "invalid-blocks",
  about:
    "a test peer offers blocks with one flaw each, damaged copies and faulty downloads, and downloads the node's chain",
  needs: ["link.partition"],
  lacks: ({ bounds, nodeKind, resolved }) =>
    bounds.nodes[1] < 2 ? "the test peer needs two nodes" : (whyNoPeer(resolved.plan, nodeKind)?.message ?? null),
  // This theme runs alone: the test peer controls the only partition, and needs blocks without transactions.
  onlyWith: [],
  add: withCases,
  lackedIn: whyNoExchange,
  tookEffect: hasTested,
};
