import assert from "node:assert/strict";
import test from "node:test";
import type { TxDraft } from "../../../../lib/model/node/ledger.ts";
import { fundApart, fundChained } from "../../../../lib/workloads/steps/wallets/batch-funding.ts";
import { total } from "../../../../lib/workloads/steps/wallets/funding.ts";

function price({ inputs, outputs }: TxDraft) {
  const least = 100 + 3 * inputs.length + 4 * outputs.length;
  return { least, safe: least + 10 };
}

const notes = (...values: number[]) => values.map((value, index) => ({ id: `note-${index}`, pk: "alice", value }));
const parts = Array.from({ length: 3 }, () => [{ pk: "bob", value: 50 }]);

test("independent payments skip the notes that can't also pay the fee", () => {
  const all = fundApart({ sender: "alice" }, parts, notes(50, 160, 200, 900), price);
  assert.deepEqual(
    all.map(({ draft }) => total(draft.inputs)),
    [200, 900],
  );
});

test("funding a chain of payments either reports a shortfall up front, or balances every payment and its fee", () => {
  for (const fee of [undefined, "exact"] as const) {
    const outcomes = new Set<string>();
    for (let value = 100; value < 300; value++) {
      const all = fundChained({ sender: "alice", fee }, parts, notes(value, 300), price);
      outcomes.add("needs" in all ? "short" : "funded");
      if ("needs" in all) {
        assert.ok(all.needs > value + 300, `${value}: ${all.needs}`);
        continue;
      }
      for (const [index, { draft, fee: paid }] of all.entries()) {
        assert.equal(total(draft.inputs) - total(draft.outputs), paid);
        assert.ok(paid >= price(draft).least);
        if (index > 0) assert.equal(total(draft.inputs), all[index - 1]?.draft.outputs[1]?.value);
      }
    }
    assert.deepEqual([...outcomes], ["short", "funded"]);
  }
});
