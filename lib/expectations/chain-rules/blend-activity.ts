/**
 * Rules for the activity proofs that keep the providers of the Blend mix network active. A provider sends its proof for
 * an epoch early in the next one. Healthy providers miss some proofs by losing a lottery, so an epoch is judged only if
 * nothing else, such as a fault, can explain a missing proof.
 */

import { binomialAtMost } from "../../core/statistics/binomial.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import type { EventOf } from "../../model/events/events.ts";
import { foldChain } from "../../model/evidence/folds/chain.ts";
import type { Span } from "../../model/evidence/span.ts";
import { counted, names } from "../../model/evidence/text.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { Violation } from "../../model/verdict.ts";
import { epochsOf, metBacklog } from "./blend.ts";
import type { Facts } from "./facts.ts";

/** A run fails after this many judged epochs without a proof: `one` for a single provider, `all` for all together. */
const FAILS = { one: 3, all: 6 };
/** A provider gets a warning if it misses at least `epochs` proofs, and bad luck is at most as likely as `chance`. */
const WARNS = { epochs: 2, chance: 0.01 };
/** An epoch with fewer blocks isn't judged, because the proof may not have reached any of its leaders. */
const LEAST_BLOCKS = 4;
/** A network without faults delivers at least this share of an epoch's messages. */
const DELIVERED = 0.8;

/** A provider's missed proofs: the judged epochs that it has served since its last proof. */
interface Misses {
  readonly node: string;
  readonly epochs: readonly number[];
  /** The probability that a healthy provider loses the lottery in all of these epochs. */
  readonly chance: number;
  readonly atMs: number;
}

/** Checks that each provider gets activity proofs into the chain. Without them, its declaration expires. */
export function* providersStayActive(facts: Facts): Iterable<Violation> {
  const all = missesOf(facts);
  const never = neverActive(facts, all);
  yield* never ? [never] : all.filter((one) => isProven(facts, one)).map(inactive);
}

/** Finds the providers whose missing proofs are suspicious, but too few to fail the run. */
export function* providersSeemActive(facts: Facts): Iterable<Violation> {
  const all = missesOf(facts);
  if (neverActive(facts, all)) return;
  const isOdd = ({ epochs, chance }: Misses) => epochs.length >= WARNS.epochs && chance <= WARNS.chance;
  yield* all.filter((one) => isOdd(one) && !isProven(facts, one)).map(inactive);
}

function isProven(facts: Facts, { node, epochs, chance }: Misses): boolean {
  // Don't fail a node that has restarted: it may have lost its declaration's id with its disk, or its peers may not
  // hear it.
  const hasRestarted = facts.lives.some((life) => life.node === node && life.start > 1);
  return epochs.length >= FAILS.one && chance <= facts.falseAlarm / facts.plan.topology.nodes.length && !hasRestarted;
}

function inactive({ node, epochs, atMs }: Misses): Violation {
  const text = `${node} served Blend in the calm epochs ${names(epochs.map(String))}, but got no proof of its activity into the chain`;
  return { kind: "provider-inactive", text, node, atMs, fields: { chances: epochs.length } };
}

function neverActive(facts: Facts, all: readonly Misses[]): Violation | null {
  const samples = facts.all("blend.seen");
  const chances = sumBy(all, ({ epochs }) => epochs.length);
  const chance = all.reduce((product, one) => product * one.chance, 1);
  if (chances < FAILS.all || chance > facts.falseAlarm) return null;
  if (samples.some(({ providers }) => providers.some(hasProved))) return null;
  const text = `no provider of Blend got a proof of its activity into the chain, although they served ${counted(chances, "calm epoch")} in all`;
  return { kind: "providers-never-active", text, atMs: samples.at(-1)?.t ?? 0, fields: { chances } };
}

/**
 * Returns true if the nonce shows an activity proof. A withdrawal also raises the nonce by one. Since release 0.4, the
 * upper half of the nonce holds the epoch of the declaration.
 */
function hasProved({ nonce, withdrawn }: EventOf<"blend.seen">["providers"][number]): boolean {
  return nonce % 2 ** 32 > (withdrawn === null ? 0 : 1);
}

