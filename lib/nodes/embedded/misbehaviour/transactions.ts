import { applyTx, moveNotes } from "../../../model/chain/ledger.ts";
import { ledgerHash } from "../../../model/chain/suite.ts";
import type { SignedTx } from "../../../model/chain/types.ts";
import { verifyTx } from "../../../model/chain/verify-tx.ts";
import type { Input, Message, Output } from "../machine/types.ts";
import { LEDGER_RULES, type LedgerRules } from "../machine/verifier.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

/** A node that accepts transactions and drops them. */
export class DropsTransactions extends Disguise<MisbehaviourOf<"drop-transactions">> {
  /** Malformed transactions are still rejected, because a node that accepts everything would be too easy to spot. */
  protected override filterInput(input: Input): { readonly input: Input | null; readonly answer?: Output } {
    if (input.type === "message" && input.message.type === "tx") {
      return { input: this.#drops(input.message.tx) ? null : input };
    }
    if (input.type !== "submit" || !this.#drops(input.tx)) return { input };
    return { input: null, answer: { type: "submitted", call: input.call, refusal: null } };
  }

  #drops(signed: SignedTx): boolean {
    return verifyTx(signed).ok && this.affects(ledgerHash(signed.tx.ledger));
  }
}

/** A node that never gossips transactions. They reach the chain only in its own blocks. */
export class WithholdsTransactions extends Disguise<MisbehaviourOf<"withhold-transactions">> {
  protected override filterMessage(message: Message): Message | null {
    return message.type === "tx" && this.affects(ledgerHash(message.tx.tx.ledger)) ? null : message;
  }
}

/** A node whose blocks have only the transactions of its own clients. */
export class IgnoresGossipedTransactions extends Disguise<MisbehaviourOf<"ignore-gossiped-transactions">> {
  protected override filterInput(input: Input): { readonly input: Input | null } {
    return { input: input.type === "message" && input.message.type === "tx" ? null : input };
  }
}

/** Ledger rules under which a transaction creates its outputs even if its inputs are already spent. */
export const DOUBLE_SPENDING: LedgerRules = {
  apply(state, taken, signed) {
    const applied = applyTx(state, signed);
    const { inputs } = signed.tx.ledger;
    if (applied.ok || applied.permanent || !inputs.some((input) => taken.has(input))) return applied;
    return { ok: true, state: { ...state, notes: moveNotes(state.notes, signed.tx.ledger) } };
  },
  ruledOut: (takes, lib) => {
    const gone = LEDGER_RULES.ruledOut(takes, lib);
    // Keep rejecting conflicts over a position in a channel, but let notes be spent again. Only the keys of channel
    // positions contain a slash.
    return gone?.includes("/") ? gone : undefined;
  },
};
