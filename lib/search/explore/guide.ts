/** Chooses what each trial does, based on the coverage and the failures of earlier trials. */
import { Changes } from "../../core/changes.ts";
import { type Random, randomStream } from "../../core/random.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Shard } from "../../suites/shard.ts";
import { KINDS } from "../../workloads/traffic/operations/kinds.ts";
import { carried as carriedBy } from "../../workloads/traffic/operations/options.ts";
import { Corpus, type KeptTrial } from "../generate/corpus.ts";
import { faultsOf, withFaults } from "../generate/document.ts";
import { Gaps, type Reach, reachedBy } from "../generate/gaps.ts";
import { Mixes, NOTHING_COVERED } from "../generate/mixes.ts";
import { possibleFaults, type Space } from "../generate/space.ts";
import type { Carried } from "../generate/themes/carried.ts";
import { avoiding, type Part, partText, Triggers } from "../generate/triggers.ts";
import { varied } from "../generate/variations.ts";
import type { Table } from "../runs/table.ts";
import type { Memory } from "../store/memory.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import type { TrialJob } from "../workers/protocol.ts";
import type { Means } from "./context.ts";

export interface GuideOptions extends Means {
  readonly space: Space;
  readonly seed: string;
  readonly shard: Shard;
  /** The themes that the nodes support. Set only for a search without a scenario file. */
  readonly carried?: Carried | undefined;
  readonly memory?: Memory | undefined;
  /** True if every trial is a fresh draw, to compare such a search with a guided one. */
  readonly isUnguided?: boolean | undefined;
}

/**
 * The shares of later trials that vary a corpus entry, aim at a coverage gap, and avoid triggers of known failures.
 */
const SHARES = { varying: 1 / 3, aiming: 1 / 3, avoiding: 3 / 4 };
/** A search with a scenario file generates this many trials from scratch before it varies any. */
const FIRST_DRAWS = { simulated: 32, real: 8 };
/** A simulated trial ignores the results of the later half of the trials before it, but of at most this many. */
const MAX_UNKNOWN = 512;
/** A varied trial lasts at most this many times the median duration in the corpus. */
const MAX_GROWTH = 2;

/** At most this many corpus trials run first. A large change matches most of them, and the themes need time too. */
const MAX_FIRST = 6;

export class Guide {
  readonly mixes: Mixes | undefined;
  readonly corpus: Corpus;
  /** The kinds of operation that a search without a file can send. */
  readonly operations: Reach["operations"] = [];
  /** The number of trials that varied a corpus entry, that aimed at a coverage gap, and that avoided each trigger. */
  readonly counts = { varied: 0, aimed: 0, avoided: new Map<string, number>() };
  readonly #options: GuideOptions;
  readonly #table: Table;
  readonly #gaps: Gaps | undefined;
  readonly #triggers = new Triggers();
  /** The simulated trials that have ended, but whose results must not guide the search yet. */
  readonly #ended = new Map<number, Trial>();
  readonly #changes = new Changes();
  /** The kept trials that run again, before any other trial. */
  #first: KeptTrial[] = [];
  #known = 0;
  #chosen = 0;
  #mixed = 0;
  #isClosed = false;

