/** Decides which run starts next. Nothing else in a search knows how many runs fit the machine. */
import { setImmediate } from "node:timers";
import { Changes } from "../../core/changes.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { SearchSession } from "../explore/context.ts";
import type { Trial } from "../trial.ts";
import type { Job } from "../workers/protocol.ts";
import type { Workers } from "../workers/workers.ts";
import { PURPOSES, type Purpose, type Side } from "./entries.ts";
import type { EndedRun, Scenario, Table } from "./table.ts";

/** The purposes of the runs that shrink and measure a finding. Each finding sets its own deadline for them. */
export const FINISHING: readonly Purpose[] = ["shrink", "rate", "seeds", "real time"];

/** The priorities of runs. A free worker takes a run from the first row that has one waiting. */
const ORDER: readonly (readonly (Purpose | "first round" | "further proof" | "overdue lead")[])[] = [
  // Checks that both builds of a comparison form a network.
  ["start"],
  ["saved"],
  // Reruns that the verdict depends on: they decide whether a bug is new, or whether an anomaly is a bug.
  ["confirm"],
  ["first round"],
  // Reruns that confirm a bug, but can't change the verdict, will probably confirm nothing, or have used up their
  // share. They wait for the first trials.
  ["further proof"],
  ["difference"],
  FINISHING,
  ["overdue lead"],
  ["trial"],
  ["lead"],
];
/**
 * After the first round, investigating anomalies gets one run per this many trials. Otherwise trials would take all
 * runs.
 */
const TRIALS_PER_LEAD = 4;
/**
 * A comparison starts a later trial only if time remains for this many runs of the usual length. It needs those runs to
 * decide whether the trial's failures are new.
 */
const DECIDING = { runs: 4, maxShare: 0.4 };

export interface QueueOptions {
  readonly session: Pick<SearchSession, "admit" | "interrupted" | "seconds" | "within"> & {
    readonly workers: Pick<Workers, "run">;
  };
  readonly table: Table;
  readonly jobs: number;
  readonly budgetMs: number;
  readonly isSimulated: boolean;
  readonly isCompared?: boolean;
  /** Returns true while some theme waits for an opening trial. */
  readonly isOpening?: () => boolean;
  /** Returns true while a comparison's first round of trials has priority over the reruns that confirm bugs. */
  readonly mayProofsWait?: () => boolean;
}

export interface Request {
  readonly job: Job;
  readonly side: Side;
  /** The run's scenario. For a trial this is a function, because the scenario is known only once the trial has run. */
  readonly scenario: Scenario | ((trial: Trial) => Scenario);
  /** Returns true if the run's folder is to be kept. */
  readonly keeps?: ((trial: Trial) => boolean) | undefined;
  /** Turns a refused plan into a result, or throws. */
  onRefusal(thrown: unknown): Trial;
}

/** Permission to start one run. */
export interface Turn extends Disposable {
  run(request: Request): Promise<Trial>;
}

interface Waiter {
  readonly purpose: Purpose;
  readonly signal: AbortSignal;
  /** Among runs of equal priority, the lowest rank goes first, and then the run that has waited longest. */
  readonly rank: number;
  readonly mayWait: boolean;
  /** Called again whenever a run starts or ends. */
  readonly wants: () => "now" | "later" | "no";
  resolve(turn: Turn | null): void;
}

interface OpenTurn extends Pick<Waiter, "purpose"> {
  /** The search's elapsed time when the run started. */
  readonly since: number;
  request?: Request;
}

/** The runs and the time that one purpose has used. */
interface Account {
  runs: number;
  seconds: number;
  maxRuns: number;
}

type TurnOptions = { readonly [Name in "signal" | "wants" | "rank" | "mayWait"]?: Waiter[Name] | undefined };

const ENDED: Trial = { verdict: "interrupted", why: "the search has ended", failures: [] };

export class Queue {
  readonly table: Table;
  readonly jobs: number;
  readonly isSimulated: boolean;
  /** Each listener is called for every run that counts, before the run's caller gets the result. */
  readonly listeners: ((ended: EndedRun) => void)[] = [];
  /** Aborts when the budget ends. */
  readonly budget: AbortSignal;
  readonly #options: QueueOptions;
  readonly #begunAt: number;
  readonly #ends = new Map<Purpose, { readonly closed: AbortController; readonly signal: AbortSignal }>();
  readonly #accounts = new Map<Purpose, Account>();
  readonly #turns = new Set<OpenTurn>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #changes = new Changes();
  #waiters: Waiter[] = [];
  #failure: { readonly thrown: unknown } | undefined;
  #trialsSinceLead = 0;
  #isScheduled = false;
  #isAdmitting = false;

