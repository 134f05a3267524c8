/** Rules for Blend: its members match the ledger, they connect to each other, and their requests take effect. */

import { CodedError } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { EventOf } from "../../model/events/events.ts";
import { GRACES, NOTICE_MS } from "../../model/evidence/graces.ts";
import type { Span } from "../../model/evidence/span.ts";
import { counted, names } from "../../model/evidence/text.ts";
import { type BlendSettings, epochSlots, providersOf } from "../../model/node/chain-definition.ts";
import { serverErrorOf } from "../../model/node/status-error.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Violation } from "../../model/verdict.ts";
import { faultHas } from "../../workloads/faults/kinds.ts";
import { KINDS } from "../../workloads/traffic/operations/kinds.ts";
import { hadRoom } from "./abandoned.ts";
import { breach, type Facts } from "./facts.ts";

type Sample = EventOf<"blend.seen">;
type Standing = Sample["providers"][number];

const LOOKS_PER_EPOCH = 6;
const LONGEST_PAUSE_MS = 30_000;
const CALL_TIMEOUT_MS = 2_000;
/** Blend takes its members for an epoch from the ledger of two epochs before. */
const DELAY_EPOCHS = 2;

/** Asks all nodes for their role in Blend and for the ledger's providers, a few times in each epoch. */
export async function observeBlend(ctx: RunContext): Promise<void> {
  const { clock, cluster, plan, signal } = ctx;
  if (!plan.chain?.blend) return;
  const pauseMs = Math.min(LONGEST_PAUSE_MS, (epochSlots(plan) * plan.consensus.slotMs) / LOOKS_PER_EPOCH);
  const erred = new Set<string>();
  while (!signal.aborted) {
    await Promise.all(cluster.running().map((node) => look(ctx, node, erred)));
    await pause(clock, pauseMs, signal);
  }
}

/**
 * Asks a node for its Blend role and the declarations.
 * @param erred the starts and routes whose server error is already recorded
 */
async function look(ctx: RunContext, { client, planned, start }: RunningNode, erred: Set<string>) {
  const { clock, events, nodeKind, plan, recorded = [], signal } = ctx;
  const askedAt = clock.now();
  if (!client.blendRole || !client.declarations || !nodeKind.identityOf) return;
  const owners = new Map(plan.topology.nodes.map(({ name }) => [nodeKind.identityOf?.(name).keys.blendSigning, name]));
  const call = { timeoutMs: CALL_TIMEOUT_MS, signal };
  try {
    const { slot } = await client.info(call);
    const providers = (await client.declarations(call)).map(({ providerId, ...one }) => ({
      provider: owners.get(providerId) ?? providerId,
      created: one.createdEpoch,
      active: one.activeEpoch,
      withdrawn: one.withdrawnEpoch,
      nonce: one.nonce,
    }));
    const role = await client.blendRole(call);
    events.emit("blend.seen", { node: planned.name, start, slot, ...role, providers });
  } catch (thrown) {
    // Ignore failed requests: faults make nodes unreachable, and Blend answers only once a node is online.
    if (!(thrown instanceof CodedError) && !signal.aborted) throw thrown;
    const answer = serverErrorOf(thrown);
    const key = `${planned.name} ${start} ${answer?.route}`;
    if (!answer || erred.has(key)) return;
    const online = recorded.find(
      (one) => one.type === "node.online" && one.node === planned.name && one.start === start,
    );
    if (!online || askedAt - online.t < GRACES.warmUp.ms) return;
    erred.add(key);
    events.emit("node.erred", { node: planned.name, start, ...answer });
  }
}

export function epochsOf({ plan, slots }: Facts) {
  const length = epochSlots(plan);
  const lengthMs = length * slots.slotMs;
  const at = (t: number) => Math.floor((t - slots.chainStart) / lengthMs);
  return {
    at,
    start: (epoch: number) => slots.chainStart + epoch * lengthMs,
    ofTip: (slot: number) => Math.floor(slot / length),
  };
}

/** A node works as a core node of Blend exactly in the epochs for which its own ledger makes it a member. */
export function* membersMatchLedger(facts: Facts): Iterable<Violation> {
  const blend = facts.plan.chain?.blend;
  if (!blend || !facts.protocol.isPlanned) return;
  const epochs = epochsOf(facts);
  for (const life of facts.lives.filter(({ isAltered }) => !isAltered)) {
    const own = facts.all("blend.seen").filter(({ node }) => node === life.node);
    // A node reads the member list when it goes online. If it is still catching up, the list is wrong for that epoch.
    const onlineAt = life.online?.t ?? 0;
    const tipThen = life.views.findLast(({ t }) => t <= onlineAt - NOTICE_MS) ?? life.views[0];
    const isBehind = (t: number) =>
      epochs.at(t) === epochs.at(onlineAt) && epochs.ofTip(tipThen?.slot ?? 0) < epochs.at(t);
    const isSettled = ({ t, slot, start }: Sample) =>
      start === life.start &&
      !isBehind(t) &&
      epochs.ofTip(slot) === epochs.at(t) &&
      t - Math.max(life.online?.t ?? t, epochs.start(epochs.at(t))) >= GRACES.warmUp.ms;
    for (const [epoch, samples] of Map.groupBy(own.filter(isSettled), ({ t }) => epochs.at(t))) {
      const [first, second] = samples;
      if (!first || !second || samples.some(({ isCore }) => isCore !== first.isCore)) continue;
      facts.tally();
      const earlier = own.findLast(({ slot }) => epochs.ofTip(slot) <= epoch - DELAY_EPOCHS);
      const { surely, perhaps } = membersIn(epoch, atLeast(facts, earlier, first), first.providers, blend);
      const makesCore = (members: readonly string[]) =>
        members.includes(life.node) && members.length >= blend.minProviders;
      if (first.isCore ? makesCore(perhaps) : !makesCore(surely)) continue;
      const members = first.isCore ? perhaps : surely;
      const did = `${first.isCore ? "worked" : "didn't work"} as a core node of Blend in epoch ${epoch}, but its ledger has ${members.length === 0 ? "no member" : `the members ${names(members)}`}`;
      yield breach("blend-role-off-ledger", first, did, { epoch, isCore: first.isCore });
    }
  }
}

