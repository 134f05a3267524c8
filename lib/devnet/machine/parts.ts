import type { Chain } from "./chain.ts";
import type { Mempool } from "./mempool.ts";
import type { Outbox } from "./outbox.ts";
import type { Sampler } from "./sampler.ts";
import type { MachineConfig } from "./types.ts";
import type { Verifier } from "./verifier.ts";

/** The context shared by all parts of a node's state machine. */
export interface NodeContext {
  readonly config: MachineConfig;
  readonly outbox: Outbox;
  /** Returns the time of the current step. */
  readonly now: () => number;
}

/** The parts of a machine that importing and producing blocks depend on. */
export interface MachineParts extends NodeContext {
  readonly chain: Chain;
  readonly verifier: Verifier;
  readonly mempool: Mempool;
  readonly sampler: Sampler;
}
