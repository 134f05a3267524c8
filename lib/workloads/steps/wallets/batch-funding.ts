import type { Fees, Output, OwnedNote, TxDraft } from "../../../model/node/ledger.ts";
import { type Funded, fund, type Order, type Shortage, total } from "./funding.ts";

type Price = (draft: TxDraft) => Fees;
type Terms = Pick<Order, "sender" | "fee" | "inputs">;

/** A placeholder for the previous transaction's change, whose id is known only once that transaction is signed. */
export const EARLIER_CHANGE = "earlier change";

/**
 * Pays for each list of outputs with one note of its own, the smallest that is enough.
 * @param free smallest first
 * @returns fewer transactions than asked for if the notes run out
 */
export function fundApart(
  terms: Terms,
  parts: readonly (readonly Output[])[],
  free: readonly OwnedNote[],
  price: Price,
): readonly Funded[] {
  const all: Funded[] = [];
  for (const note of free) {
    const outputs = parts[all.length];
    if (!outputs) break;
    const funded = fund({ ...terms, outputs, inputs: [note] }, [], price);
    if ("draft" in funded) all.push(funded);
  }
  return all;
}

/**
 * Funds a chain of transactions. The first spends enough notes to pay for all of them, and each later one spends the
 * change of the previous one.
 */
export function fundChained(
  terms: Terms,
  parts: readonly (readonly Output[])[],
  free: readonly OwnedNote[],
  price: Price,
): readonly Funded[] | Shortage {
  const { sender: pk } = terms;
  const [first = [], ...later] = parts;
  const change = (value: number) => [{ id: EARLIER_CHANGE, pk, value }];
  const costs = later.map((outputs) => {
    const ample = fund({ ...terms, outputs, inputs: change(Number.MAX_SAFE_INTEGER) }, [], price);
    return "draft" in ample ? { value: total(outputs) + ample.fee, fee: ample.fee } : { value: ample.needs, fee: 0 };
  });
  // The fees above assume that each transaction has a change output. Reserve one more unit, so that the last
  // transaction's change isn't empty.
  const lastChange = costs.at(-1)?.fee ? 1 : 0;
  const reserve = later.length > 0 ? [{ pk, value: total(costs) + lastChange }] : [];
  // This call only chooses the inputs, so don't require an exact fee here. An exact fee would refuse inputs that leave
  // a small remainder.
  const fee = terms.fee === "exact" ? { reservePercent: 0 } : terms.fee;
  const whole = fund({ ...terms, fee, outputs: [...first, ...reserve] }, free, price);
  if ("needs" in whole) return whole;

  const all: Funded[] = [];
  let { inputs } = whole.draft;
  for (const outputs of parts) {
    const funded = fund({ ...terms, outputs, inputs }, [], price);
    if ("needs" in funded) return funded;
    all.push(funded);
    inputs = change(total(inputs) - total(outputs) - funded.fee);
  }
  return all;
}