/**
 * Returns a lower bound on each provider's last active epoch at the time when Blend chose its members. The providers of
 * the genesis count as active in epoch 2, but a proof in epoch 1 lowers that to 1.
 */
function atLeast(facts: Facts, earlier: Sample | undefined, now: Sample): readonly Standing[] {
  if (earlier && epochsOf(facts).ofTip(earlier.slot) >= DELAY_EPOCHS) return earlier.providers;
  const known =
    earlier?.providers ?? now.providers.filter(({ provider }) => providersOf(facts.plan).includes(provider));
  return known.map((one) => ({ ...one, active: 1 }));
}

/**
 * Returns the certain members and the possible members of Blend in an epoch. The exact set is unknown, because Blend
 * chose it from a ledger state between two samples.
 */
function membersIn(epoch: number, earlier: readonly Standing[], now: readonly Standing[], blend: BlendSettings) {
  const active = (all: readonly Standing[]) =>
    all
      .filter(({ active, withdrawn }) => active + blend.inactivityEpochs >= epoch && (withdrawn ?? Infinity) > epoch)
      .map(({ provider }) => provider);
  const perhaps = active(now);
  return { perhaps, surely: active(earlier).filter((provider) => perhaps.includes(provider)) };
}

/** Core nodes find each other in every epoch. One without peers can neither pass a block on nor hide its leader. */
export function* coresHavePeers(facts: Facts): Iterable<Violation> {
  const last = facts.all("blend.seen").at(-1);
  if (!last || !facts.protocol.isPlanned) return;
  const epochs = epochsOf(facts);
  const settled = facts
    .all("blend.seen")
    .filter(({ t, isCore }) => isCore && t - epochs.start(epochs.at(t)) >= GRACES.warmUp.ms);
  for (const [epoch, samples] of Map.groupBy(settled, ({ t }) => epochs.at(t))) {
    const cores = Map.groupBy(samples, ({ node }) => node);
    // Consider faults in the previous epoch too, because a node that failed to dial then may still be waiting to retry.
    const span = { from: epochs.start(epoch - 1), to: Math.min(last.t, epochs.start(epoch + 1)) };
    if (cores.size < 2 || facts.timeline.explains("lost-message", span)) continue;
    facts.tally(cores.size);
    for (const own of cores.values()) {
      const latest = own.at(-1);
      if (!latest || own.length < LOOKS_PER_EPOCH / 2 || own.some(({ peers }) => peers !== 0)) continue;
      const did = `had no peer in Blend throughout epoch ${epoch}, although it was one of ${cores.size} core nodes`;
      yield { ...breach("blend-without-peers", latest, did, { epoch }), lateSinceMs: epochs.start(epoch) };
    }
  }
}

/** A node must carry out a provider's request that it has accepted, unless a fault prevents that. */
export function* requestsTakeEffect(facts: Facts): Iterable<Violation> {
  facts.tally(facts.all("fault.started").filter(({ kind }) => faultHas(kind, "asksProvider")).length);
  for (const dropped of facts.all("blend.dropped")) {
    const { request, since, blocks, isNonceTaken, t } = dropped;
    if (facts.timeline.explains("lost-message", { from: since - GRACES.providerRequest.ms, to: t })) continue;
    // Don't report the request if mempools had a backlog, because its transaction may just be waiting for a block with
    // room.
    if (metBacklog(facts, { from: since, to: t })) continue;
    const why = isNonceTaken ? "; meanwhile, a proof of its activity took the next nonce" : "";
    const did = `took a request to ${request}, but ${counted(blocks, "block")} later its ledger doesn't show that${why}`;
    yield { ...breach("provider-request-lost", dropped, did, { request, isNonceTaken }), lateSinceMs: since };
  }
}

/** The mempools count as drained after this many blocks in a row that weren't full. */
const DRAINED_BLOCKS = 3;

/** Returns true if transactions of a burst may have been pending during this period. */
export function metBacklog(facts: Facts, { from, to }: Span): boolean {
  const bursts = facts.all("operation.started").filter(({ kind, t }) => t <= to && isBurst(kind));
  return bursts.some(({ n, t }) => {
    const txs = new Set(facts.all("operation.made").flatMap((made) => (made.n === n ? made.tx : [])));
    const sentAt = facts.all("operation.offered").findLast(({ tx }) => txs.has(tx))?.t ?? t;
    const since = [...facts.blocks.values()].filter((block) => sentAt < block.t && block.t <= from);
    const isDrained = (_: unknown, i: number) =>
      i >= DRAINED_BLOCKS - 1 && since.slice(i + 1 - DRAINED_BLOCKS, i + 1).every((block) => hadRoom(facts, block));
    return !since.some(isDrained);
  });
}

function isBurst(kind: string): boolean {
  return Object.entries(KINDS).some(([name, one]) => name === kind && one.isBurst);
}
