/**
 * The smallest version of each theme, for a search's first round. It sends each kind of traffic or fault once, and
 * lasts no longer than its checks need.
 */

import { must } from "../../../core/errors.ts";
import { liveness } from "../../../expectations/liveness.ts";
import { DEFAULT_BLEND, LEAST_PROVIDERS } from "../../../model/node/chain-definition.ts";
import type { NodeSettings, SettingName } from "../../../model/node/node-settings.ts";
import type { ChainLimits } from "../../../model/operations.ts";
import { DEFAULT_STAKE } from "../../../plan/bounds.ts";
import type { ResolvedPlan } from "../../../plan/resolve.ts";
import { roster } from "../../../plan/topology/topology.ts";
import type { JsonObject, WrittenDocument } from "../../../plan/written.ts";
import type { FaultName } from "../../../workloads/faults/kinds.ts";
import type { Operation } from "../../../workloads/traffic/operations/action.ts";
import { WALLET_COUNT } from "../../../workloads/traffic/operations/action.ts";
import { FLAW_KINDS, FLAWS } from "../../../workloads/traffic/operations/flaws.ts";
import type { OperationKind } from "../../../workloads/traffic/operations/kinds.ts";
import { KINDS } from "../../../workloads/traffic/operations/kinds.ts";
import { carried, OPERATION_WALLETS } from "../../../workloads/traffic/operations/options.ts";
import { withOwnWallets } from "../../../workloads/traffic/own-wallets.ts";
import { actionsOf } from "../actions.ts";
import { faultsOf } from "../document.ts";
import type { Space } from "../space.ts";
import { possibleFaults } from "../space.ts";
import { acrossEras, eras } from "./eras.ts";
import { FaultSequence } from "./fault-sequence.ts";
import { crowd, withCrowd } from "./network.ts";
import * as outages from "./outages.ts";
import {
  blend,
  epochMs,
  lacksSetting,
  otherSettings,
  shortEpochs,
  throughEpochs,
  withChain,
  withQuickFinality,
  withQuickStart,
} from "./settings.ts";
import type { Theme, ThemeDraw } from "./theme.ts";
import { withDrive, withWorkload } from "./theme.ts";
import * as traffic from "./traffic.ts";

type Add = NonNullable<Theme["add"]>;

/** A trial of the first round drives for this many blocks, unless a theme needs more. */
const DRIVE_BLOCKS = 10;
const FAULT_BLOCKS = 4;
/** The last wallet sends no operations, because the initial probe transactions use up its only declaration. */
const SENDERS = WALLET_COUNT - 1;
/** An outage that outlasts a minute, because many timeouts in a node's startup are one minute long. */
const PAST_A_MINUTE_MS = 75_000;
/**
 * A trial must reach the fourth epoch, because a stake estimate or a proof of activity has no visible effect earlier.
 */
const FEWEST_EPOCHS = 3.5;

/** Returns the plans of the first round: the fewest nodes, equal stakes, no drawn fault, and no check of the chain's pace. */
export function smallestSpace(space: Space, { forecast }: ResolvedPlan): Space {
  const { base, nodes, layouts, lengthens } = space;
  const expectations = base.expectations.filter(({ kind }) => kind !== liveness.kind);
  const short = lengthens
    ? withDrive({ ...base, expectations, durationMs: 0 }, DRIVE_BLOCKS * forecast.blockIntervalMs)
    : base;
  const fewest = [nodes[0], nodes[0]] as const;
  return {
    ...space,
    isSmallest: true,
    base: withQuickStart(short, space),
    nodes: fewest,
    layouts: layouts.includes("full") ? ["full"] : layouts,
    faultCount: [0, 0],
  };
}

/** Returns a theme's smallest form. If `SMALLEST` has none, returns the usual form with each of its faults once. */
export function smallestOf(theme: Theme): Add {
  return SMALLEST.get(theme) ?? inTurn(usual(theme), eachOnce(theme.faults ?? []));
}

function usual(theme: Theme): Add {
  return (document, draw) => theme.add?.(document, draw) ?? document;
}

function inTurn(...parts: readonly Add[]): Add {
  return (document, draw) => parts.reduce((sofar, add) => add(sofar, draw), document);
}

