/** The small network on which the assumptions about a build are tried. */

import type { Clock } from "../../../core/clock.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { waitFor } from "../../../core/wait.ts";
import type { NodeClient } from "../../../model/node-client.ts";
import type { Exit } from "../../../model/spawner.ts";
import type { Caller } from "../../client/node-client.ts";
import { type NetworkPlan, sampleNetwork } from "../../real/network.ts";
import type { ChainFiles } from "../definition.ts";
import { NO_BLEND } from "../deployment.ts";
import type { LogosProgram } from "../program.ts";

/** The first node has nearly all stake, so the chain has no forks. */
export const LEADER = "validator-0";
export const FOLLOWER = "validator-1";
export const NODES = [LEADER, FOLLOWER];

/** Prices change between epochs, so the first one outlasts the trial. */
const PHASE = 100;
const SAMPLE = sampleNetwork(
  { [LEADER]: "validator", [FOLLOWER]: "validator" },
  { slotMs: 1_000, f: 0.9, chainStartMs: 0 },
).plan;
export const PLAN: NetworkPlan = {
  seed: "doctor",
  consensus: { ...SAMPLE.consensus, k: 5 },
  topology: {
    ...SAMPLE.topology,
    nodes: SAMPLE.topology.nodes.map((node) => ({ ...node, stake: node.name === LEADER ? 100_000 : 1 })),
  },
  wallets: { count: 8, totalFunds: 80 },
  chain: { blend: NO_BLEND, epoch: { stakeStabilization: PHASE, nonceBuffer: PHASE, nonceStabilization: PHASE } },
};

export interface BenchNode {
  readonly client: NodeClient;
  readonly caller: Caller;
  /** Starts it in its usual folder, or in a new one with a copy of its state. */
  start(from?: "copy"): Promise<void>;
  /** Sends SIGINT, and kills it if that doesn't end it in time. */
  stop(graceMs: number): Promise<Exit | null>;
  /** Returns how it ended; null while it runs. */
  exit(): Exit | null;
  log(): Promise<string[]>;
}

export interface Bench {
  readonly program: LogosProgram;
  readonly chain: ChainFiles;
  readonly chainStartMs: number;
  /** The program's refusal of the files with Blend providers. The network then has none. */
  readonly blendRefusal: string | null;
  readonly leader: BenchNode;
  readonly follower: BenchNode;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Something that nomos-run relies on. */
export interface Assumption {
  readonly name: string;
  /** The features that rely on it. */
  readonly usedBy: string;
  /** It is tried only if these hold, so that one difference shows only once. */
  readonly needs: readonly Assumption[];
  /** Set if it stops nodes. It then waits for all that stand before it. */
  readonly disturbs?: true;
  /** Throws what differs. */
  try(bench: Bench): Promise<unknown>;
}

export function assume(
  name: string,
  usedBy: string,
  needs: readonly Assumption[],
  attempt: Assumption["try"],
): Assumption {
  return { name, usedBy, needs, try: attempt };
}

export function differs(how: string): CodedError {
  return new CodedError("NR-NODE-FORM", how);
}

export function same(what: string, found: unknown, expected: unknown): void {
  const [said, own] = [JSON.stringify(found), JSON.stringify(expected)];
  if (said !== own) throw differs(`${what} is ${said}, not ${own}`);
}

/** A block takes about a second. This leaves room for slow proofs on a busy machine. */
export const PATIENCE_MS = 45_000;

/** Waits until `look` returns something. A node that is slow or still starting is asked again. */
export function until<T>(
  { clock, signal }: Bench,
  what: string,
  look: () => Promise<T | undefined | null | false>,
): Promise<T> {
  return waitFor<T>({
    clock,
    signal,
    what,
    timeoutMs: PATIENCE_MS,
    intervalMs: 250,
    async look() {
      try {
        const value = await look();
        return value ? { done: true, value } : { done: false, seen: "nothing of it" };
      } catch (thrown) {
        const isAway = thrown instanceof CodedError && ["NR-NODE-UNREACHABLE", "NR-NODE-TIMEOUT"].includes(thrown.code);
        if (!isAway) throw thrown;
        return { done: false, seen: errorText(thrown) };
      }
    },
  });
}
