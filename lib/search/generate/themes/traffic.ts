/**
 * The themes of varied and invalid traffic. They all add their kinds of operation to the same workload, except for the
 * theme of odd requests.
 */
import * as v from "valibot";
import type { Random } from "../../../core/random.ts";
import { liveness } from "../../../expectations/liveness.ts";
import { hasOwnPace } from "../../../model/node/node-kind.ts";
import type { ChainFeature } from "../../../model/operations.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import { REQUEST_WALLET, routeName } from "../../../workloads/traffic/odd-requests/options.ts";
import { FLAW_KINDS } from "../../../workloads/traffic/operations/flaws.ts";
import { KINDS, OPERATION_KINDS, type OperationKind } from "../../../workloads/traffic/operations/kinds.ts";
import { carried, OPERATION_WALLETS, OperationsOptionsSchema } from "../../../workloads/traffic/operations/options.ts";
import { withOwnWallets } from "../../../workloads/traffic/own-wallets.ts";
import { FaultSequence, FEW, possible } from "./fault-sequence.ts";
import { epochMs } from "./settings.ts";
import { type Subject, type Theme, type ThemeDraw, withDrive, withExpectation, withWorkload } from "./theme.ts";

/** A trial lasts this many blocks, so that it can send each of its kinds of operation several times. */
const DRIVE_BLOCKS = 40;
/**
 * The size of a trial's longest message, as a power of two; null means the chain's limit. A size limit in gossip,
 * download or storage shows only with a block just above it. Large sizes are rare, because they keep a debug build busy
 * for many slots and dominate a simulation's CPU time.
 */
const POWERS = { real: [16, 16, 17, 17, 18, 18, 19, 20, null, null], simulated: [16, 16, 16, 17, 17, 18, 19] };
const MIN_SLOW_POWER = 19;
/** The workload's wallets can't begin more operations than this in a block. */
const MAX_RATE = 3;

const featuresOf = ({ nodeKind, resolved }: Subject) => nodeKind.chain?.operations?.(resolved.plan).features;

const lacking =
  (feature?: ChainFeature, what = "") =>
  (subject: Subject) => {
    const features = featuresOf(subject);
    if (!features) return "clients can't write the transactions of these nodes";
    return feature && !features.includes(feature) ? `these nodes have no ${what}` : null;
  };

function withKinds(
  document: WrittenDocument,
  draw: ThemeDraw,
  added: readonly OperationKind[],
  own: { readonly rate?: number; readonly maxBytes?: number } = {},
) {
  const earlier = document.workloads.find(isWorkloadThat("sendsOperations"))?.options;
  const before = v.parse(OperationsOptionsSchema, earlier ?? {});
  const carriedKinds = carried(KINDS, featuresOf(draw) ?? []);
  const all = [...(before.kinds ?? []), ...added];
  const kinds = carriedKinds.filter((kind) => all.includes(kind));
  const funded = { ...document, wallets: withOwnWallets(document.wallets, OPERATION_WALLETS) };
  const longer = withDrive(funded, DRIVE_BLOCKS * draw.resolved.forecast.blockIntervalMs);
  // When several themes share a trial on real nodes, add up their rates. Otherwise each kind of operation would be sent
  // less often, and such trials are too few to make up for that.
  const shared = earlier && !draw.isSimulated && { rate: Math.min(MAX_RATE, before.rate + (own.rate ?? 1)) };
  const uneven = !earlier && draw.random.int(0, 1) === 0 && { uneven: true };
  return withWorkload(longer, "operations", { kinds, ...own, ...shared, ...uneven });
}

/** A debug build can need this long for a full block, in ms. */
const DIGESTION_MS = 180_000;

/**
 * Lets real nodes be slow while they process megabytes of traffic. A chain that stops, or a node that stays behind,
 * still fails `keep-up`.
 */
export function withPatience(document: WrittenDocument, { nodeKind }: ThemeDraw): WrittenDocument {
  if (!hasOwnPace(nodeKind)) return document;
  const unpaced = { ...document, expectations: document.expectations.filter(({ kind }) => kind !== liveness.kind) };
  const silent = withExpectation(unpaced, "no-unexpected-exit", { maxSilenceMs: DIGESTION_MS });
  return withExpectation(silent, "keep-up", { withinMs: DIGESTION_MS });
}