function eachOnce(kinds: readonly FaultName[], blocks = FAULT_BLOCKS): Add {
  return (document, draw) => {
    const had = faultsOf(document).map(({ kind }) => kind);
    const due = kinds.filter((kind) => possibleFaults(draw.resolved).includes(kind) && !had.includes(kind));
    if (due.length === 0) return document;
    const sequence = onLastNode(document, draw);
    if (had.length === 0) sequence.wait(FAULT_BLOCKS * sequence.blockMs);
    for (const kind of due) sequence.hit(kind, blocks * sequence.blockMs).recover();
    return sequence.stop();
  };
}

/** All faults hit one node, so that a comparison still has an undisturbed node of each build. */
function onLastNode(document: WrittenDocument, draw: ThemeDraw): FaultSequence {
  const isEqual = Object.keys(document.topology.stakes).length === 0;
  const last = roster(document.topology)
    .slice(-1)
    .map(({ name }) => name);
  return new FaultSequence(document, draw, isEqual ? last : { leaf: 1 });
}

/** Lowers k so that blocks become final soon. Only for trials that don't test forks. */
const quick: Add = (document, draw) => (draw.bounds.stakes ? withQuickFinality(document, draw, 0) : document);

/** The seed that stands for "no seed": an operation then makes its simplest choices instead of random ones. */
const PLAIN = 0;

/** Sends each of these operations that the nodes can carry. @param blocks the time that one takes at most */
function sending(blocks: number, operations: (limits: ChainLimits) => readonly Operation[], fromBlock = 0): Add {
  return (document, { nodeKind, random, resolved: { plan, forecast } }) => {
    const { features, limits } = must(nodeKind.chain?.operations?.(plan), "the chain's operations");
    const [kinds, flaws] = [carried(KINDS, features), carried(FLAW_KINDS, features)];
    const earlier = actionsOf(document)
      .filter(({ action }) => "kind" in action)
      .map(({ action }) => action);
    const atMs = 1 + Math.round(fromBlock * forecast.blockIntervalMs);
    const added = operations(limits)
      .filter(({ kind, flaw }) => kinds.includes(kind) && (!flaw || flaws.includes(flaw)))
      .map((operation, i) => {
        const { seed, ...rest } = {
          atMs,
          wallet: (earlier.length + i) % SENDERS,
          seed: random.int(1, 999),
          ...operation,
        };
        return { ...rest, ...(seed !== PLAIN && { seed }) };
      });
    if (added.length === 0) return document;
    const actions = ([...earlier, ...added] as JsonObject[]).toSorted((a, b) => Number(a["atMs"]) - Number(b["atMs"]));
    const driveMs = atMs + blocks * Math.ceil(actions.length / SENDERS) * forecast.blockIntervalMs;
    const funded = { ...document, wallets: withOwnWallets(document.wallets, OPERATION_WALLETS) };
    return withWorkload(withDrive(funded, driveMs), "operations", { actions });
  };
}

/** Gives each operation a few items, because most bugs in handling lists don't show with only one or two. */
function withFewItems(kinds: readonly OperationKind[], more: Partial<Operation> = {}) {
  return (limits: ChainLimits) =>
    kinds.map((kind): Operation => {
      const most = KINDS[kind].sizes.count?.most(limits, 0);
      return { kind, ...(most && { count: Math.min(4, most) }), ...more };
    });
}

function forEpochs(epochs: number): Add {
  return (document, draw) => throughEpochs(document, draw, 0, epochs);
}

function withSetting(settings: NodeSettings): Add {
  return (document, draw) => {
    const taken = Object.entries(settings).filter(([name]) => !lacksSetting(draw, name as SettingName));
    return withChain(document, { settings: { ...document.chain?.settings, ...Object.fromEntries(taken) } });
  };
}

/** Adds faults to the last node. @param afterBlocks how many blocks the trial runs on after the node is back */
function faulting(hit: (sequence: FaultSequence, blockMs: number) => FaultSequence, afterBlocks = 0): Add {
  return (document, draw) => {
    const sequence = onLastNode(document, draw);
    return hit(sequence, sequence.blockMs).stop(afterBlocks * sequence.blockMs);
  };
}

