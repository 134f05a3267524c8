/**
 * Decides how many runs this machine can take at once. Nodes mostly wait for the next slot, so several networks can
 * share a CPU, but a network that waits for the CPU misses slots. So a run begins only if two totals leave room for it.
 * The estimated needs of the current runs cover nodes that start late. The machine's measured load covers wrong
 * estimates and other programs.
 */

import { availableParallelism } from "node:os";
import type { Clock } from "../core/clock.ts";
import { sumBy } from "../core/statistics/sum.ts";
import { pause } from "../core/wait.ts";
import { type Machine, thisMachine } from "../host/machine/headroom.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import { BLOCK_PROOFS, COSTLY_PROOF_MS } from "../model/evidence/folds/proving.ts";
import type { Plan } from "../model/plan.ts";
import { nodeKindHas, runsIn } from "../model/traits.ts";

/** What a run is expected to need. */
export interface Demand {
  readonly cpus: number;
  /**
   * The CPUs that the run needs once its nodes are up. Set only if it needs fewer CPUs then, and the machine's measured
   * load includes all of the run's load.
   */
  readonly settledCpus?: number;
  readonly bytes: number;
  /** False for a simulation or a fast clock: a busy machine slows it down, but doesn't change its verdict. */
  readonly isRealTime: boolean;
}

const MIB = 2 ** 20;
/** The share of the CPUs and of the free memory that runs may fill. The rest absorbs bursts. */
const USABLE = 0.75;
/** More runs than this at once gain little, and each has several processes. */
const MOST = 64;
/**
 * A run counts as starting for this long. During that time it needs extra CPU, which measurements don't fully show yet.
 */
const START_MS = 2_000;
const START_CPUS = 0.5;
/** After this time, a network is under load. A real node then needs at least a third of its start-up reservation. */
const SETTLED_MS = 60_000;
const SETTLED_SHARE = 1 / 3;
/** A shorter measurement of the CPUs is mostly noise. */
const LOOK_MS = 1_000;

/** A run on the fast clock often waits for its disk and its own processes, so three such runs fit on two CPUs. */
const FAST_CPUS = (2 * USABLE) / 3;
const RUNNER = { cpus: 0.04, bytes: 200 * MIB };
const EMBEDDED_NODE = { cpus: 0.02, bytes: 30 * MIB };
const REAL_NODE = { cpus: 0.05, bytes: 150 * MIB };
/** The resources of a node that samples blobs. It needs much CPU, because it polls without a pause. */
const POLLING_NODE = { cpus: 0.4, bytes: 300 * MIB };

/** A zero-knowledge prover uses up to about this many CPUs. */
const PROVER_CPUS = 4;

/** Returns the CPUs needed for proofs. It assumes that transactions need as much as blocks. */
function provingCpus({ consensus: { f, slotMs } }: Plan, proofMs: number): number {
  if (proofMs < COSTLY_PROOF_MS) return 0;
  return (2 * f * BLOCK_PROOFS * proofMs * Math.min(PROVER_CPUS, availableParallelism())) / slotMs;
}

/**
 * Estimates the CPUs and memory that a run needs.
 * @param proofMs the time of a wallet's proof, if the nodes make any
 */
export function demandOf(plan: Plan, proofMs = 0): Demand {
  const { deployer, nodeKind, topology } = plan;
  // Nothing here shows how full a cluster is, so its runs are limited like simulations: one for each CPU.
  if (!runsIn(deployer, "processes") && !runsIn(deployer, "containers"))
    return { cpus: USABLE, bytes: 2 * RUNNER.bytes, isRealTime: !runsIn(deployer, "virtual time") };
  const real = nodeKindHas(nodeKind, "samplesBlobs") ? POLLING_NODE : REAL_NODE;
  const node = nodeKindHas(nodeKind, "isEmbedded") ? EMBEDDED_NODE : real;
  const count = topology.nodes.length;
  const bytes = RUNNER.bytes + count * node.bytes;
  if (plan.clock) return { cpus: FAST_CPUS, bytes, isRealTime: false };
  const cpus = RUNNER.cpus + count * node.cpus;
  const proving = provingCpus(plan, proofMs);
  const settled = node === REAL_NODE && { settledCpus: SETTLED_SHARE * cpus + proving };
  return { cpus: cpus + proving, ...settled, bytes, isRealTime: true };
}

