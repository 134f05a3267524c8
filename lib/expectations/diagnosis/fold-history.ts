import { MAX_BLOCK_TXS } from "../../model/chain/encoding.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { firstSeenAt } from "../../model/evidence/folds/applied.ts";
import { foldBlobs } from "../../model/evidence/folds/blobs.ts";
import { type ChainEvidence, foldChain } from "../../model/evidence/folds/chain.ts";
import { foldFinality } from "../../model/evidence/folds/finality.ts";
import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { foldLeading, PROVEN, whyUnknown } from "../../model/evidence/folds/leading.ts";
import { foldProving } from "../../model/evidence/folds/proving.ts";
import type { Start } from "../../model/evidence/folds/start.ts";
import { failedStep, stepName } from "../../model/evidence/folds/steps.ts";
import { blindTimes } from "../../model/evidence/folds/timeline.ts";
import { foldTransactions } from "../../model/evidence/folds/transactions.ts";
import { findWindow, slotAt, slotStart, type Window } from "../../model/evidence/folds/window.ts";
import { serviceNames } from "../../model/service.ts";
import { stakeOf } from "../../model/stake.ts";
import { foldFaultHistories } from "./fold-faults.ts";
import { foldGaps, type Recorded } from "./fold-gaps.ts";
import { foldMetrics } from "./fold-metrics.ts";
import { foldNodes } from "./fold-nodes.ts";
import { foldServices } from "./fold-services.ts";
import type { BlockHistory, FailedStep, History, NodeHistory } from "./history.ts";

/** Builds a run's history from its events. The run may still be in progress, or may have ended at any stage. */
export function foldHistory(recorded: Recorded): History {
  // Filter out the transaction events for speed: they are most of a large run, and only the transactions' history needs
  // them.
  const events = recorded.events.filter(({ type }) => !type.startsWith("tx."));
  const window = windowSoFar(recorded);
  const { chainStart, slotMs, closedAt, closedSeq } = window;
  const chain = foldChain(events, closedSeq);
  const { plan } = recorded;
  const { nodes } = plan.topology;
  const known = {
    chainStart,
    slotMs,
    occupancy: recorded.occupancy(
      nodes.map(({ stake }) => stake),
      stakeOf(nodes),
    ),
    nodes: withProving(
      withLeadingGaps(foldNodes({ ...recorded, events }, chain, window), { ...recorded, events }, window),
      recorded,
    ),
    blocks: blocksOf(events, chain, closedSeq),
    faults: foldFaultHistories(events, plan, closedAt),
  };
  const places = new Map(known.blocks.map(({ id }, place) => [id, place]));
  const scheduled = ({ workload, n, intended, startedAt, missed, askedOf, block }: Start, id: string | null) => {
    const place = (block && places.get(block.block)) ?? null;
    return { name: `${workload} ${n}`, id, intended, sentAt: startedAt, missed, askedOf, block: place };
  };
  return {
    driveSlots: Math.floor(plan.durationMs / slotMs),
    blockCapacity: MAX_BLOCK_TXS,
    end: closedAt,
    failedStep: failedStepIn(events),
    blindTimes: blindTimes(events),
    metrics: foldMetrics(events, plan, window),
    ...known,
    ...(plan.services && { services: foldServices(events, serviceNames(plan), closedAt) }),
    gaps: foldGaps({ ...recorded, events }, known, window),
    transactions: foldTransactions(recorded.events, closedSeq).map((life) => ({
      ...scheduled(life, life.tx),
      invalid: life.invalid,
      acceptances: life.acceptances,
      refusals: life.refusals,
      abandonedIn: life.orphanedIn.flatMap((id) => places.get(id) ?? []),
    })),
    blobs: foldBlobs(events, closedSeq).blobs.map(({ read, ...life }) => ({
      ...scheduled(life, life.dispersed?.blob ?? null),
      dispersedAt: life.firstDispersedAt,
      abandonedIn: life.orphanedIn.flatMap((id) => places.get(id) ?? []),
      failed: life.failed,
      read: read && {
        t: read.t,
        ok: read.ok && read.data === life.dispersed?.data,
        why: read.ok ? "the recovered data differs from the data that was sent" : read.why,
        lacking: read.holders.filter(({ outcome }) => outcome !== "good").map(({ node }) => node),
      },
    })),
  };
}