/**
 * The run suspects that a node has stopped making blocks if it makes none of this many blocks, and none during the wait
 * for finality.
 */
const LEADING_BLOCKS = 20;
/** A k so large that a partition of more than a minute ends before its blocks become final. */
const LONG_CUT_K = 50;
const BOTH_WAYS = { oneWay: false } as const;

/**
 * Restarts the last node twice, each time after traffic has become final, so that the node must remember that traffic
 * from its saved state. A low storage price reveals only whether an epoch had more bytes than the average, so the
 * traffic is uneven:
 * - The first epoch has a long message. A node that forgets it has too low an average, and raises its price too soon.
 * - Later epochs stay below that average. A node that forgets the average in its second restart raises its price too.
 */
const restartingTwice: Add = (document, draw) => {
  const nodes = roster(document.topology);
  const { name: node, index, stake } = must(nodes.at(-1), "a node");
  // A short epoch has 3 k blocks. The last final block is in the first epoch after `first` blocks, and in the third
  // epoch after `second` blocks.
  const [first, second] = [2 * draw.quickK, 7 * draw.quickK];
  const after = { node, age: "restarted" } as const;
  const before = sending(3, ({ messageBytes }) => [
    { kind: "large-message", wallet: 4, bytes: Math.min(messageBytes, 2 ** 15) },
    { kind: "unlock", wallet: 5, node },
    { kind: "reward", wallet: 6 },
    { kind: "withdrawal", wallet: 2, count: 2, ...after },
    { kind: "configuration", wallet: 3, count: 2, ...after },
    { kind: "message", wallet: 1, ...after },
    { kind: "declaration", wallet: 0, node, seed: PLAIN },
    { kind: "funded", wallet: 0, ...after },
    { kind: "held", wallet: 4, node },
    { kind: "held", wallet: 1, node },
  ]);
  const later = sending(5, () => [{ kind: "reward", wallet: 4, node }], second + traffic.RESTART_BLOCKS);
  // Raise the node's stake, so that it nearly always earns a reward that a restart could lose. Forks still stay short.
  const stakes = { ...document.topology.stakes, [index]: Math.max(stake, 3 * DEFAULT_STAKE) };
  const busy = inTurn(before, later)({ ...document, topology: { ...document.topology, stakes } }, draw);
  const sequence = new FaultSequence(busy, draw, [node]);
  const { blockMs } = sequence;
  return sequence
    .wait(first * blockMs)
    .hit("stop", traffic.RESTART_BLOCKS * blockMs)
    .wait((second - first) * blockMs)
    .hit("stop", traffic.RESTART_BLOCKS * blockMs)
    .stop();
};

