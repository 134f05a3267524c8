import { MAX_COUNT } from "../../../../model/chain/encoding.ts";
import { HttpRefusal, refuse } from "../../../../model/chain/http/refusal.ts";
import type { RequestOf } from "../../../../model/chain/http/route.ts";
import type { ROUTES } from "../../../../model/chain/http/routes.ts";
import { txHash } from "../../../../model/chain/suite.ts";
import type { NoteId, NotePublicKey, TxHash } from "../../../../model/chain/types.ts";
import { signTransfer, walletOf, walletSecret } from "../../../../model/chain/wallet.ts";
import type { Machine } from "../../machine/machine.ts";
import { walletNamed } from "../../named-keys.ts";
import type { NodeConfig } from "../config.ts";
import type { MachineLoop } from "../machine-loop.ts";

/** Signs payments for clients that can't, as the real node's wallet does. Returns null if the node has no wallets. */
export function nodeWallet({ wallets }: NodeConfig, machine: Machine, loop: Pick<MachineLoop, "submit">) {
  if (!wallets) return null;
  const { seed, count, names } = wallets;
  const derive = () => {
    const numbered = Array.from({ length: count }, (_, index) => walletOf(walletSecret(seed, index)));
    return new Map([...numbered, ...names.map((name) => walletNamed(seed, name))].map((wallet) => [wallet.pk, wallet]));
  };
  // Deriving keys takes time, and most runs never ask a node to pay.
  let derived: ReturnType<typeof derive> | undefined;
  const byKey = () => (derived ??= derive());
  const spentBy = new Map<NoteId, TxHash>();
  /** Payments that the mempool hasn't accepted yet. */
  const submitting = new Set<TxHash>();
  const isFree = (note: NoteId) => {
    const hash = spentBy.get(note);
    return hash === undefined || (!submitting.has(hash) && machine.txStatus([hash])[0]?.type === "unknown");
  };
  return {
    has: (pk: NotePublicKey) => byKey().has(pk),
    async pay(request: RequestOf<typeof ROUTES.pay>): Promise<{ hash: TxHash }> {
      const [pk, other] = request.funding_public_keys;
      if (pk === undefined || other !== undefined)
        throw refuse("failed", "The embedded node needs exactly one funding key");
      const wallet = byKey().get(pk);
      if (!wallet) throw refuse("unknownKey", pk);
      const notes = machine.notes(pk, request.tip ?? undefined);
      if (notes === null) throw refuse("failed", `Ledger state of block ${request.tip} not found`);
      const amount = BigInt(request.amount);
      const free = [...notes].filter(([id]) => isFree(id)).sort(([, a], [, b]) => Number(b - a));
      const inputs: NoteId[] = [];
      let sum = 0n;
      for (const [id, value] of free.slice(0, MAX_COUNT)) {
        if (sum >= amount) break;
        inputs.push(id);
        sum += value;
      }
      if (sum < amount) throw refuse("failed", `Wallet does not have enough funds, available=${sum}`);
      const change = sum > amount ? [{ pk: request.change_public_key, value: sum - amount }] : [];
      const signed = signTransfer(wallet, inputs, [{ pk: request.recipient_public_key, value: amount }, ...change]);
      const hash = txHash(signed.tx);
      for (const id of inputs) spentBy.set(id, hash);
      submitting.add(hash);
      const refusal = await loop.submit(signed);
      submitting.delete(hash);
      if (refusal) throw new HttpRefusal(refusal.status, refusal.reason);
      return { hash };
    },
  };
}
