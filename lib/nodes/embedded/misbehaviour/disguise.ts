import { randomStream } from "../../../core/random.ts";
import type {
  BlobId,
  Block,
  ChainInfo,
  ChannelId,
  HeaderId,
  NotePublicKey,
  Share,
  TxHash,
} from "../../../model/chain/types.ts";
import type { Input, Machine, MachineConfig, Message, Output, Step } from "../machine/types.ts";
import { type Misbehaviour, misbehaviourText } from "./misbehaviour.ts";

const LOG = "nomos_node::misbehaviour";

/** The honest state machine that a misbehaving node wraps, and its configuration. */
export interface Disguised {
  readonly machine: Machine;
  readonly config: MachineConfig;
}

/**
 * Wraps an honest state machine to make it misbehave. A disguise alters the machine's inputs, its outputs and its
 * replies to clients, but not its logic, and does no I/O. Each subclass overrides the parts that its misbehaviour
 * affects.
 */
export abstract class Disguise<M extends Misbehaviour> implements Machine {
  protected readonly machine: Machine;
  protected readonly config: MachineConfig;
  protected readonly settings: M;
  protected now = Number.NEGATIVE_INFINITY;
  #warnings: string[] = [];

  constructor({ machine, config }: Disguised, settings: M) {
    this.machine = machine;
    this.config = config;
    this.settings = settings;
  }

  start(now: number): Step {
    this.now = now;
    this.warn(`misbehaves on purpose, as configured: ${misbehaviourText(this.settings)}`);
    return this.finish(this.machine.start(now));
  }

  handle(input: Input, now: number): Step {
    this.now = Math.max(this.now, now);
    const filtered = this.active ? this.filterInput(input) : { input };
    const step = this.machine.handle(filtered.input ?? { type: "tick" }, now);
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

  info(): ChainInfo {
    return this.machine.info();
  }
  headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    return this.machine.headers(from, to);
  }
  branchTips(): readonly HeaderId[] {
    return this.machine.branchTips();
  }
  block(id: HeaderId): Block | null {
    return this.machine.block(id);
  }
  txStatus(hashes: readonly TxHash[]) {
    return this.machine.txStatus(hashes);
  }
  mempoolMetrics() {
    return this.machine.mempoolMetrics();
  }
  balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    return this.machine.balance(pk, tip);
  }
  notes(pk: NotePublicKey, tip?: HeaderId) {
    return this.machine.notes(pk, tip);
  }
  channelTip(channel: ChannelId) {
    return this.machine.channelTip(channel);
  }
  pending() {
    return this.machine.pending();
  }
  peers(): readonly string[] {
    return this.machine.peers();
  }
  share(blob: BlobId, index: number): Share | null {
    return this.machine.share(blob, index);
  }
  shares(blob: BlobId): readonly Share[] {
    return this.machine.shares(blob);
  }
  metrics(): Readonly<Record<string, number>> {
    return this.machine.metrics();
  }
  totalValue(id?: HeaderId): bigint | null {
    return this.machine.totalValue(id);
  }
}
