import type { Input, Step } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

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
