/** Rules for Blend: its members are those of the ledger, and providers prove their activity. */

import { CodedError } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { awayTimes, NOTICE_MS, overlap, type Span } from "../../evidence/folds/away.ts";
import { linkFaults } from "../../evidence/folds/stake-alive.ts";
import { counted, names } from "../../evidence/text.ts";
import { type BlendSettings, epochSlots, providersOf } from "../../model/chain-definition.ts";
import type { RunningNode } from "../../model/cluster.ts";
import type { EventOf, RunEvent } from "../../model/events.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Finding } from "../../model/verdict.ts";
import { breach, type Facts } from "./facts.ts";

type Sample = EventOf<"blend.seen">;
type Standing = Sample["providers"][number];

const LOOKS_PER_EPOCH = 6;
const LONGEST_PAUSE_MS = 30_000;
const CALL_TIMEOUT_MS = 2_000;
/** Blend takes its members for an epoch from the ledger of two epochs before. */
const DELAY_EPOCHS = 2;
/** A node that has just gone online, or entered an epoch, gets this long to take up its role. In ms. */
const CHANGE_MS = 10_000;
/** A healthy provider's proof can get lost in a fork, so a few epochs without any mean nothing. */
const PROVIDER_EPOCHS = 6;
/** A node may still lack its peers this long after a fault. In ms. */
const RECOVERY_MS = 30_000;

/** Asks all nodes for their role in Blend and for the ledger's providers, a few times in each epoch. */
export async function observeBlend(ctx: RunContext): Promise<void> {
  const { clock, cluster, plan, signal } = ctx;
  if (!plan.chain?.blend) return;
  const pauseMs = Math.min(LONGEST_PAUSE_MS, (epochSlots(plan) * plan.consensus.slotMs) / LOOKS_PER_EPOCH);
  while (!signal.aborted) {
    await Promise.all(cluster.running().map((node) => look(ctx, node)));
    await pause(clock, pauseMs, signal);
  }
}

async function look({ events, nodeKind, plan, signal }: RunContext, { client, planned, start }: RunningNode) {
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
    // Faults make nodes unreachable, and Blend answers only once a node is online.
    if (!(thrown instanceof CodedError) && !signal.aborted) throw thrown;
  }
}

