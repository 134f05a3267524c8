import { atSite } from "../../plan/call-site.ts";
import type { ScenarioBuilder } from "../builder/scenario.ts";
import type { Cast, Notes, Sited } from "./cast.ts";

/** The names of the wallets that no sentence names. */
export const SPONSOR = "fee-sponsor";
export const STRANGER = "stranger";

/** Blend falls back to plain gossip with fewer providers. */
const LEAST_PROVIDERS = 2;
/** Each wait of a feature has its own deadline, and some are close to an hour. */
const STEPS_LIMIT = "6h";

/** The notes of each node's own wallet in the node's tests, and the note with which each leads there. */
const FEE_NOTE = 10_000;
const LEADER_NOTE = 100_000;

/** Adds the nodes, the providers and the wallets that the sentences have named. */
export function setNetwork(scenario: ScenarioBuilder, cast: Cast): void {
  // A timed run keeps our defaults: the slow chain of the node's own tests makes too few blocks to judge liveness.
  const hasSteps = cast.timedRun.size === 0;
  if (hasSteps) setCluster(scenario, cast);
  const { slotSeconds, k, f } = cast;
  if (slotSeconds) atSite(slotSeconds.at, () => scenario.topology().slotDuration(`${slotSeconds.value}s`));
  if (k) atSite(k.at, () => scenario.topology().securityParam(k.value));
  if (f) atSite(f.at, () => scenario.topology().activeSlotCoeff(f.value));
  for (const [index, { value, at }] of cast.patches)
    atSite(at, () => scenario.topology().nodeConfigPatch(index, value));
  const providers = hasSteps ? providersOf(cast) : (cast.providers?.value ?? 0);
  if (providers > 0 || cast.usesBlend) {
    // If no line of the feature set the providers, Blend is only a default, which nodes without Blend ignore.
    atSite(cast.providers?.at, () => scenario.chainWith({ blend: { providers, layers: 3, maxDelaySlots: 3 } }));
  }
  const add = (name: string, { value: notes, at }: Sited<Notes>) =>
    atSite(at, () => scenario.wallet(name, notes.count > 0 && notes.value > 0 ? { notes } : {}));
  for (const [account, notes] of cast.accounts) add(accountName(cast, account), notes);
  if (cast.sponsor) add(SPONSOR, cast.sponsor);
  if (cast.hasStranger) atSite(undefined, () => scenario.wallet(STRANGER));
}

/** Gives a scenario the network of the node's own tests. These defaults aren't attributed to a line of the feature. */
function setCluster(scenario: ScenarioBuilder, cast: Cast): void {
  const capacity = cast.capacity?.value ?? 0;
  const topology = scenario.topology();
  atSite(undefined, () => {
    topology.slotDuration("1s").securityParam(20).activeSlotCoeff(0.1);
    // The genesis of those tests has no stake for nodes beyond the capacity.
    for (let index = capacity; index < cast.nodes.length; index++) topology.stake(index, 1);
    // Our providers lock their stake, so add a leader note to the wallet for the sentences that drain a node.
    scenario.nodeWallets(cast.drainsNodes ? [FEE_NOTE, LEADER_NOTE] : [FEE_NOTE]).withRunDuration(STEPS_LIMIT);
  });
  atSite(cast.capacity?.at, () => topology.validators(Math.max(capacity, cast.nodes.length)).startedBySteps());
}

/** Returns the number of nodes, from the first on, that the genesis declares as providers. */
export function providersOf({ providers, capacity }: Cast): number {
  return providers?.value ?? (capacity && capacity.value >= LEAST_PROVIDERS ? capacity.value : 0);
}

/** Returns an account's name in the plan: its wallet's name if that is valid in a plan, otherwise `account-N`. */
export function accountName({ wallets }: Cast, account: number): string {
  const [name = ""] = [...wallets].find(([, role]) => "account" in role && role.account === account) ?? [];
  return /^[A-Z][A-Za-z0-9_-]{0,62}$/.test(name) ? name : `account-${account}`;
}