const SMALLEST = new Map<Theme, Add>([
  [traffic.payments, inTurn(quick, sending(7, withFewItems(traffic.PLAIN_KINDS)))],
  [traffic.channels, sending(8, withFewItems([...traffic.CHANNEL_KINDS, "sequencers"], { age: "included" }))],
  [
    traffic.nodeWallets,
    sending(12, withFewItems(["funded", "declaration", "declaration", "chain", "deposit", "configuration"])),
  ],
  [
    traffic.wrongTransactions,
    inTurn(
      quick,
      sending(7, () => FLAWS.map((flaw) => ({ kind: "wrong", flaw }))),
    ),
  ],
  [traffic.oddRequests, inTurn(quick, usual(traffic.oddRequests))],
  [
    traffic.rivalsAcrossCuts,
    inTurn(sending(8, withFewItems(["rivals", "rivals", "repeat"]), FAULT_BLOCKS + 1), eachOnce(["partition"])),
  ],
  // Partition twice, because the isolated node doesn't always make a block during the first partition.
  [traffic.fundingAcrossCuts, (document, draw) => traffic.fundingThrough(2, document, draw).stop()],
  [
    traffic.largeMessages,
    inTurn(
      quick,
      sending(6, ({ messageBytes }) => [{ kind: "large-message", bytes: Math.min(messageBytes, 2 ** 18 + 2 ** 10) }]),
      eachOnce(["wipe"]),
    ),
  ],
  [
    traffic.bursts,
    inTurn(
      quick,
      traffic.withPatience,
      sending(20, ({ blockBytes, messageBytes }) =>
        (["thread-burst", "byte-burst"] as const).map((kind) => ({
          kind,
          wallet: 0,
          bytes: Math.min(messageBytes, Math.floor(0.38 * blockBytes)),
        })),
      ),
    ),
  ],
  // Send traffic only at the start and the end. The epochs in between stay empty, and a reward can be claimed in the
  // third.
  [
    traffic.idleTimes,
    inTurn(sending(6, withFewItems(["payment", "message"])), (document, draw) =>
      sending(10, withFewItems(["payment", "claim"]), 8 * draw.quickK)(document, draw),
    ),
  ],
  [traffic.savedState, restartingTwice],
  // A full disk often damages a node, which would spoil a later fault.
  [outages.badDisks, eachOnce(["power-cut", "disk-full"], 3)],
  [shortEpochs, forEpochs(FEWEST_EPOCHS)],
  [
    blend,
    inTurn(forEpochs(FEWEST_EPOCHS + 1), (document) =>
      withChain(document, { blend: { ...DEFAULT_BLEND, providers: LEAST_PROVIDERS } }),
    ),
  ],
  [eras, (document, draw) => acrossEras(document, draw, [1, 2], "stop")],
  [otherSettings, usual(otherSettings)],
  [
    crowd,
    (document, draw) => {
      const newcomers = withCrowd(document, draw, 2);
      return newcomers
        .wait(DRIVE_BLOCKS * newcomers.blockMs)
        .hit("join", 0)
        .stop();
    },
  ],
  [
    outages.troubledDownload,
    faulting((node, blockMs) =>
      node
        .wait(DRIVE_BLOCKS * blockMs)
        .hit("join", blockMs)
        .wait(1_000)
        .hit("kill", 6 * blockMs, { when: "downloading" }),
    ),
  ],
  [
    outages.providers,
    (document, draw) => {
      const epoch = epochMs(document, draw.resolved.plan);
      const edge = roster(document.topology)
        .slice(-1)
        .map(({ name }) => name);
      return new FaultSequence(document, draw, edge)
        .wait(epoch / 4)
        .hit("declare", 0)
        .wait(2 * epoch)
        .hit("withdraw", 0)
        .stop(2 * epoch);
    },
  ],
  [
    outages.initialDownload,
    inTurn(
      withSetting({ initialDownload: true, downloadGivesUp: false }),
      faulting((node, blockMs) =>
        node
          .wait(5 * blockMs)
          .hit("partition", 12 * blockMs, BOTH_WAYS)
          .wait(9 * blockMs)
          .hit("stop", 7 * blockMs),
      ),
    ),
  ],
  [
    outages.bootstrap,
    inTurn(
      withSetting({ bootstrapPeriodMs: PAST_A_MINUTE_MS }),
      faulting((node, blockMs) => node.wait(FAULT_BLOCKS * blockMs).hit("join", 0), LEADING_BLOCKS),
    ),
  ],
  [
    outages.longAbsence,
    faulting((node, blockMs) => node.wait(node.finalityMs).hit("stop", 7 * blockMs), LEADING_BLOCKS),
  ],
  [
    outages.loneStart,
    inTurn(
      withSetting({ initialDownload: true, downloadGivesUp: true }),
      (document) => ({
        ...document,
        consensus: { ...document.consensus, k: Math.max(LONG_CUT_K, document.consensus.k ?? 0) },
      }),
      faulting((node, blockMs) =>
        node
          .wait(2 * blockMs)
          .hit("partition", 10 * blockMs + PAST_A_MINUTE_MS, BOTH_WAYS)
          .wait(5 * blockMs)
          .hit("stop", blockMs),
      ),
    ),
  ],
  [
    outages.blackout,
    (document, draw) => {
      // Keep the stakes equal: a node with most of the stake would need a larger k for the time in which it runs alone.
      const all = new FaultSequence(document, draw, { all: 1 });
      return all
        .wait(all.finalityMs)
        .hit("kill", 6 * all.blockMs)
        .stop();
    },
  ],
  [
    outages.badMoments,
    faulting((node, blockMs) => node.wait(2 * blockMs).hit("kill", 6 * blockMs, { when: "proposed" }), 15),
  ],
]);