  constructor(options: QueueOptions) {
    this.#options = options;
    this.table = options.table;
    this.jobs = options.jobs;
    this.isSimulated = options.isSimulated;
    this.#begunAt = options.session.seconds;
    this.budget = options.session.within(options.budgetMs);
    for (const purpose of PURPOSES) {
      // Runs with these purposes may exceed the time budget, so that a failure that was already found doesn't go
      // unreported.
      const outlastsBudget = ["start", "saved", ...FINISHING].includes(purpose);
      const closed = new AbortController();
      const signal = AbortSignal.any([closed.signal, outlastsBudget ? options.session.within(Infinity) : this.budget]);
      signal.addEventListener("abort", () => this.#schedule());
      this.#ends.set(purpose, { closed, signal });
    }
  }

  get leftMs(): number {
    const { budgetMs, session } = this.#options;
    return budgetMs - 1_000 * (session.seconds - this.#begunAt);
  }

  /** Returns true if a run of this length can end within the budget. */
  hasTimeFor(ms: number): boolean {
    return ms <= this.leftMs;
  }

  /** Returns the signal that ends the runs of a purpose. */
  signalOf(purpose: Purpose): AbortSignal {
    return this.#ends.get(purpose)?.signal ?? AbortSignal.abort();
  }

  /** Ends the runs of these purposes, and starts no more. */
  close(...purposes: readonly Purpose[]): void {
    for (const purpose of purposes) this.#ends.get(purpose)?.closed.abort();
  }

  /** Lets a purpose have this many runs in all. */
  limit(purpose: Purpose, maxRuns: number): void {
    this.#accountOf(purpose).maxRuns = maxRuns;
  }

  /** The runs in progress, each with the search's time at its start. */
  get running(): readonly { readonly purpose: Purpose; readonly since: number; readonly request: Request }[] {
    return [...this.#turns].flatMap(({ request, ...turn }) => (request ? { ...turn, request } : []));
  }

  /** Waits for room for a run. It resolves with null if there will be none, or if it isn't wanted any more. */
  turn(purpose: Purpose, options: TurnOptions = {}): Promise<Turn | null> {
    const { signal: cancel, wants = () => "now", rank = 0, mayWait = false } = options;
    const signal = cancel ? AbortSignal.any([cancel, this.signalOf(purpose)]) : this.signalOf(purpose);
    const { promise, resolve } = Promise.withResolvers<Turn | null>();
    const schedule = () => this.#schedule();
    cancel?.addEventListener("abort", schedule);
    this.#waiters.push({ purpose, signal, wants, rank, mayWait, resolve });
    this.#schedule();
    return promise.finally(() => cancel?.removeEventListener("abort", schedule));
  }

  /** Waits for room, and makes one run. */
  async run(purpose: Purpose, request: Request): Promise<Trial> {
    using turn = await this.turn(purpose);
    return turn ? await turn.run(request) : ENDED;
  }

  /** Tracks background work. If the work throws, all runs end, and `finish` rethrows the error. */
  spawn(work: Promise<unknown>): void {
    const onError = (thrown: unknown) => {
      this.#failure ??= { thrown };
      this.close(...this.#ends.keys());
    };
    const task = work
      .then(() => undefined, onError)
      .then(() => {
        this.#tasks.delete(task);
        this.#changes.notify();
      });
    this.#tasks.add(task);
  }

  /** Waits until all spawned work has ended. */
  async finish(): Promise<void> {
    await this.#changes.until(() => this.#tasks.size === 0);
    if (this.#failure) throw this.#failure.thrown;
  }

  /**
   * Chooses the next run on the next tick, so that a caller whose run just ended can first ask for another. Otherwise a
   * trial would interrupt each sequence of runs.
   */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      const { over = [], waiting = [] } = Object.groupBy(this.#waiters, (one) =>
        this.#isOver(one) ? "over" : "waiting",
      );
      this.#waiters = waiting;
      for (const waiter of over) waiter.resolve(null);
      if (over.length > 0) this.#schedule();
      else if (!this.#isAdmitting) void this.#admit();
    });
  }

  #isOver({ purpose, signal, wants }: Waiter): boolean {
    const { runs, seconds, maxRuns } = this.#accountOf(purpose);
    if (signal.aborted || runs + this.#turnsOf(purpose).length >= maxRuns || wants() === "no") return true;
    if (this.#placeOf(purpose) !== "trial" || !this.#options.isCompared || runs === 0) return false;
    return !this.hasTimeFor(
      Math.min((1_000 * DECIDING.runs * seconds) / runs, DECIDING.maxShare * this.#options.budgetMs),
    );
  }

  /**
   * Waits until the machine has room for a run, and only then chooses which run starts, because the wait can take
   * minutes.
   */
  async #admit(): Promise<void> {
    const first = this.#next();
    if (!first) return;
    this.#isAdmitting = true;
    const room = await this.#options.session.admit?.(first.signal);
    this.#isAdmitting = false;
    const waiter = room === null ? undefined : this.#next();
    if (waiter) {
      this.#waiters = this.#waiters.filter((other) => other !== waiter);
      waiter.resolve(this.#open(waiter, room));
    } else room?.[Symbol.dispose]();
    this.#schedule();
  }

  #next(): Waiter | undefined {
    const { jobs } = this.#options;
    // Runs in real time mostly wait, so they have workers of their own.
    const inRealTime = this.#turnsOf("real time").length;
    const hasRoom = ({ purpose }: Waiter) =>
      (purpose === "real time" ? inRealTime : this.#turns.size - inRealTime) < jobs;
    const ready = this.#waiters.filter((one) => hasRoom(one) && !this.#isOver(one) && one.wants() === "now");
    const rowOf = ({ purpose, mayWait }: Waiter) =>
      ORDER.findIndex((row) => row.includes(this.#placeOf(purpose, mayWait)));
    return ready.sort((a, b) => rowOf(a) - rowOf(b) || a.rank - b.rank)[0];
  }

  #placeOf(purpose: Purpose, mayWait = false): (typeof ORDER)[number][number] {
    if (purpose === "trial" && this.#options.isOpening?.()) return "first round";
    if (purpose === "confirm" && (mayWait || this.#options.mayProofsWait?.())) return "further proof";
    return purpose === "lead" && this.#trialsSinceLead >= TRIALS_PER_LEAD ? "overdue lead" : purpose;
  }

  #turnsOf(purpose: Purpose) {
    return [...this.#turns].filter((turn) => turn.purpose === purpose);
  }

  #accountOf(purpose: Purpose): Account {
    const empty = () => ({ runs: 0, seconds: 0, maxRuns: Infinity });
    return getOrMake(this.#accounts, purpose, empty);
  }

  #open({ purpose, signal }: Waiter, room: Disposable | null | undefined): Turn {
    const { session } = this.#options;
    const turn: OpenTurn = { purpose, since: session.seconds };
    this.#turns.add(turn);
    if (this.#placeOf(purpose) === "trial") this.#trialsSinceLead++;
    if (purpose === "lead") this.#trialsSinceLead = 0;
    const run = async (request: Request) => {
      const { job, side, keeps, onRefusal } = request;
      turn.request = request;
      const ran = await session.workers.run(job, signal, keeps).catch(onRefusal);
      // Record at least 0.1 s, because a scenario with a duration of 0 would get priority over all others.
      const seconds = Math.max(1, Math.round(10 * (session.seconds - turn.since))) / 10;
      this.#accountOf(purpose).seconds += seconds;
      if (ran.verdict === "interrupted") return ran;
      const scenario = typeof request.scenario === "function" ? request.scenario(ran) : request.scenario;
      const trial = scenario.renamed?.(ran) ?? ran;
      return this.#count({ purpose, scenario, side, job, trial, atSeconds: session.seconds, seconds });
    };
    const dispose = () => {
      if (this.#turns.delete(turn)) room?.[Symbol.dispose]();
      this.#schedule();
    };
    return { run, [Symbol.dispose]: dispose };
  }

  #count(ended: EndedRun): Trial {
    if (!this.table.add(ended)) {
      this.close(...this.#ends.keys());
      return ENDED;
    }
    this.#accountOf(ended.purpose).runs++;
    for (const listener of this.listeners) listener(ended);
    return ended.trial;
  }
}
