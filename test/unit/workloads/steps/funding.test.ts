import assert from "node:assert/strict";
import test from "node:test";
import type { TxDraft } from "../../../../lib/model/node/ledger.ts";
import { fund, type Order } from "../../../../lib/workloads/steps/wallets/funding.ts";

const price = ({ inputs, outputs }: TxDraft) => {
  const least = 100 + 10 * inputs.length + 20 * outputs.length;
  return { least, safe: 2 * least };
};

/** Funds a payment of 1,000 from `a` to `b`, and writes the result as `inputs > outputs, fee`. */
function funded(notes: Readonly<Record<string, readonly number[]>>, order: Partial<Order> = {}): string {
  const free = Object.entries(notes).flatMap(([pk, values]) => values.map((value, i) => ({ id: pk + i, value, pk })));
  const result = fund({ sender: "a", outputs: [{ pk: "b", value: 1_000 }], ...order }, free, price);
  if ("needs" in result) return `${result.owner} needs ${result.needs}`;
  const text = (list: TxDraft["outputs"]) => list.map(({ pk, value }) => pk + value).join(" ");
  return `${text(result.draft.inputs)} > ${text(result.draft.outputs)}, fee ${result.fee}`;
}

test("a payment takes the smallest note that is enough, or else the largest ones", () => {
  assert.equal(funded({ a: [9_000, 1_100, 2_000] }), "a2000 > b1000 a700, fee 300");
  assert.equal(funded({ a: [100, 800, 700] }), "a700 a800 > b1000 a180, fee 320");
  assert.equal(funded({ a: [1_000], b: [9_000] }), "a needs 1300");
});

test("a payment's fee can be exact, a fixed amount, short by an amount, or raised by a reserve", () => {
  const fees = (["exact", 7, { shortBy: 1 }, { reservePercent: 50 }] as const).map((fee) =>
    funded({ a: [5_000] }, { fee }),
  );
  assert.deepEqual(
    fees.map((text) => text.split("fee ")[1]),
    ["150", "7", "149", "225"],
  );
});

test("change that is too small to pay for its own note goes to the fee, unless the fee is exact", () => {
  assert.equal(funded({ a: [1_280] }), "a1280 > b1000, fee 280");
  assert.equal(funded({ a: [1_130] }, { fee: "exact" }), "a1130 > b1000, fee 130");
  assert.equal(funded({ a: [1_140, 2_000] }, { fee: "exact" }), "a2000 > b1000 a850, fee 150");
});

test("a separate fee payer pays a payment's whole fee, and each wallet gets its own change", () => {
  const order = { payer: "p", fee: "exact" } as const;
  assert.equal(funded({ a: [1_500], p: [500] }, order), "a1500 p500 > b1000 a500 p320, fee 180");
  assert.equal(funded({ a: [1_500], p: [50] }, order), "p needs 180");
  assert.equal(funded({ a: [999], p: [500] }, order), "a needs 1000");
});

test("sweeping a wallet leaves one note, and never spends everything on the fee", () => {
  const sweep = (value: number) =>
    ({ outputs: [], restTo: "b", inputs: [{ id: "x", pk: "a", value }], fee: "exact" }) as const;
  assert.equal(funded({}, sweep(500)), "a500 > b370, fee 130");
  assert.equal(funded({}, sweep(110)), "a needs 131");
  assert.equal(funded({ p: [500] }, { ...sweep(110), payer: "p" }), "a110 p500 > b110 p340, fee 160");
});
