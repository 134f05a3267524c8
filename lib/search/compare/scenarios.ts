/** The scenarios that a comparison adds to those of its search. */

import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import { DEFAULT_BLEND } from "../../model/node/chain-definition.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { withOwnWallets } from "../../workloads/traffic/own-wallets.ts";
import {
  automaticExpectations,
  chaosOf,
  type FixedFault,
  faultsOf,
  fixedFault,
  withFaults,
} from "../generate/document.ts";
import { withSize } from "../generate/draw.ts";
import { driveFor, RECONNECT_MS } from "../generate/episodes.ts";
import { type Planner, resolvedIfValid } from "../generate/planner.ts";
import type { Space } from "../generate/space.ts";
import { QUICK_K, throughEpochs, withChain, withQuickStart } from "../generate/themes/settings.ts";
import { withDrive, withExpectation, withFewFeeNotes, withWallets, withWorkload } from "../generate/themes/theme.ts";
import type { Side } from "../runs/entries.ts";
import { idOf, type Scenario } from "../runs/table.ts";
import { accepting, guesses } from "../shrink/guesses.ts";
import type { Failure } from "../triage/failure.ts";
import type { BothBuilds, Job } from "../workers/protocol.ts";
import { programsFor } from "./places.ts";
import { PROBE_WALLET } from "./sampler.ts";

/** The two builds, as named programs. */
export type Builds = BothBuilds["builds"];

/**
 * Enough wallets for a transfer in each block. More would slow a real node, because it runs the leader lottery for
 * every wallet in every slot.
 */
const WALLETS = 12;
/** The trial number for findings from the comparison's own scenarios. */
export const NO_TRIAL = 0;
/** The sides on which one build runs without the other. */
export const ALONE = ["old", "new"] as const;
const FEW_NODES = 3;
const CALM_BLOCKS = 10;
/** A mixed network runs for this many blocks, so that each build makes enough of them for the check `compatibility`. */
const MIXED_BLOCKS = 30;
/**
 * A mixed network runs for this many epochs. Builds that estimate the total stake differently don't fork until the last
 * of these epochs.
 */
const MIXED_EPOCHS = 4;
/** Each build runs for this many blocks after an upgrade or a rollback. */
const TURN_BLOCKS = 5;
/** The upgrade starts after at most this many blocks, because waiting for finality takes too long with a large k. */
const MAX_BLOCKS_BEFORE = 30;
/** Only this many of the shrinker's guesses are tried, because later ones are hardly smaller than the original. */
const MAX_GUESSES = 3;

export class Scenarios {
  /** A short run without traffic and faults. */
  readonly calm: WrittenDocument;
  /** A short run with transfers and all checks, for a network with both builds. */
  readonly #busy: WrittenDocument;
  readonly #builds: Builds;
  readonly #planner: Planner;
  readonly #blockMs: number;
  readonly #k: number;

