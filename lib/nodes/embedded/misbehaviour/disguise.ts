import { randomStream } from "../../../core/random.ts";
import { Machine } from "../machine/machine.ts";
import type { Input, Message, Output, Step } from "../machine/types.ts";
import { type Misbehaviour, misbehaviourText } from "./misbehaviour.ts";

const LOG = "nomos_node::misbehaviour";

/**
 * An honest state machine that is made to misbehave. A disguise alters the machine's inputs, its outputs and its
 * replies to clients, but not its logic, and does no I/O. Each subclass overrides the parts that its misbehaviour
 * affects, and gets the honest result from `super`.
 */
export class Disguise<M extends Misbehaviour> extends Machine {
  protected readonly settings: M;
  protected now = Number.NEGATIVE_INFINITY;
  #warnings: string[] = [];

  constructor(settings: M, ...machine: ConstructorParameters<typeof Machine>) {
    super(...machine);
    this.settings = settings;
  }

  override start(now: number): Step {
    this.now = now;
    this.warn(`misbehaves on purpose, as configured: ${misbehaviourText(this.settings)}`);
    return this.finish(super.start(now));
  }

  override handle(input: Input, now: number): Step {
    this.now = Math.max(this.now, now);
    const filtered = this.active ? this.filterInput(input) : { input };
    const step = super.handle(filtered.input ?? { type: "tick" }, now);
    const result = this.finish(step);
    return filtered.answer ? { ...result, outputs: [...result.outputs, filtered.answer] } : result;
  }

  /** Filters a step's outputs, and adds the pending warnings. */
  protected finish({ outputs, wake }: Step): Step {
    const visible = this.active ? this.filterOutputs(outputs) : outputs;
    const warnings = this.#warnings.map((text): Output => ({ type: "log", level: "WARN", target: LOG, text }));
    this.#warnings = [];
    return { outputs: [...warnings, ...visible], wake };
  }

  /** The slot in which the latest input arrived. */
  protected get slot(): number {
    return Math.floor((this.now - this.config.chainStart) / this.config.consensus.slotMs);
  }

  /** True once the node has begun to misbehave. */
  protected get active(): boolean {
    return this.slot >= ("fromSlot" in this.settings ? this.settings.fromSlot : 0);
  }

  /**
   * Decides whether the misbehaviour affects an item. The decision is random, but always the same for the same names.
   */
  protected affects(...names: readonly (string | number)[]): boolean {
    const share = "percent" in this.settings ? this.settings.percent : 100;
    return share >= 100 || randomStream(this.config.identity.name, this.settings.kind, ...names).float() * 100 < share;
  }

  /** Writes a warning to the node's log at the end of this step. */
  protected warn(text: string): void {
    this.#warnings.push(text);
  }

  /**
   * Returns the input to pass to the state machine, or null to drop it. An `answer` is sent on the machine's behalf.
   */
  protected filterInput(input: Input): { readonly input: Input | null; readonly answer?: Output } {
    return { input };
  }

  /** Returns the outputs to emit instead of the honest ones. */
  protected filterOutputs(outputs: readonly Output[]): readonly Output[] {
    return outputs.flatMap((output): readonly Output[] => {
      if (output.type !== "send") return [output];
      const message = this.filterMessage(output.message);
      return message ? [{ ...output, message }] : [];
    });
  }

  /** Returns the message to send instead of this one, or null to drop it. */
  protected filterMessage(message: Message): Message | null {
    return message;
  }
}