/** Half of the trials have all kinds. The others leave some out, so that each of the rest comes more often. */
function someOf(random: Random, kinds: readonly OperationKind[]): readonly OperationKind[] {
  return random.int(0, 1) === 0 ? kinds : random.shuffle(kinds).slice(0, random.int(2, kinds.length));
}

export const CHANNEL_KINDS = ["message", "configuration", "deposit", "withdrawal", "sequencers"] as const;

/**
 * The kinds of operation that other themes send. `payments` sends all the rest, so a new kind needs no theme of its
 * own.
 */
const OF_OTHER_THEMES: readonly OperationKind[] = [
  ...CHANNEL_KINDS,
  "large-message",
  "declaration",
  "funded",
  "claim",
  "wrong",
  "byte-burst",
  "thread-burst",
  "count-burst",
  "unlock",
  "reward",
  "held",
];
export const PLAIN_KINDS = OPERATION_KINDS.filter((kind) => !OF_OTHER_THEMES.includes(kind));

export const payments: Theme = {
  name: "payments",
  about: "payments split and merge notes, depend on each other, compete for one note, or are sent twice",
  lacks: lacking(),
  add: (document, draw) => withKinds(document, draw, someOf(draw.random, PLAIN_KINDS)),
};

export const rivalsAcrossCuts: Theme = {
  name: "rivals-across-cuts",
  about: "both sides of a partition spend one note",
  lacks: lacking(),
  faults: ["partition"],
  add: (document, draw) => withKinds(document, draw, ["rivals", "repeat"], { rate: 0.5 }),
};

export const channels: Theme = {
  name: "channels",
  about: "channels get messages, changes of their keys, deposits and withdrawals",
  lacks: lacking("channels", "configurations of channels"),
  add: (document, draw) => withKinds(document, draw, someOf(draw.random, CHANNEL_KINDS)),
};

const BESIDE_PAYMENTS = ["deposit", "claim"] as const;

export const nodeWallets: Theme = {
  name: "node-wallets",
  about: "nodes fund payments from wallets with locked, deposited and fresh notes, and claim rewards",
  needsFeeNotes: true,
  lacks: lacking("node-wallet", "wallets of their own"),
  add(document, draw) {
    // With short epochs, always include reward claims, because a reward can be claimed only after its epoch has ended.
    const more = document.chain?.epoch ? BESIDE_PAYMENTS : [draw.random.pick(BESIDE_PAYMENTS)];
    return withKinds(document, draw, ["funded", "declaration", "chain", ...more]);
  },
};

/**
 * The range of a partition's length, in blocks. It ends before the wallets resend their transactions to other nodes.
 */
const CUT_BLOCKS = [5, 9] as const;
const CUTS = 3;

export const fundingAcrossCuts: Theme = {
  name: "funding-across-cuts",
  about: "a node keeps funding payments while a partition makes it lose the blocks that include them",
  needs: ["link.partition"],
  lacks: lacking("funding", "wallets that fund transactions"),
  add: (document, draw) => fundingThrough(CUTS, document, draw).end(),
};

export function fundingThrough(cuts: number, document: WrittenDocument, draw: ThemeDraw): FaultSequence {
  const sequence = new FaultSequence(withKinds(document, draw, ["funded"], { rate: 2 }), draw, { leaf: 1 });
  sequence.wait(sequence.blockMs);
  for (let left = cuts; left > 0; left--) {
    sequence.hit("partition", sequence.blockMs * draw.random.int(...CUT_BLOCKS), { oneWay: false }).recover();
  }
  return sequence;
}

export const largeMessages: Theme = {
  name: "large-messages",
  about: "long messages, which nodes that join or lose their state must download",
  lacks: lacking(),
  add(document, draw) {
    const power = draw.random.pick(draw.isSimulated ? POWERS.simulated : POWERS.real);
    const isSlow = power === null || power >= MIN_SLOW_POWER;
    const options = { rate: isSlow ? 0.25 : 0.5, ...(power !== null && { maxBytes: 2 ** power + 2 ** 10 }) };
    const busy = withKinds(
      isSlow ? withPatience(document, draw) : document,
      draw,
      ["message", "large-message"],
      options,
    );
    const sequence = new FaultSequence(busy, draw, FEW);
    const { arrival, blockMs } = sequence;
    if (possible(draw, [arrival]).length === 0) return busy;
    // Let the node join late, so that it has long messages to download.
    return sequence
      .wait(blockMs * draw.random.int(25, DRIVE_BLOCKS))
      .hit(arrival, blockMs)
      .end(5 * blockMs);
  },
};