interface Running extends Demand {
  readonly since: number;
}

/** The room on a machine, which runs take and give back. */
export class Capacity {
  readonly #machine: Machine;
  readonly #clock: Clock;
  readonly #cpus: number;
  readonly #bytes: number;
  readonly #running = new Set<Running>();
  #measuring: { readonly since: number; readonly busyCpus: () => number };
  /** The last two CPU measurements. The higher one counts, so that one quiet second doesn't admit a run. */
  #busy: readonly number[] = [];
  #freed = new AbortController();
  /** The waiting callers, in order. Without a queue, a caller that has just released room would retake it at once. */
  #turns: symbol[] = [];

  constructor(machine = thisMachine(), clock: Clock = systemClock) {
    this.#machine = machine;
    this.#clock = clock;
    this.#cpus = USABLE * machine.cpus;
    this.#bytes = USABLE * machine.freeBytes();
    this.#measuring = { since: clock.now(), busyCpus: machine.measure() };
  }

  /** Returns how many such runs fit if the machine does nothing else; at least one. */
  most({ cpus, settledCpus = cpus, bytes }: Demand): number {
    return Math.max(1, Math.floor(Math.min(this.#cpus / settledCpus, this.#bytes / bytes, MOST)));
  }

  /** Takes room for a run until the result is disposed of. Returns null if there is none. A single run always fits. */
  reserve(demand: Demand): Disposable | null {
    if (this.#running.size > 0 && !this.#fits(demand)) return null;
    const run = { ...demand, since: this.#clock.now() };
    this.#running.add(run);
    return {
      [Symbol.dispose]: () => {
        this.#running.delete(run);
        this.#freed.abort();
        this.#freed = new AbortController();
      },
    };
  }

  /** Waits until asking again makes sense: a run has ended, there is a new measurement, or the signal aborts. */
  changed(signal: AbortSignal): Promise<void> {
    return pause(this.#clock, LOOK_MS, AbortSignal.any([signal, this.#freed.signal]));
  }

  /** Waits for room and takes it: `using room = await capacity.admit(…)`. Resolves with null if the signal aborts. */
  async admit(demand: Demand, signal: AbortSignal): Promise<Disposable | null> {
    const turn = Symbol();
    this.#turns.push(turn);
    try {
      while (!signal.aborted) {
        const room = this.#turns[0] === turn && this.reserve(demand);
        if (room) return room;
        await this.changed(signal);
      }
      return null;
    } finally {
      this.#turns = this.#turns.filter((other) => other !== turn);
    }
  }

  #fits(demand: Demand): boolean {
    const all = [...this.#running, demand];
    const now = this.#clock.now();
    const reserved = [...this.#running].map((run) => (now - run.since >= SETTLED_MS && run.settledCpus) || run.cpus);
    if (reserved.reduce((total, cpus) => total + cpus, demand.cpus) > this.#cpus) return false;
    if (sum(all, ({ bytes }) => bytes) > this.#bytes) return false;
    const starting = [...this.#running].filter(({ since }) => now - since < START_MS);
    const freeBytes = this.#machine.freeBytes() - sum([...starting, demand], ({ bytes }) => bytes);
    if (freeBytes < this.#bytes * (1 / USABLE - 1)) return false;
    if (!all.some(({ isRealTime }) => isRealTime)) return true;
    const expected = sum(starting, ({ cpus }) => Math.max(cpus, START_CPUS));
    return this.#busyCpus() + expected + demand.cpus <= this.#cpus;
  }

  #busyCpus(): number {
    const now = this.#clock.now();
    if (now - this.#measuring.since >= LOOK_MS) {
      this.#busy = [...this.#busy.slice(-1), this.#measuring.busyCpus()];
      this.#measuring = { since: now, busyCpus: this.#machine.measure() };
    }
    // Assume that the machine is full until the first measurement.
    return this.#busy.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...this.#busy);
  }
}

function sum(runs: readonly Demand[], part: (run: Demand) => number): number {
  return sumBy(runs, (run) => part(run));
}
