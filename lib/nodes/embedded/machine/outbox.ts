import type { AppliedBlock } from "../../../model/chain/types.ts";
import type { Dispersed, LogLevel, MachineConfig, Message, Output, PersistRecord, Refusal } from "./types.ts";

/** Collects the outputs of a step, in order. */
export class Outbox {
  /** The connected neighbours, in order of connection. */
  readonly peers = new Set<string>();
  #outputs: Output[] = [];

  persist(record: PersistRecord): void {
    this.#outputs.push({ type: "persist", record });
  }

  applied(applied: AppliedBlock): void {
    this.#outputs.push({ type: "applied", applied });
  }

  send(to: string, message: Message): void {
    this.#outputs.push({ type: "send", to, message });
  }

  /** Sends a message to every connected neighbour except `except`. */
  flood(message: Message, except?: string): void {
    for (const peer of this.peers) if (peer !== except) this.send(peer, message);
  }

  submitted(call: number, refusal: Refusal | null): void {
    this.#outputs.push({ type: "submitted", call, refusal });
  }

  dispersed(call: number, result: Dispersed): void {
    this.#outputs.push({ type: "dispersed", call, result });
  }

  log(level: LogLevel, target: string, text: string): void {
    this.#outputs.push({ type: "log", level, target, text });
  }

  /** Returns the outputs since the last call. */
  take(): readonly Output[] {
    const outputs = this.#outputs;
    this.#outputs = [];
    return outputs;
  }
}

/** The context shared by all parts of a node's state machine. */
export interface NodeContext {
  readonly config: MachineConfig;
  readonly outbox: Outbox;
  /** Returns the time of the current step. */
  readonly now: () => number;
}
