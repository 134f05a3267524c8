import type { Clock } from "../../../core/clock.ts";
import type { AppliedBlock, SignedTx } from "../../../model/chain/types.ts";
import type { Machine } from "../machine/machine.ts";
import type {
  Dispersed,
  DisperseRequest,
  Input,
  Message,
  Output,
  PersistRecord,
  Refusal,
  Step,
} from "../machine/types.ts";
import { Alarm } from "./alarm.ts";
import { type FinalBlock, finalSince } from "./block-stream.ts";
import type { Log } from "./log.ts";
import type { Store } from "./store.ts";

export interface MachineLoopOptions {
  readonly machine: Machine;
  readonly store: Store;
  readonly clock: Clock;
  /** Returns the state machine's time, which never goes backwards. */
  now(): number;
  readonly log: Log;
  send(to: string, message: Message): void;
  /** Called with the blocks that became final in a step, oldest first. */
  onFinal(blocks: readonly FinalBlock[]): void;
  onApplied(block: AppliedBlock): void;
  /** Called if a step throws, for example on a full disk. The state machine takes no further steps. */
  onCrash(error: unknown): void;
}

/**
 * Runs the state machine, one input at a time. Each step's records are committed in one transaction before any of its
 * messages are sent.
 */
export class MachineLoop {
  readonly #options: MachineLoopOptions;
  readonly #alarm: Alarm;
  readonly #submissions = new Map<number, (refusal: Refusal | null) => void>();
  readonly #dispersals = new Map<number, (result: Dispersed) => void>();
  #calls = 0;
  #stopped = false;
  #final: FinalBlock;

  constructor(options: MachineLoopOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock, () => this.handle({ type: "tick" }));
    const { lib } = options.machine.info();
    this.#final = { id: lib, height: options.store.heightOf(lib) };
  }

  start(): void {
    this.#run((now) => this.#options.machine.start(now));
  }

  /** Runs one step. Does nothing after {@link stop} or an error. */
  handle(input: Input): void {
    this.#run((now) => this.#options.machine.handle(input, now));
  }

  /** Submits a client's transaction. Resolves to the refusal, or to null if it was accepted. */
  submit(tx: SignedTx): Promise<Refusal | null> {
    const call = this.#calls++;
    const answer = new Promise<Refusal | null>((resolve) => this.#submissions.set(call, resolve));
    this.handle({ type: "submit", call, tx });
    return answer;
  }

  /** Disperses a client's blob. Resolves when the dispersal has succeeded or failed. */
  disperse(request: DisperseRequest): Promise<Dispersed> {
    const call = this.#calls++;
    const answer = new Promise<Dispersed>((resolve) => this.#dispersals.set(call, resolve));
    this.handle({ type: "disperse", call, request });
    return answer;
  }

  stop(): void {
    this.#stopped = true;
    this.#alarm.stop();
  }

  #run(step: (now: number) => Step): void {
    if (this.#stopped) return;
    try {
      const now = this.#options.now();
      const { outputs, wake } = step(now);
      this.#apply(outputs);
      this.#alarm.set(Math.max(0, wake - now));
    } catch (error) {
      this.stop();
      this.#options.onCrash(error);
    }
  }

  #apply(outputs: readonly Output[]): void {
    const records = outputs.flatMap((output) => (output.type === "persist" ? [output.record] : []));
    if (records.length > 0) this.#options.store.commit(records);
    for (const output of outputs) this.#act(output);
    this.#announceFinal(records);
  }

  #act(output: Output): void {
    switch (output.type) {
      case "persist":
        return;
      case "applied":
        return this.#options.onApplied(output.applied);
      case "send":
        return this.#options.send(output.to, output.message);
      case "log":
        return this.#options.log(output.level, output.target, output.text);
      case "submitted":
        this.#submissions.get(output.call)?.(output.refusal);
        this.#submissions.delete(output.call);
        return;
      case "dispersed":
        this.#dispersals.get(output.call)?.(output.result);
        this.#dispersals.delete(output.call);
    }
  }

  #announceFinal(records: readonly PersistRecord[]): void {
    const lib = records.findLast((record) => record.type === "tip")?.lib;
    if (lib === undefined || lib === this.#final.id) return;
    const blocks = finalSince(this.#options.machine, this.#final, lib);
    this.#final = blocks.at(-1) ?? this.#final;
    this.#options.onFinal(blocks);
  }
}
