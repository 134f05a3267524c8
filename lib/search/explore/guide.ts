/** Chooses what each trial does, and steers it away from what has ended earlier ones. */

import { Changes } from "../../core/changes.ts";
import { randomStream } from "../../core/random.ts";
import type { Shard } from "../../suites/shard.ts";
import type { OperationKind } from "../../workloads/traffic/operations/kinds.ts";
import { KINDS } from "../../workloads/traffic/operations/kinds.ts";
import { carried as carriedBy } from "../../workloads/traffic/operations/options.ts";
import { Corpus, type KeptTrial } from "../generate/corpus.ts";
import { count } from "../generate/coverage.ts";
import { withFaults } from "../generate/document.ts";
import { Mixes, NOTHING_COVERED } from "../generate/mixes.ts";
import { type Space } from "../generate/space.ts";
import type { Carried } from "../generate/themes/carried.ts";
import { smallestSpace } from "../generate/themes/smallest.ts";
import { partText, Triggers } from "../generate/triggers.ts";
import type { Table } from "../runs/table.ts";
import type { Memory } from "../store/memory.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import type { TrialJob } from "../workers/protocol.ts";
import type { Means } from "./context.ts";
import { FirstRound } from "./first-round.ts";

export interface GuideOptions extends Means {
  readonly space: Space;
  /** The bounds for generating trials with real proofs. Set only if a search with dev proofs has such trials. */
  readonly withRealProofs?: Space | undefined;
  readonly seed: string;
  readonly shard: Shard;
  /** The themes that the nodes support. Set only for a search without a scenario file. */
  readonly carried?: Carried | undefined;
  readonly memory?: Memory | undefined;
  /** True if every trial is a fresh draw, to compare such a search with a guided one. */
  readonly isUnguided?: boolean | undefined;
}

/** This share of the trials avoids the triggers of known failures. */
const AVOIDING_SHARE = 3 / 4;
/** In a simulation, this many trials are drawn at the start without waiting for the results of others. */
const FIRST_DRAWS = 32;
/**
 * A simulated trial is chosen without the results of the latest trials, which may still be running. It ignores the
 * later half of the trials so far, but at most this many.
 */
const MAX_UNKNOWN = 512;
/** At most this many corpus trials run first. A large change matches most of them, and the themes need time too. */
const MAX_FIRST = 6;
/** One in this many trials after the first round has real proofs. It takes about ten times as long as it would without. */
const REAL_PROOFS_EVERY = 20;

export class Guide {
  readonly mixes: Mixes | undefined;
  readonly firstRound: FirstRound;
  readonly corpus: Corpus;
  /** The kinds of operation that a search without a file can send. */
  readonly operations: readonly OperationKind[] = [];
  /** The number of trials that avoided each trigger. */
  readonly avoided = new Map<string, number>();
  readonly #options: GuideOptions;
  readonly #table: Table;
  readonly #smallest: Space | undefined;
  /**
   * The bounds and themes of trials with real proofs. Proofs are slow, so these trials are as small as the first
   * round's.
   */
  readonly #withRealProofs: { readonly space: Space; readonly mixes: Mixes["firstRound"] | undefined } | undefined;
  readonly #triggers = new Triggers();
  /** The simulated trials that have ended, but whose results must not guide the search yet. */
  readonly #ended = new Map<number, Trial>();
  readonly #changes = new Changes();
  /** The trials from the corpus of earlier searches that run again right after the first round. */
  #first: KeptTrial[] = [];
  #known = 0;
  #chosen = 0;
  #mixed = 0;
  #afterFirstRound = 0;
  #isClosed = false;