  constructor(space: Pick<Space, "base" | "nodes" | "build">, builds: Builds, planner: Planner) {
    this.#builds = builds;
    this.#planner = planner;
    const {
      base,
      nodes: [fewest],
    } = space;
    const whole = withQuickStart(emptied(base, planner), space);
    const size = Math.min(roster(base.topology).length, Math.max(fewest, FEW_NODES));
    const small = { ...whole, topology: withSize(whole.topology, size) };
    const empty = resolvedIfValid(small, planner) ? small : whole;
    const { plan, forecast } = planner.resolve(empty);
    this.#blockMs = Math.max(plan.consensus.slotMs, forecast.blockIntervalMs);
    this.#k = plan.consensus.k;
    const short = { ...withWallets(empty, WALLETS), durationMs: this.#timeOf(CALM_BLOCKS) };
    const valid = (document: WrittenDocument) => (resolvedIfValid(document, planner) ? document : empty);
    this.calm = valid(withoutWaitForFinality(short));
    this.#busy = valid(withWorkload(short, "transactions", { rate: 1 }));
  }

  /** Returns the mean time for this many blocks, in ms, rounded up to whole seconds. */
  #timeOf(blocks: number): number {
    return 1_000 * Math.ceil((blocks * this.#blockMs) / 1_000);
  }

  /** Returns a scenario that runs on either build, or on both in one network. */
  of(job: Job, trial?: number): Scenario {
    return onBuilds(job, { builds: this.#builds }, trial);
  }

  /** A short run with transfers, which gives the metrics of a whole network of one build. */
  get timed(): Scenario {
    return this.of({ type: "document", document: this.#busy });
  }

  /** Returns the first small scenarios that shrinking would try. They take a fraction of the original's time. */
  smaller(document: WrittenDocument, failure: Failure, trial: number): readonly Scenario[] {
    const original = resolvedIfValid(document, this.#planner);
    const all = original ? guesses(document, failure, accepting(original, failure, this.#planner)) : [];
    const others = all.filter(([, one]) => resolvedIfValid(one, this.#planner)?.digest !== original?.digest);
    return others
      .slice(0, MAX_GUESSES)
      .map(([, one]) => ({ ...this.of({ type: "document", document: one }, trial), isShort: true }));
  }

  /** True if the network is too small to have a node of each build. */
  get hasOneNode(): boolean {
    return roster(this.#busy.topology).length < 2;
  }

  /** Returns a calm network of both builds, with a wallet from which they fund payments. Null if its plan is invalid. */
  mixed(): Scenario | null {
    const plain = withDrive(this.#busy, this.#timeOf(MIXED_BLOCKS));
    return this.#ofBoth({ ...plain, wallets: withOwnWallets(plain.wallets, [PROBE_WALLET]) }) ?? this.#ofBoth(plain);
  }

  #ofBoth(document: WrittenDocument): Scenario | null {
    const programs = programsFor(document, { builds: this.#builds });
    const isValid = !this.hasOneNode && resolvedIfValid({ ...document, programs }, this.#planner);
    return isValid ? this.of({ type: "document", document }, NO_TRIAL) : null;
  }

  /**
   * Runs both builds in one network for several epochs, because a difference in nonce, stake estimate or price takes
   * that long to cause a fork. The new build makes most blocks. Returns null if the epoch length of these nodes can't
   * be set.
   */
  acrossEpochs(): Scenario | null {
    if (!this.#canSet("epoch")) return null;
    const resolved = this.#planner.resolve(this.#busy);
    const withK = (quickK: number) => throughEpochs(this.#busy, { resolved, quickK }, 1, MIXED_EPOCHS);
    // The planner raises a k that is unsafe for these nodes, which makes epochs longer.
    return this.#ofBoth(withK(resolvedIfValid(withK(QUICK_K), this.#planner)?.plan.consensus.k ?? QUICK_K));
  }

  /** Upgrades all nodes at once, so that each must recover from its own disk instead of from a peer. */
  upgradeOfAll(rollback: boolean): Scenario | null {
    const targets = roster(this.#busy.topology).map(({ name }) => name);
    const atMs = this.#timeOf(Math.min(this.#k + TURN_BLOCKS, MAX_BLOCKS_BEFORE));
    return this.#upgrade(this.#busy, { targets, atOnce: true, rollback }, atMs);
  }

  /**
   * Upgrades all nodes at once while they serve Blend, because only a provider saves the state of that service. Returns
   * null if these nodes have no Blend.
   */
  upgradeWithBlend(): Scenario | null {
    if (!this.#canSet("blend")) return null;
    const targets = roster(this.#busy.topology).map(({ name }) => name);
    const blended = withChain(this.#busy, { blend: { ...DEFAULT_BLEND, providers: targets.length } });
    return this.#upgrade(blended, { targets, atOnce: true, rollback: false }, this.#timeOf(CALM_BLOCKS));
  }

  #canSet(setting: "epoch" | "blend"): boolean {
    const nodeKind = this.#planner.kindOf(this.#planner.resolve(this.#busy));
    return !!nodeKind.chain && !!nodeKind.chainSettings?.includes(setting);
  }

  /**
   * Returns a trial's scenario with an added upgrade and rollback of one node. They come after the trial's faults,
   * because the run would skip an upgrade that overlaps a fault.
   */
  upgradeWithin(document: WrittenDocument): Scenario | null {
    const faults = faultsOf(document);
    const hit = faults.flatMap(({ targets }) => (Array.isArray(targets) ? targets : []));
    const spared = roster(document.topology).findLast(({ name }) => !hit.includes(name));
    const plan = resolvedIfValid({ ...document, programs: [this.#builds.old] }, this.#planner)?.plan;
    if (!spared || !plan) return null;
    const calmMs = faults.length > 0 ? driveFor(faults, plan) + RECONNECT_MS : 0;
    const options = { targets: [spared.name], atOnce: false, rollback: true };
    return this.#upgrade(document, options, calmMs + this.#timeOf(TURN_BLOCKS));
  }

  #upgrade(plain: WrittenDocument, options: { targets: string[]; atOnce: boolean; rollback: boolean }, atMs: number) {
    const { targets, rollback } = options;
    const { old, new: mine } = this.#builds;
    const given = faultsOf(plain);
    const plan = resolvedIfValid({ ...plain, programs: [old] }, this.#planner)?.plan;
    if (!plan) return null;
    const pauseMs = this.#timeOf(TURN_BLOCKS) + RECONNECT_MS;
    const upgrade = fixedFault({ kind: "upgrade", to: mine.name, pauseMs, ...options }, atMs);
    const mostDown = targets.length + (given.length > 0 ? chaosOf(plain).maxUnavailable : 0);
    // Add time for reconnecting: when nodes are upgraded one by one, the pause before the rollback begins only after
    // that, and the run skips a rollback that doesn't fit into its duration.
    const driveMs = driveFor([upgrade], plan) + (options.atOnce ? 0 : RECONNECT_MS) + this.#timeOf(TURN_BLOCKS);
    const having = (faults: readonly FixedFault[]) =>
      withDrive(withFaults(plain, [...given, ...faults], mostDown), driveMs);
    // The control run restarts the old build instead, so that a general restart bug isn't blamed on the upgrade.
    const restart = (ms: number) => fixedFault({ kind: "restart", targets }, ms);
    const restarts = [restart(atMs), ...(rollback ? [restart(driveFor([restart(atMs)], plan) + pauseMs)] : [])];
    const control = withDrive(having(restarts), driveFor(restarts, plan));
    if (options.atOnce) return this.#together(having([upgrade]), control);
    // Don't require the builds to accept each other's blocks here, because the trials test that. Requiring it would
    // make the plan extend the pause past the end of the run.
    return this.#together(withExpectation(having([upgrade]), compatibility.kind, { minAccepted: 0 }), control);
  }

  /**
   * Returns a scenario whose nodes all start with the old build; null if its plan is invalid.
   * @param control the scenario for the old build alone
   */
  #together(document: WrittenDocument, control: WrittenDocument): Scenario | null {
    const programs = [this.#builds.old, this.#builds.new];
    if (!resolvedIfValid({ ...document, programs }, this.#planner)) return null;
    const both: Job = { type: "document", document, programs };
    const alone = this.of({ type: "document", document: control });
    return { id: idOf(both), jobFor: (side, round) => (side === "mixed" ? both : alone.jobFor(side, round)) };
  }
}

/** Returns a job's scenario, which can run on either build alone, or on both with the given assignment of nodes. */
export function onBuilds(job: Job, { builds, isSwapped = false }: BothBuilds, trial: number | undefined): Scenario {
  const jobFor = (side: Side): Job =>
    side === "mixed" ? { ...job, both: { builds, isSwapped } } : { ...job, programs: [builds[side]] };
  return { id: idOf([job, isSwapped ? "swapped" : "compared"]), trial, jobFor };
}

/** Returns the scenario with the old and new builds swapped. Returns undefined for an upgrade. */
export function swapOf(scenario: Scenario): Scenario | undefined {
  const { both, ...job } = scenario.jobFor("mixed", 1);
  return both && onBuilds(job, { ...both, isSwapped: !both.isSwapped }, scenario.trial);
}

/** Returns a scenario's network without its workloads, its checks and its spare fee notes. */
function emptied(base: WrittenDocument, planner: Planner): WrittenDocument {
  const { startedBySteps: _, ...topology } = base.topology;
  const empty = { ...base, topology, workloads: [], expectations: [], without: [] };
  const resolved = planner.resolve(empty);
  return resolved.plan.nodeFiles ? empty : withFewFeeNotes(empty, [], planner.kindOf(resolved), resolved.plan);
}

/** Leaves out the checks that wait for finality, because they would lengthen an often repeated run. */
function withoutWaitForFinality(document: WrittenDocument): WrittenDocument {
  const patient = automaticExpectations(document).filter(
    ({ kind }) => BUILT_IN_EXPECTATIONS.get(kind)?.observing?.awaitsFinality,
  );
  return { ...document, without: patient.map(({ name }) => name) };
}
