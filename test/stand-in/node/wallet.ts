import type { Chain } from "../chain/chain.ts";
import type { Entry } from "../chain/entry.ts";
import { chargesFees, leastFee } from "../chain/fees.ts";
import { transactionHash } from "../chain/hashes.ts";
import { zkSign } from "../chain/proofs.ts";
import { isLocked } from "../chain/provider.ts";
import type { Operation, Output, Proof } from "../chain/types.ts";
import { isChanged } from "../command/formats.ts";
import { isSince, noteField } from "../command/version.ts";
import type { UserConfig } from "../config/user.ts";

/** Thrown for a request that the wallet rejects. */
export class WalletError extends Error {}

interface Payment {
  ops: Operation[];
  outputs: Output[];
  /** Notes that the caller supplies, by id. The real wallet doesn't verify them. */
  supplied?: [string, Output][];
  change: string;
  from: string[];
  maxFee: number;
  /** What to pay on top of the minimum fee: a percentage of that fee, and a number of units. */
  priorityPercent: number;
  priorityUnits: number;
}

/** The proofs don't exist yet, so the wallet pays for as many signatures as the channels demand. */
function signaturesFor(ops: Operation[], { ledger: { channels } }: Entry): number {
  let count = 0;
  for (const { opcode, payload } of ops) {
    if (opcode === 16) count += channels.get(payload.channel)?.configurationThreshold ?? 0;
    if (opcode === 19 || opcode === 20) count += channels.get(payload.channel_id)?.transferThreshold ?? 0;
  }
  return count;
}

/** Selects notes owned by this node's keys and pays with them. */
export class Wallet {
  readonly keys: Set<string>;
  private readonly chain: Chain;
  private readonly patience: number;
  /** Notes reserved by a pending transaction, with the final height at which each reservation expires. */
  private readonly reserved = new Map<string, number>();

  constructor({ wallet }: UserConfig, chain: Chain) {
    this.keys = new Set(Object.values(wallet.known_keys));
    this.chain = chain;
    // 0.2.0 reserves nothing, so two payments before the next block spend the same note.
    this.patience = isSince("0.2.1") ? wallet.pending_note_expiry_blocks : 0;
  }

  notes(key: string, at: Entry): [string, Output][] {
    return [...at.ledger.notes].filter(([, { pk, channel }]) => pk === key && !channel);
  }

  /**
   * Adds a transfer that pays for the outputs and the fee. Its notes are reserved until more blocks are final.
   */
  pay(payment: Payment, at: Entry): { ops: Operation[]; hash: string; proof: Proof } {
    const { height } = this.chain.final;
    const keys = new Set(payment.from.filter((key) => this.keys.has(key)));
    const providers = [...at.ledger.providers.values()];
    const named = payment.ops.flatMap(({ opcode, payload }) =>
      opcode === 32 ? [payload[noteField()]] : "inputs" in payload ? payload.inputs : [],
    );
    const own = [...at.ledger.notes]
      .filter(
        ([id, { pk, channel }]) =>
          keys.has(pk) &&
          !channel &&
          (isChanged("ignores-locks") || !isLocked(id, providers, isChanged("wallet-keeps-locks") ? 0 : at.epoch)),
      )
      .filter(
        ([id]) => !named.includes(id) && (this.reserved.get(id) ?? 0) <= height && this.chain.tip.ledger.notes.has(id),
      )
      .sort(([, one], [, other]) => other.value - one.value);
    const free = [...(payment.supplied ?? []), ...own];
    const wanted = payment.outputs.reduce((sum, { value }) => sum + value, 0);
    const inputs: string[] = [];
    let available = 0;
    for (const [id, { value }] of free) {
      inputs.push(id);
      available += value;
      const ops = this.spend(payment, inputs, available - wanted, at);
      if (!ops) continue;
      for (const input of inputs) this.reserved.set(input, height + this.patience);
      const hash = transactionHash(ops);
      const owners = free.slice(0, inputs.length).map(([, { pk }]) => pk);
      return { ops, hash, proof: { ZkSig: zkSign(hash, owners) } };
    }
    throw new WalletError(`Wallet does not have enough funds, available=${available}`);
  }

  private spend(payment: Payment, inputs: string[], rest: number, at: Entry): Operation[] | null {
    const withChange = (value: number): Operation[] => {
      const change = value > 0 ? [{ value, pk: payment.change }] : [];
      return [
        ...payment.ops,
        { opcode: 0, payload: { inputs: [...inputs], outputs: [...payment.outputs, ...change] } },
      ];
    };
    const least = chargesFees() ? leastFee(withChange(1), at.storagePrice, signaturesFor(payment.ops, at)) : 0;
    const fee = Math.ceil((least * (100 + payment.priorityPercent)) / 100) + payment.priorityUnits;
    if (fee > payment.maxFee) {
      throw new WalletError(`tx_fee(${fee}) exceeds max_tx_fee(${payment.maxFee})`);
    }
    return rest < fee ? null : withChange(rest - fee);
  }
}