  constructor(options: GuideOptions, table: Table) {
    const { carried, seed, memory, shard, space, setting } = options;
    this.#options = options;
    this.#table = table;
    // Shards ignore the stored coverage, because they must agree on the themes of each trial.
    this.mixes = carried && new Mixes(carried.themes, seed, (shard.count === 1 && memory?.earlier) || NOTHING_COVERED);
    if (carried) {
      const calm = setting.planner.resolve(withFaults(space.base, []), { lengthens: space.lengthens });
      const features = setting.planner.kindOf(calm).chain?.operations?.(calm.plan).features;
      this.operations = features ? carriedBy(KINDS, features) : [];
      const reach = { themes: carried.themes, operations: this.operations, faults: possibleFaults(calm) };
      this.#gaps = new Gaps(reach, memory?.earlier.reached ?? []);
    }
    // The trials of a scenario file go stale when that file changes.
    this.corpus = new Corpus(carried && this.#isGuiding ? this.#keptEarlier() : []);
  }

  /** Returns the trials of earlier searches that reached new coverage. They help a new build to regain it quickly. */
  #keptEarlier(): Omit<KeptTrial, "varied">[] {
    const { base, isOnFastClock } = this.#options.space;
    return this.#table.earlierRows.flatMap(({ scenario, themes, signals }) => {
      const document = this.#table.documentOf(scenario);
      // Such a trial lasts for hours in real time.
      const isTooLong = !isOnFastClock && document?.chain?.publicNetwork && !base.chain?.publicNetwork;
      return document && signals && !isTooLong ? { document, themes, signals } : [];
    });
  }

  get #isGuiding(): boolean {
    return !this.#options.isUnguided && this.#options.shard.count === 1;
  }

  /** Schedules first the corpus trials that have a signal with one of these prefixes. Returns their number. */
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
      const known = first <= FIRST_DRAWS.simulated ? 0 : Math.max(Math.floor(first / 2), first - MAX_UNKNOWN);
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
    const { run, verdict, signals = [] } = trial;
    if (!run || verdict === "error" || verdict === "interrupted") return;
    const { document, coverage } = run;
    this.#gaps?.close(reachedBy(coverage));
    this.#triggers.add(document, hasEndedEarly(trial));
    // Keep only passed trials, because variations of a failed one would fail again. Skip those on a temporary snapshot.
    if (verdict !== "passed" || document.snapshot !== this.#options.space.base.snapshot) return;
    const unreached = signals.filter((signal) => !this.#table.wasReached(signal));
    this.corpus.add({ document, themes: coverage.themes, signals: unreached });
  }

  #jobOf(number: number, first: number): TrialJob {
    const { space, seed } = this.#options;
    const draw = { type: "draw", space, seeds: { family: `${seed}-${first}`, trial: `${seed}-${number}` } } as const;
    if (!this.#isGuiding) return { ...draw, mix: this.mixes?.of(number) };
    const again = this.#first.shift();
    const document = again && this.#options.session.reveal(again.document);
    if (again && document) return { type: "document", document, asTrial: { themes: again.themes } };
    const random = randomStream(draw.seeds.trial, "explore", "guide");
    const isEarly = number <= FIRST_DRAWS[space.isSimulated ? "simulated" : "real"];
    const isOpening = this.mixes ? this.mixes.isOpening || (space.isSimulated && isEarly) : isEarly;
    const suspects = random.float() < SHARES.avoiding ? this.#triggers.suspects : [];
    // An opening trial of a theme must have that theme's faults and workloads.
    const avoid = this.mixes?.isOpening
      ? suspects.filter(({ type }) => type === "operation" || type === "route")
      : suspects;
    const { avoided } = this.counts;
    for (const part of avoid.map(partText)) avoided.set(part, (avoided.get(part) ?? 0) + 1);
    const variation = !isOpening && random.float() < SHARES.varying && this.#variation(number, random, avoid);
    if (variation) return variation;
    const aim = !isOpening && random.float() < SHARES.aiming ? this.#gaps?.aim() : undefined;
    if (aim) this.counts.aimed++;
    const faults = space.faults.filter((kind) => !avoid.some(({ type, name }) => type === "fault" && name === kind));
    const spared = faults.length > 0 ? { ...space, faults } : space;
    const untried = aim && { untried: this.operations.filter((kind) => this.#gaps?.hasOperation(kind)) };
    return { ...draw, space: { ...spared, ...untried }, avoid, mix: this.mixes?.of(++this.#mixed, aim) };
  }

  #variation(number: number, random: Random, avoid: readonly Part[]): TrialJob | undefined {
    const { seed, setting, space, carried } = this.#options;
    const { planner } = setting;
    const parent = this.corpus.take(random);
    const kept = parent && this.#options.session.reveal(parent.document);
    if (!parent || !kept) return undefined;
    const { durationMs: parentMs } = parent.document;
    const drives = this.corpus.trials.map(({ document }) => document.durationMs ?? 0).sort((a, b) => a - b);
    const usualMs = drives[drives.length >> 1] ?? 0;
    const [least, most] = carried ? [0, Infinity] : space.faultCount;
    const mostMs = Math.max(parentMs ?? 0, space.lengthens ? MAX_GROWTH * usualMs : 0);
    const fits = (one: WrittenDocument) =>
      (one.durationMs ?? 0) <= mostMs && least <= faultsOf(one).length && faultsOf(one).length <= most;
    const document = varied(kept, { seed: `${seed}-${number}`, random, planner }, fits);
    if (!document) return undefined;
    this.counts.varied++;
    return {
      type: "document",
      document: avoiding(document, avoid, planner, least),
      asTrial: { themes: parent.themes },
    };
  }
}