function missesOf(facts: Facts): readonly Misses[] {
  const samples = facts.all("blend.seen");
  const last = samples.at(-1);
  // Skip this rule if the scenario patches Blend's settings, because that may change the odds of earning a proof.
  const isPatched = JSON.stringify(facts.plan.chain?.deploymentPatch ?? {}).includes('"blend"');
  if (!last || !facts.protocol.isPlanned || isPatched) return [];
  const epochs = epochsOf(facts);
  const cores = Map.groupBy(
    samples.filter(({ isCore }) => isCore),
    ({ t }) => epochs.at(t),
  );
  const inChain = new Set(foldChain(facts.events).canonical.map(({ block }) => block));
  const calm = [...cores].flatMap(([epoch, seen]) => {
    const span = { from: epochs.start(epoch), to: epochs.start(epoch + 2) };
    const members = new Set(seen.map(({ node }) => node));
    return span.to <= last.t && isCalm(facts, span, epoch + 1, inChain) ? { epoch, members } : [];
  });
  return facts.plan.topology.nodes.flatMap(({ name: node }) => {
    const own = samples.flatMap(({ providers }) => providers.filter(({ provider }) => provider === node));
    // `active` is the epoch of the block that contains the provider's last proof.
    const since = own.filter(hasProved).reduce((latest, { active }) => Math.max(latest, active), 0);
    const until = own.reduce((first, { withdrawn }) => Math.min(first, withdrawn ?? Infinity), Infinity);
    const missed = calm.filter(
      ({ epoch, members }) =>
        members.has(node) && since <= epoch && epoch + 1 < until && knewPrice(facts, node, epoch + 1),
    );
    facts.tally(calm.filter(({ members }) => members.has(node)).length);
    if (missed.length === 0) return [];
    const chance = missed.reduce((product, { members }) => product * chanceOfNoProof(facts, members.size), 1);
    const numbers = missed.map(({ epoch }) => epoch);
    return { node, epochs: numbers, chance, atMs: epochs.start(Math.max(...numbers) + 2) };
  });
}

/**
 * Returns true if nothing could have prevented the inclusion of a provider's proof during the epoch in which the proof
 * is due.
 */
function isCalm(facts: Facts, span: Span, due: number, inChain: ReadonlySet<string>): boolean {
  const { ofTip } = epochsOf(facts);
  const { kept = [], lost = [] } = Object.groupBy(
    [...facts.blocks.values()].filter(({ slot }) => ofTip(slot) === due),
    ({ block }) => (inChain.has(block) ? "kept" : "lost"),
  );
  // A proof is lost if it was in a block of an abandoned branch.
  if (kept.length < LEAST_BLOCKS || lost.some(({ txs }) => txs.length > 0)) return false;
  return !facts.timeline.explains("lost-message", span) && !metBacklog(facts, span);
}

/**
 * Returns true if a provider knew the storage price when it sent its proof, 1/f slots into the epoch. It pays the
 * minimum fee at its tip. If that tip is still in the previous epoch and the price rises, leaders drop the proof.
 */
function knewPrice(facts: Facts, node: string, due: number): boolean {
  const { ofTip, start } = epochsOf(facts);
  const { f, slotMs } = facts.plan.consensus;
  const sentAt = start(due) + Math.floor(1 / f) * slotMs;
  const hadEntered = (view: EventOf<"chain.view">) => view.node === node && ofTip(view.slot) === due && view.t < sentAt;
  if (facts.all("chain.view").some(hadEntered)) return true;
  const pricesIn = (epoch: number) =>
    facts
      .all("block.priced")
      .flatMap(({ block, storage }) => (ofTip(facts.blocks.get(block)?.slot ?? 0) === epoch ? storage : []));
  const [before, after] = [pricesIn(due - 1), pricesIn(due)];
  if (before.length > 0 && after.length > 0) return Math.max(...after) <= Math.min(...before);
  // Without recorded prices, assume that the price didn't rise if the previous epoch had no transactions.
  return ![...facts.blocks.values()].some(({ slot, txs }) => ofTip(slot) === due - 1 && txs.length > 0);
}

/**
 * Returns the probability that a provider earns no proof in an epoch. Each message that it unwraps gives it a token. A
 * token wins if its hash is close enough to that of the next epoch's nonce. Short epochs have few tokens and a strict
 * limit.
 */
function chanceOfNoProof({ plan }: Facts, members: number): number {
  const tokens = members * Math.ceil((epochSlots(plan) * (plan.chain?.blend?.layers ?? 1)) / members);
  const bitsOf = (count: number) => Math.ceil(Math.log2(count + 1));
  const limit = Math.max(0, bitsOf(tokens) - bitsOf(members) - 1);
  const wins = binomialAtMost(8 * Math.ceil(bitsOf(tokens) / 8), 0.5, limit);
  return (1 - wins / members) ** (DELIVERED * tokens);
}
