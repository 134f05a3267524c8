import assert from "node:assert/strict";
import test from "node:test";
import { type Reservation, Reservations } from "../../../../lib/expectations/ledger/reservations.ts";
import type { DecodedTx } from "../../../../lib/model/node/chain-ledger.ts";

const AT_FIRST = { node: "validator-0", start: 1, t: 1_000, height: 20, headHeight: 20, finalHeight: 10 };
const LATER = { ...AT_FIRST, t: 9_000, height: 22, headHeight: 22, finalHeight: 12 };

function reportsOf(act: (reservations: Reservations) => void): string[] {
  const kinds: string[] = [];
  act(new Reservations(10, ({ kind }) => kinds.push(kind)));
  return kinds;
}

test("a wallet may reuse a reserved note only after a restart, or once its reservation has ended", () => {
  const chosen = { type: "chosen", tip: "b", inputs: ["note"] } as const;
  const again = (changes: Partial<Omit<Reservation, "type">>, inputs = ["note"]) =>
    reportsOf((reservations) => {
      reservations.add({ ...chosen, ...AT_FIRST });
      reservations.add({ ...chosen, ...LATER, ...changes, inputs });
    });
  assert.deepEqual(again({}), ["funded-twice"]);
  assert.deepEqual(again({}, ["other"]), []);
  for (const changes of [{ node: "validator-1" }, { start: 2 }, { headHeight: 28 }, { finalHeight: 18 }])
    assert.deepEqual(again(changes), [], JSON.stringify(changes));
});

test("the ledger check detects that a node's wallet paid twice with one note, even if the payments are on different branches", () => {
  const spending = (id: string): DecodedTx => ({
    id,
    operations: [{ type: "transfer", inputs: ["note"], outputs: [] }],
    fee: { least: 0n, isExact: false },
  });
  const after = (...txs: string[]) =>
    reportsOf((reservations) => {
      reservations.add({ type: "submitted", tx: "first", payers: [], ...AT_FIRST });
      reservations.add({ type: "submitted", tx: "second", payers: [], ...LATER });
      for (const tx of txs) reservations.read({ txs: [spending(tx)] });
    });
  assert.deepEqual(after("second", "first"), ["funded-twice"]);
  assert.deepEqual(after("first", "first"), []);
});