/** Returns the judged window. If it wasn't closed, it ends with the teardown or with the events. */
function windowSoFar({ events, plan }: Recorded): Window {
  const search = findWindow(events);
  if ("window" in search) return search.window;
  const { chainStart = 0, slotMs = plan.consensus.slotMs } =
    events.find((event) => event.type === "chain.scheduled") ?? {};
  const last = events.find((event) => event.type === "stage.started" && event.stage === "tear down") ?? events.at(-1);
  const { t: closedAt = 0, seq: closedSeq = 0 } = last ?? {};
  // Observers may not have seen the blocks of the last two slots yet.
  const toSlot = slotAt({ chainStart, slotMs }, closedAt) - 2;
  const opened = events.find((event) => event.type === "window.opened");
  const { slot: fromSlot = toSlot + 1, height: fromHeight = 0, t = closedAt, seq = closedSeq } = opened ?? {};
  return { fromSlot, toSlot, fromHeight, openedAt: t, closedAt, openedSeq: seq, closedSeq, chainStart, slotMs };
}

function withLeadingGaps(nodes: readonly NodeHistory[], recorded: Recorded, window: Window): readonly NodeHistory[] {
  if (whyUnknown(recorded) !== null) return nodes;
  const proven = foldLeading(recorded, window).gaps.filter(({ chance }) => chance <= PROVEN);
  const byNode = Map.groupBy(proven, ({ node }) => node);
  return nodes.map((node) => {
    const leadingGaps = byNode.get(node.name)?.map(({ fromSlot, toSlot, isOpen }) => ({
      from: slotStart(window, fromSlot),
      to: isOpen ? window.closedAt : slotStart(window, toSlot + 1),
    }));
    return leadingGaps ? { ...node, leadingGaps } : node;
  });
}

function blocksOf(
  events: readonly RunEvent[],
  { blocks, isCanonical }: ChainEvidence,
  untilSeq: number,
): readonly BlockHistory[] {
  const { finalAt } = foldFinality(events, untilSeq);
  const made = foldLeaders(events);
  const holders = new Map<string, string>();
  const shared = new Set<string>();
  for (const event of events) {
    if (event.type !== "chain.view") continue;
    for (let block = blocks.get(event.tip); block; block = blocks.get(block.parent)) {
      const holder = holders.get(block.block);
      if (holder === event.node || shared.has(block.block)) break;
      if (holder === undefined) holders.set(block.block, event.node);
      else shared.add(block.block);
    }
  }
  return [...blocks.values()].map(({ block: id, parent, height, slot, t, node, txs }) => ({
    id,
    parent,
    height,
    slot,
    leader: made.get(id)?.leaders[0] ?? null,
    seenAt: firstSeenAt(events, { block: id, t }),
    seenBy: node,
    isShared: shared.has(id),
    isCanonical: isCanonical(id),
    finalAt: isCanonical(id) ? (finalAt(height) ?? null) : null,
    transactions: txs.length,
  }));
}

function failedStepIn(events: readonly RunEvent[]): FailedStep | null {
  const step = failedStep(events);
  if (!step?.ended) return null;
  const { failure, ms } = step.ended;
  return {
    number: step.step,
    name: stepName(step),
    title: step.title,
    source: step.source ? `${step.source.file.split(/[\\/]/).at(-1)}:${step.source.line}` : null,
    from: step.startedAt,
    to: step.startedAt + ms,
    nodes: failure?.nodes.length ? failure.nodes : step.nodes,
    failure: failure ? { expected: failure.expected, seen: failure.seen } : null,
  };
}

function withProving(nodes: readonly NodeHistory[], { events }: Recorded): readonly NodeHistory[] {
  const spans = foldProving(events);
  return nodes.map((node) => {
    const proving = spans.get(node.name);
    return proving ? { ...node, proving } : node;
  });
}
