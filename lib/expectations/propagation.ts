/**
 * Decides whether every node's blocks reach the other nodes:
 *
 * 1. It finds the nodes that lost more blocks than ties, faults and chance explain.
 * 2. Among the other nodes, it finds the links that deliver no blocks.
 * 3. Each such node or link fails the check, unless it matches a known bug.
 * 4. Trouble of the machine makes the failure inconclusive, unless one of the losses is certain despite that trouble.
 * 5. A loss above a limit that the user wrote is inconclusive if it may be chance.
 */

import * as v from "valibot";
import { largest, smallest } from "../core/statistics/extremes.ts";
import { type Arrival, foldArrivals } from "../model/evidence/folds/arrivals.ts";
import { type BlockFate, foldBlockFates } from "../model/evidence/folds/block-fates.ts";
import { type ChainEvidence, foldChain } from "../model/evidence/folds/chain.ts";
import { NO_LEADER } from "../model/evidence/folds/leaders.ts";
import { excused, foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import { measureReorganisations } from "../model/evidence/folds/reorganisations.ts";
import { aggregate } from "../model/evidence/folds/samples.ts";
import { slotStart, type Window } from "../model/evidence/folds/window.ts";
import { GRACES } from "../model/evidence/graces.ts";
import { type DeadLink, judgeLinks, type Turn } from "../model/evidence/judgement/dead-links.ts";
import { type Excess, judgeLostBlocks, type Lost, type Unheard } from "../model/evidence/judgement/lost-blocks.ts";
import { between, type Sample } from "../model/evidence/measured.ts";
import { counted, duration } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { fullOccupancy } from "../model/stake.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { notNegative, percent } from "../plan/bounds.ts";
import { hasWrittenLimit } from "../plan/request.ts";
import { conclude, inWindow, listed, notJudged, suspectsIn, switchedOffBy } from "./judging/judgements.ts";
import { casesToProve } from "./judging/limits.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { PROPAGATION_RULES } from "./propagation.rules.ts";
import { restartFinder } from "./transactions/transaction-spread.ts";

/** A suspect node is watched for this many mean block intervals. That is enough evidence in a five-node network. */
const WATCHED_BLOCKS = 100;
const USUAL_LOST_PERCENT = 10;

/** Options for checking that every node's blocks reach the chain. */
const schema = v.strictObject({
  /**
   * Percentage of its blocks that a healthy node may lose, not counting those lost to competing blocks or to faults.
   * If you change it, a higher loss never passes.
   */
  maxLostPercent: v.optional(percent, USUAL_LOST_PERCENT),
  /** Highest probability that a healthy network fails this check by chance. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), 1e-6),
  /** Time after a fault during which lost blocks are still tolerated. `--profile` leaves this time unchanged. */
  afterFaultMs: v.optional(notNegative, GRACES.unheard.ms),
});
type Options = v.InferOutput<typeof schema>;

/**
 * Expects that every node's blocks reach the chain, and measures how quickly blocks spread. A leader builds on the
 * longest chain that it knows. So if blocks spread, a block can lose only to one from about the same time, even if many
 * slots have several winners.
 */
export const propagation: BuiltInExpectation<typeof schema> = {
  kind: "propagation",
  rule: "every node's blocks reach the chain",
  rules: PROPAGATION_RULES,
  options: schema,
  comes: "always",
  needsChain: true,
  // An overloaded machine excuses only the blocks lost during the overload, so `judge` decides that itself.
  dependsOnPace: false,
  traits: ["seesSymptoms"],

  planning: {
    lenientDefault: "maxLostPercent",
    falseAlarm: ({ falseAlarm }) => falseAlarm,
    describe: ({ falseAlarm }) => [`every node's blocks reach the chain (false-alarm probability ${falseAlarm})`],
    isMachineTime: () => true,
  },

  observing: {
    suspects: suspectsIn((evidence, window, options) => {
      const { events, plan } = evidence;
      const chain = foldChain(events, window.closedSeq);
      const fates = foldBlockFates(events, chain, window);
      let arrivals: readonly Arrival[] | undefined;
      const ways = () => (arrivals ??= withoutRivals(foldArrivals({ events, plan }, chain, window)));
      const blocks = { ...chain, fates, arrivals: ways };
      const { unheard, suspects } = judgeLostBlocks(evidence, window, blocks, options);
      const links = judgeLinks(evidence, window, blocks, options);
      // A dead link may be the first sign of a node whose blocks reach no peer, so keep watching that node.
      const nodes = suspects.length > 0 || links.dead.length > 0 ? suspects : links.suspects;
      const forMs = options.afterFaultMs + (WATCHED_BLOCKS * window.slotMs) / fullOccupancy(evidence);
      return unheard.length > 0 || nodes.length === 0 ? null : { nodes, forMs };
    }),
  },

  judge: withViolations(inWindow(judge)),

  results: {
    toJudge: "let two connected nodes run for some blocks",
    figures: () => [
      ...["blocks", "blocksLost", "arrivalP50Ms", "arrivalP95Ms", "arrivalMaxMs"],
      ...["reorgsDepth1", "reorgsDepth2", "reorgsDeeper", "deepestReorg"],
    ],
    latencies: (evidence, window) =>
      duringDrive(foldArrivals(evidence, foldChain(evidence.events, window.closedSeq), window), evidence, window).map(
        sampleOf,
      ),
    measure(evidence, window) {
      const chain = foldChain(evidence.events, window.closedSeq);
      const fates = foldBlockFates(evidence.events, chain, window);
      const lost = fates.filter(({ loss }) => loss).length;
      // A node that doesn't tell of its blocks in the chain doesn't tell of its lost ones either.
      const untold = blocksIn(chain, window) > fates.length - lost ? Infinity : 0;
      return {
        blocks: between(fates.length, fates.length, fates.length + untold, "anonymous"),
        blocksLost: between(lost, lost, lost + untold, "anonymous"),
        ...measureReorganisations(evidence, chain, window),
      };
    },
    topics: ["unheard-nodes"],
  },
};

/** Ties are judged by the times at which nodes showed blocks, and these say nothing about a block with a rival. */
function withoutRivals(arrivals: readonly Arrival[]): readonly Arrival[] {
  return arrivals.filter(({ hasRival }) => !hasRival);
}

/** Leaves out the blocks after the drive. Links are healed and idle then, so they would make the network look faster. */
function duringDrive(arrivals: readonly Arrival[], { events }: Evidence, window: Window): readonly Arrival[] {
  const until = events.find((event) => event.type === "stage.ended" && event.stage === "drive")?.t ?? Infinity;
  return arrivals.filter(({ block }) => slotStart(window, block.slot) <= until);
}

function sampleOf({ way, block, from, node }: Arrival): Sample {
  return { ...way, of: `for the block of slot ${block.slot} from ${from[0]} to ${node}`, node };
}

function blocksIn({ canonical }: ChainEvidence, { fromSlot, toSlot }: Window): number {
  return canonical.filter(({ slot }) => slot >= fromSlot && slot <= toSlot).length;
}

function judge(evidence: Judging, window: Window, options: Options): Judgement {
  const { events, plan, fails } = evidence;
  const chain = foldChain(events, window.closedSeq);
  const everyArrival = foldArrivals({ events, plan }, chain, window);
  const arrivals = withoutRivals(everyArrival);
  const fates = foldBlockFates(events, chain, window);
  const reorganisations = Object.entries(measureReorganisations(evidence, chain, window));
  const timed = everyArrival.filter(({ isStreamed, hasRival }) => isStreamed || !hasRival);
  const ways = duringDrive(timed, evidence, window).map(({ way }) => way.value);
  const figures = {
    blocks: fates.length,
    blocksLost: fates.filter(({ loss }) => loss).length,
    arrivalP50Ms: aggregate("p50", ways),
    arrivalP95Ms: aggregate("p95", ways),
    arrivalMaxMs: aggregate("max", ways),
    ...Object.fromEntries(reorganisations.map(([name, { value }]) => [name, value])),
  };
  const limits = { maxLostPercent: options.maxLostPercent, falseAlarm: options.falseAlarm };
  const blocks = { ...chain, fates, arrivals: () => arrivals };
  // Only the default limit has a margin for losses that may be chance.
  const findsExcess = options.maxLostPercent !== USUAL_LOST_PERCENT || hasWrittenLimit(evidence.plan, propagation.kind);
  const { unheard: all, excesses } = judgeLostBlocks(evidence, window, blocks, { ...options, findsExcess });
  // If no peer receives a node's blocks, its links aren't reported separately.
  const allDead = judgeLinks(evidence, window, blocks, options).dead.filter(
    ({ from, to }) => !all.some(({ node }) => node === from || node === to),
  );
  const unheard = all.filter((node) => fails(findingOf(node, evidence, window, fates)));
  const dead = allDead.filter((link) => fails(linkViolation(link, evidence)));
  if (unheard.length + dead.length > 0) {
    const findings = listed([
      ...unheard.flatMap(({ node, unexplained }) => unexplained.map((one) => lostText(node, one))),
      ...dead.flatMap((link) => link.missed.map((turn) => missedText(link, turn))),
    ]);
    const summary = [...unheard.map(unheardText), ...listed(dead.map(deadText)), switchedOffBy("propagation")].join(
      "; ",
    );
    const trouble = [...unheard, ...dead].some(({ isCertain }) => isCertain) ? [] : foldMachineTrouble(events);
    return excused({ outcome: "failed", summary, figures, limits, findings }, trouble);
  }
  const kept = figures.blocks - figures.blocksLost;
  const { arrivalP50Ms: p50, arrivalP95Ms: p95 } = figures;
  const way =
    p50 === null || p95 === null
      ? "no block's way to another node was measured"
      : `blocks reached the nodes within ${duration(p50)} (p50) and ${duration(p95)} (p95)`;
  const summary = `${keptText(kept, figures.blocks, blocksIn(chain, window) - kept)}; ${way}`;
  const hasNothingTravelled = timed.length === 0 && (figures.blocks === 0 || evidence.plan.topology.nodes.length === 1);
  if (hasNothingTravelled) return { ...notJudged(summary, figures), limits };
  const [doubt = null] = excesses.map((one) => excessText(one, options, plan.topology.nodes.length));
  return { ...conclude(false, doubt, summary), figures, limits, findings: [] };
}

function excessText({ node, lost, of }: Excess, { maxLostPercent, falseAlarm }: Options, nodes: number): string {
  const needed = casesToProve(lost / of, maxLostPercent / 100, falseAlarm / nodes);
  return `${node} lost ${lost} of ${counted(of, "block")}, and at most ${maxLostPercent} % are allowed; about ${needed} of its blocks would tell that from chance`;
}

/**
 * Returns the violation for a node whose blocks reach no peer. It describes the node's restarts before the first lost
 * block, its gossip, and its log.
 */
function findingOf(
  unheard: Unheard,
  { events, plan }: Evidence,
  window: Window,
  fates: readonly BlockFate[],
): Violation {
  const { node, unexplained, gossipMs } = unheard;
  const atMs = slotStart(window, smallest(unexplained.map(({ slot }) => slot)));
  const groups = events.flatMap((event) => (event.type === "log.read" ? event.groups : []));
  const excess = ({ counts: { [node]: own = 0, ...others } }: (typeof groups)[number]) =>
    own - largest(Object.values(others), 0);
  const [telling] = groups
    .filter((one) => one.usual && excess(one) >= unexplained.length)
    .sort((a, b) => excess(b) - excess(a));
  const restartOf = restartFinder(events);
  const restart = restartOf(node, atMs);
  const peers = plan.topology.nodes.filter(({ neighbours }) => neighbours.includes(node));
  const ofPeers = peers.map(({ name }) => restartOf(name, atMs));
  const starts = events.filter((event) => event.type === "node.started");
  const startedAt = starts.findLast((one) => one.node === node && one.t <= atMs)?.t ?? 0;
  const peersDownMs = largest(ofPeers.map((one) => (one && one.t > startedAt ? one.downMs : null) ?? Infinity));
  const peersBack = ofPeers.map((one) => one?.t ?? 0);
  const inChainSince = (t: number) =>
    fates.filter(({ slot, loss }) => !loss && t < slotStart(window, slot) && slotStart(window, slot) < atMs);
  // Only a tip that arrived promptly proves that gossip worked, because a lagging node also gets blocks by downloading
  // them.
  const prompt = events
    .filter((event) => event.type === "chain.view")
    .filter(({ t, slot }) => t <= slotStart(window, slot) + gossipMs);
  const heard = new Set(prompt.flatMap((view) => (view.node === node ? [] : view.tip)));
  const received = new Set(prompt.flatMap((view) => (view.node === node ? view.tip : [])));
  const ofOthers = inChainSince(largest(peersBack, 0)).filter(({ leaders }) => !leaders.includes(node));
  const fields = {
    downMs: restart?.downMs ?? null,
    heardBefore: inChainSince(restart?.t ?? 0).filter(({ id, leaders }) => heard.has(id) && leaders.includes(node))
      .length,
    usualError: telling?.usual ?? null,
    peersDownMs: Number.isFinite(peersDownMs) ? peersDownMs : null,
    receivedPercent:
      ofOthers.length === 0
        ? null
        : Math.round((100 * ofOthers.filter(({ id }) => received.has(id)).length) / ofOthers.length),
  };
  return { kind: "unheard", text: unheardText(unheard), node, atMs, fields };
}

/**
 * Returns the violation for a link that delivers no blocks. It names the sender's last restart before the median missed
 * block, because the first misses may be chance.
 */
function linkViolation(link: DeadLink, { events }: Evidence): Violation {
  const { from, to, missed } = link;
  const atMs = missed[Math.floor(missed.length / 2)]?.sent.t ?? 0;
  const downMs = restartFinder(events)(from, atMs)?.downMs ?? null;
  return { kind: "dead-link", text: deadText(link), node: from, atMs, fields: { peer: to, downMs } };
}

function deadText({ from, to, turns, missed }: DeadLink): string {
  return `the blocks of ${from} don't reach ${to}: it built on a shorter chain after ${missed.length} of ${turns}, and neither a tie nor a fault explains that`;
}

function missedText({ from, to }: DeadLink, { sent, next }: Turn): string {
  return `${to} still lacked block ${sent.block} of ${from} from slot ${sent.slot} when it led slot ${next.slot}`;
}

function unheardText({ node, made, inChain, unexplained, sinceSlot }: Unheard): string {
  if (sinceSlot !== null) {
    return `no block of ${node} has reached the chain since slot ${sinceSlot}, and neither a tie nor a fault explains the loss of ${unexplained.length}`;
  }
  return `only ${inChain} of the ${made} blocks of ${node} reached the chain, and neither a tie nor a fault explains the loss of ${unexplained.length}`;
}

function lostText(node: string, { id, slot, loss: { rival, successor } }: Lost): string {
  const next = rival.slot === slot && successor ? successor : rival;
  const why =
    next.slot > slot
      ? `the leader of slot ${next.slot} didn't build on it`
      : `${node} didn't build on the block of slot ${rival.slot}`;
  return `block ${id} of ${node} in slot ${slot} is not in the chain: ${why}`;
}

/** @param anonymous the number of canonical blocks without a known leader */
function keptText(kept: number, made: number, anonymous: number): string {
  if (made + anonymous === 0) return "no block was made in the window, so none was checked";
  if (made === 0) return `no node's blocks were checked, because no block's leader is known (${NO_LEADER})`;
  const rest =
    anonymous === 0 ? "" : `; ${counted(anonymous, "block")} of unknown leaders went unchecked (${NO_LEADER})`;
  if (kept === made) return `all ${counted(made, "block")} reached the chain${rest}`;
  // Call the other blocks rivals, not losses: leaders of one slot compete, so a healthy chain may keep only half of all
  // blocks.
  return `every leader was heard: ${counted(kept, "block")} in the chain, and ${counted(made - kept, "rival")} for the same heights${rest}`;
}