function epochsOf({ plan, slots }: Facts) {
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
export function* membersMatchLedger(facts: Facts): Iterable<Finding> {
  const blend = facts.plan.chain?.blend;
  if (!blend || !facts.protocol.isPlanned) return;
  const epochs = epochsOf(facts);
  for (const life of facts.lives.filter(({ isAltered }) => !isAltered)) {
    const own = facts.all("blend.seen").filter(({ node }) => node === life.node);
    // A node takes the members when it goes online. If it is still catching up then, they are wrong until the next epoch.
    const onlineAt = life.online?.t ?? 0;
    const tipThen = life.views.findLast(({ t }) => t <= onlineAt - NOTICE_MS) ?? life.views[0];
    const isBehind = (t: number) =>
      epochs.at(t) === epochs.at(onlineAt) && epochs.ofTip(tipThen?.slot ?? 0) < epochs.at(t);
    const isSettled = ({ t, slot, start }: Sample) =>
      start === life.start &&
      !isBehind(t) &&
      epochs.ofTip(slot) === epochs.at(t) &&
      t - Math.max(life.online?.t ?? t, epochs.start(epochs.at(t))) >= CHANGE_MS;
    for (const [epoch, samples] of Map.groupBy(own.filter(isSettled), ({ t }) => epochs.at(t))) {
      const [first, second] = samples;
      if (!first || !second || samples.some(({ isCore }) => isCore !== first.isCore)) continue;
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
 * Returns the least standing that providers had when Blend took its members. The genesis counts its own as active in
 * epoch 2, but a proof in epoch 1 takes that back to 1.
 */
function atLeast(facts: Facts, earlier: Sample | undefined, now: Sample): readonly Standing[] {
  if (earlier && epochsOf(facts).ofTip(earlier.slot) >= DELAY_EPOCHS) return earlier.providers;
  const known =
    earlier?.providers ?? now.providers.filter(({ provider }) => providersOf(facts.plan).includes(provider));
  return known.map((one) => ({ ...one, active: 1 }));
}

/** The moment of the ledger from which Blend took its members lies between two looks, so there are two bounds. */
function membersIn(epoch: number, earlier: readonly Standing[], now: readonly Standing[], blend: BlendSettings) {
  const active = (all: readonly Standing[]) =>
    all
      .filter(({ active, withdrawn }) => active + blend.inactivityEpochs >= epoch && (withdrawn ?? Infinity) > epoch)
      .map(({ provider }) => provider);
  const perhaps = active(now);
  return { perhaps, surely: active(earlier).filter((provider) => perhaps.includes(provider)) };
}

/** Providers that serve in calm epochs get proofs of their activity into the chain. Otherwise they all lapse. */
export function* providersStayActive(facts: Facts): Iterable<Finding> {
  const samples = facts.all("blend.seen");
  const last = samples.at(-1);
  if (!last || !facts.protocol.isPlanned) return;
  const epochs = epochsOf(facts);
  const isUndisturbed = calmUntil(facts, last);
  // The proof for an epoch is sent in the next one.
  const isCalm = (epoch: number) => {
    const span = { from: epochs.start(epoch), to: epochs.start(epoch + 2) };
    return span.to <= last.t && isUndisturbed(span);
  };
  const served = new Map(
    samples.flatMap(({ node, t, isCore }) => (isCore ? [[`${node} ${epochs.at(t)}`, epochs.at(t)] as const] : [])),
  );
  const chances = [...served.values()].filter(isCalm).length;
  // A withdrawal raises the nonce by one too. Since 0.4, the upper half of a nonce is the epoch of its declaration.
  const hasProved = ({ nonce, withdrawn }: Standing) => nonce % 2 ** 32 > (withdrawn === null ? 0 : 1);
  if (chances < PROVIDER_EPOCHS || samples.some(({ providers }) => providers.some(hasProved))) return;
  const text = `no provider of Blend got a proof of its activity into the chain, although they served ${counted(chances, "calm epoch")} in all`;
  yield { kind: "providers-never-active", text, atMs: last.t, fields: { chances } };
}

/** Core nodes find each other in every epoch. One without peers can neither pass a block on nor hide its leader. */
export function* coresHavePeers(facts: Facts): Iterable<Finding> {
  const last = facts.all("blend.seen").at(-1);
  if (!last || !facts.protocol.isPlanned) return;
  const epochs = epochsOf(facts);
  const isUndisturbed = calmUntil(facts, last);
  const settled = facts
    .all("blend.seen")
    .filter(({ t, isCore }) => isCore && t - epochs.start(epochs.at(t)) >= CHANGE_MS);
  for (const [epoch, samples] of Map.groupBy(settled, ({ t }) => epochs.at(t))) {
    const cores = Map.groupBy(samples, ({ node }) => node);
    // A node that failed to dial in the epoch before may still be waiting to try again.
    if (cores.size < 2 || !isUndisturbed({ from: epochs.start(epoch - 1), to: epochs.start(epoch + 1) })) continue;
    for (const own of cores.values()) {
      const latest = own.at(-1);
      if (!latest || own.length < LOOKS_PER_EPOCH / 2 || own.some(({ peers }) => peers !== 0)) continue;
      const did = `had no peer in Blend throughout epoch ${epoch}, although it was one of ${cores.size} core nodes`;
      yield { ...breach("blend-without-peers", latest, did, { epoch }), lateSinceMs: epochs.start(epoch) };
    }
  }
}

/** A node carries out a provider's request that it has taken, unless a fault gets in the way. */
export function* requestsTakeEffect(facts: Facts): Iterable<Finding> {
  const burst = facts.all("operation.started").find(({ kind }) => kind === "byte-burst" || kind === "count-burst");
  for (const dropped of facts.all("blend.dropped")) {
    const { request, since, blocks, isNonceTaken, t } = dropped;
    if (!calmUntil(facts, dropped)({ from: since - RECOVERY_MS, to: t })) continue;
    // The request may only be waiting behind full blocks.
    if (burst && burst.t < t) continue;
    const why = isNonceTaken ? "; meanwhile, a proof of its activity took the next nonce" : "";
    const did = `took a request to ${request}, but ${counted(blocks, "block")} later its ledger doesn't show that${why}`;
    yield { ...breach("provider-request-lost", dropped, did, { request, isNonceTaken }), lateSinceMs: since };
  }
}

/** Returns a test of whether all nodes were up, and all links whole, throughout a period before an event. */
function calmUntil({ events, plan }: Facts, { seq }: RunEvent): (span: Span) => boolean {
  const troubles = [...linkFaults(events, seq), ...[...awayTimes(events, plan.topology.nodes, seq).values()].flat()];
  return (span) => !troubles.some((one) => overlap(one, span));
}
