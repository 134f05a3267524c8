import { sumBy } from "../../core/statistics/sum.ts";
import { DEFAULT_STAKE } from "../../plan/bounds.ts";
import { atSite } from "../../plan/call-site.ts";
import type { ScenarioBuilder } from "../builder/scenario.ts";
import type { Cast, Notes, Sited } from "./cast.ts";

/** The names of the wallets that are created implicitly, without a Gherkin step that names them. */
export const SPONSOR = "fee-sponsor";
export const STRANGER = "stranger";

/** With fewer providers than this, the Blend mix network falls back to plain gossip. */
const LEAST_PROVIDERS = 2;
/**
 * The time limit for a whole scenario. It is generous, because each wait has its own deadline, some close to an hour.
 */
const STEPS_LIMIT = "6h";

/** The values of the notes that each node has in the node's own tests: one for fees, and one as its stake. */
const FEE_NOTE = 10_000;
const LEADER_NOTE = 100_000;
/** The wallets of real nodes may hold this many units for each unit of stake. */
const WALLET_UNITS_PER_STAKE = 10_000_000;

/** Adds the nodes, Blend providers and wallets that the Gherkin steps have named. */
export function setNetwork(scenario: ScenarioBuilder, cast: Cast): void {
  // A run with a fixed duration keeps nomos-run's defaults, because the slow chain of the node's own tests makes too
  // few blocks to check liveness.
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
    atSite(cast.providers?.at, () => scenario.chainWith({ blend: { providers, ...cast.blend } }));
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
    const stake = stakeFor(cast, capacity);
    if (stake > DEFAULT_STAKE) for (let index = 0; index < capacity; index++) topology.stake(index, stake);
    // In the node's own tests, nodes beyond the declared cluster capacity have no stake, so give them the minimum.
    for (let index = capacity; index < cast.nodes.length; index++) topology.stake(index, 1);
    // Our Blend providers lock their stake. So if a step drains a node, give the node's wallet an extra note as large
    // as the stake.
    const notes = [
      ...(cast.feeNotes ?? [cast.units(FEE_NOTE)]),
      ...(cast.drainsNodes ? [cast.units(LEADER_NOTE)] : []),
    ];
    scenario.nodeWallets(notes).withRunDuration(STEPS_LIMIT);
  });
  atSite(cast.capacity?.at, () => topology.validators(Math.max(capacity, cast.nodes.length)).startedBySteps());
}

/** Returns the stake that each node needs, so that the wallets' notes hardly ever win the lottery. */
function stakeFor({ accounts, sponsor }: Cast, nodes: number): number {
  const units = sumBy([...accounts.values(), ...(sponsor ? [sponsor] : [])], ({ value }) => value.count * value.value);
  return Math.ceil(units / WALLET_UNITS_PER_STAKE / Math.max(1, nodes));
}

/** Returns the number of nodes, counted from the first, that the genesis declares as Blend providers. */
export function providersOf({ providers, capacity }: Cast): number {
  return providers?.value ?? (capacity && capacity.value >= LEAST_PROVIDERS ? capacity.value : 0);
}

/** Returns an account's name in the plan: its wallet's name if that is valid in a plan, otherwise `account-N`. */
export function accountName({ wallets }: Cast, account: number): string {
  const [name = ""] = [...wallets].find(([, role]) => "account" in role && role.account === account) ?? [];
  return /^[A-Z][A-Za-z0-9_-]{0,62}$/.test(name) ? name : `account-${account}`;
}