  constructor(options: GuideOptions, table: Table, isCompared = false) {
    const { carried, seed, memory, shard, space, setting } = options;
    this.#options = options;
    this.#table = table;
    // Shards ignore the stored coverage, because they must agree on the themes of each trial. A comparison ignores it
    // too, because the earlier trials didn't run with this old build.
    const earlier = (shard.count === 1 && !isCompared && memory?.earlier) || NOTHING_COVERED;
    this.mixes = carried && new Mixes(carried.themes, seed, earlier);
    this.firstRound = new FirstRound(this.mixes?.firstRound ?? [], shard);
    const calmOf = ({ base, lengthens }: Space) => setting.planner.resolve(withFaults(base, []), { lengthens });
    const real = options.withRealProofs;
    // Compute a first round as if nothing were covered. This search's actual first round may be empty if earlier
    // searches covered its themes.
    const short = real && carried && new Mixes(carried.themes, seed, NOTHING_COVERED).firstRound;
    if (real && short?.length !== 0)
      this.#withRealProofs = { space: short ? smallestSpace(real, calmOf(real)) : real, mixes: short };
    if (carried) {
      const calm = calmOf(space);
      const features = setting.planner.kindOf(calm).chain?.operations?.(calm.plan).features;
      this.operations = features ? carriedBy(KINDS, features) : [];
      this.#smallest = smallestSpace(space, calm);
    }
    // A search of a scenario file doesn't reuse earlier trials, because they go stale when that file changes.
    this.corpus = new Corpus(carried && this.#isGuiding ? this.#keptEarlier() : []);
  }

  /** Returns the trials of earlier searches that reached new coverage. */
  #keptEarlier(): KeptTrial[] {
    const { base, isOnFastClock } = this.#options.space;
    return this.#table.earlierRows.flatMap(({ scenario, themes, signals }) => {
      const document = this.#table.documentOf(scenario);
      // A trial with the public network's settings would take hours without the fast clock.
      const isTooLong = !isOnFastClock && document?.chain?.publicNetwork && !base.chain?.publicNetwork;
      const isTooSlow = document?.proofs && !base.proofs;
      return document && signals && !isTooLong && !isTooSlow ? { document, themes, signals } : [];
    });
  }

  /** True while some theme waits for its first trial. */
  get isOpening(): boolean {
    return this.#options.space.isSimulated ? this.mixes?.isOpening === true : this.firstRound.isWaiting;
  }

  get #isGuiding(): boolean {
    return !this.#options.isUnguided && this.#options.shard.count === 1;
  }

  /**
   * Schedules first the corpus trials that reached a coverage signal with one of these prefixes. Returns their number.
   */
  beginWith(starts: readonly string[]): number {
    this.#first = this.corpus.reaching(starts).slice(0, MAX_FIRST);
    return this.#first.length;
  }

  /**
   * Returns the job of each trial in a family. In a simulation, it first waits for the trials that guide them, so that
   * a seed gives the same trials regardless of timing.
   */
  async jobsOf(family: readonly number[]): Promise<Map<number, TrialJob>> {
    const [first = 0] = family;
    if (this.#isGuiding && this.#options.space.isSimulated) {
      const known = first <= FIRST_DRAWS ? 0 : Math.max(Math.floor(first / 2), first - MAX_UNKNOWN);
      await this.#changes.until(() => this.#isClosed || (this.#chosen === first - 1 && this.#learnUpTo(known)));
    }
    const jobs = new Map(family.map((number) => [number, this.#jobOf(number, first)]));
    this.#chosen += family.length;
    this.#changes.notify();
    return jobs;
  }

  add(trial: Trial, number: number): void {
    if (!this.#isGuiding) return;
    if (this.#options.space.isSimulated && !this.#isClosed) this.#ended.set(number, trial);
    else this.#learn(trial);
    this.#changes.notify();
  }

  /** Marks the end of the search, and releases the callers that wait for further trials. */
  close(): void {
    this.#isClosed = true;
    for (const [, trial] of [...this.#ended].sort(([a], [b]) => a - b)) this.#learn(trial);
    this.#ended.clear();
    this.#changes.notify();
  }

  /** Learns from the trials up to this number, in order. Returns false if one of them is still running. */
  #learnUpTo(last: number): boolean {
    while (this.#known < last) {
      const trial = this.#ended.get(this.#known + 1);
      if (!trial) return false;
      this.#ended.delete(++this.#known);
      this.#learn(trial);
    }
    return true;
  }

  #learn(trial: Trial): void {
    const { run, verdict } = trial;
    if (!run || verdict === "error" || verdict === "interrupted") return;
    this.#triggers.add(run.document, hasEndedEarly(trial));
  }

  #jobOf(number: number, first: number): TrialJob {
    const { seed, session } = this.#options;
    const small = this.firstRound.begin(number);
    const space = (small && this.#smallest) ?? this.#options.space;
    const draw = { type: "draw", space, seeds: { family: `${seed}-${first}`, trial: `${seed}-${number}` } } as const;
    if (!small && this.#withRealProofs && this.#afterFirstRound++ % REAL_PROOFS_EVERY === 0) {
      const { mixes, space: real } = this.#withRealProofs;
      return { ...draw, space: real, mix: mixes && randomStream(draw.seeds.trial, "explore", "proofs").pick(mixes) };
    }
    if (!this.#isGuiding) return { ...draw, mix: small ?? this.mixes?.of(number - this.mixes.firstRound.length) };
    const again = !small && this.#first.shift();
    const document = again && session.reveal(again.document);
    if (again && document) return { type: "document", document, asTrial: { themes: again.themes } };
    const random = randomStream(draw.seeds.trial, "explore", "guide");
    const suspects = random.float() < AVOIDING_SHARE ? this.#triggers.suspects : [];
    // A theme's first trials must keep its faults and workloads, so they avoid only single operations and routes.
    const avoid =
      small || this.mixes?.isOpening
        ? suspects.filter(({ type }) => type === "operation" || type === "route")
        : suspects;
    for (const part of avoid.map(partText)) count(this.avoided, part);
    const faults = space.faults.filter((kind) => !avoid.some(({ type, name }) => type === "fault" && name === kind));
    const spared = faults.length > 0 ? { ...space, faults } : space;
    return { ...draw, space: spared, avoid, mix: small ?? this.mixes?.of(++this.#mixed) };
  }
}