export const bursts: Theme = {
  name: "bursts",
  about: "more bytes or transactions at once than a block holds",
  lacks: lacking(),
  // Full blocks delay steady traffic beyond what its checks allow.
  excludes: ["transfers", "messages"],
  add(document, draw) {
    const { nodeKind, random } = draw;
    // Seldom send a burst of many transactions to real nodes: its many notes keep them busy, and slow down parallel
    // trials.
    const isCounted = random.int(0, hasOwnPace(nodeKind) ? 5 : 2) === 0;
    const ofBytes = () => random.pick(["byte-burst", "thread-burst"] as const);
    return withKinds(withPatience(document, draw), draw, ["payment", isCounted ? "count-burst" : ofBytes()]);
  },
};

export const idleTimes: Theme = {
  name: "idle-times",
  about: "traffic stops for half of the trial, so that short epochs stay empty",
  lacks: lacking(),
  excludes: ["transfers", "messages"],
  add(document, draw) {
    const busy = withKinds(document, draw, ["payment", "message"]);
    const quarterMs = 1_000 * Math.ceil((busy.durationMs ?? 0) / 4_000);
    return withWorkload(busy, "operations", { idle: [{ atMs: quarterMs, forMs: 2 * quarterMs }] });
  },
};

/**
 * A node stays down for this many blocks, so that its old connections time out. Otherwise its peers wouldn't receive
 * its messages after the restart.
 */
export const RESTART_BLOCKS = 7;
const OVER_RESTARTS = [
  "payment",
  "large-message",
  "configuration",
  "withdrawal",
  "funded",
  "unlock",
  "reward",
] as const;

export const savedState: Theme = {
  name: "saved-state",
  about:
    "a node restarts after traffic has become final, and lives on through epochs in which locks end and rewards are spent",
  buildsOn: ["short-epochs"],
  needs: ["node.stop", "node.kill"],
  lacks: lacking(),
  add(document, draw) {
    const { random, resolved } = draw;
    const limited = !document.workloads.some(isWorkloadThat("sendsOperations")) && { maxBytes: 2 ** 15 };
    const sequence = new FaultSequence(withKinds(document, draw, OVER_RESTARTS, { ...limited }), draw, { leaf: 1 });
    const epoch = epochMs(document, resolved.plan);
    for (let left = 2; left > 0; left--) {
      sequence.wait(sequence.finalityMs + (random.float() * epoch) / 2);
      sequence.hit(random.pick(["stop", "kill"]), RESTART_BLOCKS * sequence.blockMs).recover();
    }
    return sequence.stop(epoch);
  },
};

export const wrongTransactions: Theme = {
  name: "wrong-transactions",
  about: "transactions with one flaw each, such as a wrong signature or a size beyond a limit",
  lacks: lacking(),
  add(document, draw) {
    // The wallets try about one flaw per block.
    const blocks = 1.5 * carried(FLAW_KINDS, featuresOf(draw) ?? []).length;
    return withKinds(withDrive(document, blocks * draw.resolved.forecast.blockIntervalMs), draw, ["wrong"], {
      rate: 2,
    });
  },
};

export const oddRequests: Theme = {
  name: "odd-requests",
  about: "requests to every route, with values that are empty, repeated, or at or past a bound",
  needsFeeNotes: true,
  lacks: ({ nodeKind }) => (nodeKind.chain?.routes ? null : "the routes of these nodes aren't described"),
  add(document, { nodeKind, isSimulated, resolved }) {
    // List the routes explicitly, because `shrink` can only narrow a list that is in the scenario.
    const routes = nodeKind.chain?.routes?.().map(routeName) ?? null;
    const funded = { ...document, wallets: withOwnWallets(document.wallets, [REQUEST_WALLET]) };
    // Run longer on real nodes. Requests that are known to crash the nodes are sent last, and the crashes leave
    // `liveness` fewer blocks to judge.
    const longer = isSimulated ? funded : withDrive(funded, 1.5 * DRIVE_BLOCKS * resolved.forecast.blockIntervalMs);
    return withWorkload(longer, "odd-requests", { rate: isSimulated ? 2 : 10, routes });
  },
};
