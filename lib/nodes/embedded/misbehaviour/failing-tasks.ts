import type { Input, Output, Step } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

const error = (target: string, text: string): Output => ({ type: "log", level: "ERROR", target, text });

/** A node in which one task panics once, while the other tasks keep running. */
export class PanicsInTask extends Disguise<MisbehaviourOf<"panic-in-task">> {
  #hasPanicked = false;

  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    if (this.#hasPanicked) return outputs;
    this.#hasPanicked = true;
    const fields = 'panic_payload="the queue of metrics is closed" panic_location="metrics/src/lib.rs:41:9"';
    return [...outputs, error("nomos_node", `A panic occurred ${fields}`)];
  }
}

/** A node that works, but logs an error in every tenth slot. */
export class LogsErrors extends Disguise<MisbehaviourOf<"keep-logging-errors">> {
  #nextSlot = 0;

  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    if (this.slot < this.#nextSlot) return outputs;
    this.#nextSlot = this.slot + 10;
    return [...outputs, error("nomos_node::storage", `could not compact the store in slot ${this.slot}`)];
  }
}

/** A node that stops processing inputs, while its API still responds. */
export class Stalls extends Disguise<MisbehaviourOf<"stall">> {
  #stalled = false;

  override handle(input: Input, now: number): Step {
    this.now = Math.max(this.now, now);
    if (!this.active) return super.handle(input, now);
    if (!this.#stalled) this.warn(`stalls from slot ${this.slot} on`);
    this.#stalled = true;
    return this.finish({ outputs: [], wake: Number.POSITIVE_INFINITY });
  }
}

/** A node that does nothing for some slots, while its API still responds. */
export class Dozes extends Disguise<MisbehaviourOf<"doze">> {
  override handle(input: Input, now: number): Step {
    this.now = Math.max(this.now, now);
    const { chainStart, consensus } = this.config;
    const wake = chainStart + (this.settings.fromSlot + this.settings.slots) * consensus.slotMs;
    return this.active && this.now < wake ? this.finish({ outputs: [], wake }) : super.handle(input, now);
  }
}
