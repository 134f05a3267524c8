import type { Outbox } from "./outbox.ts";
import type { MachineConfig } from "./types.ts";

/** The context shared by all parts of a node's state machine. */
export interface NodeContext {
  readonly config: MachineConfig;
  readonly outbox: Outbox;
  /** Returns the time of the current step. */
  readonly now: () => number;
}
