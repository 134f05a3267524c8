import assert from "node:assert/strict";
import test from "node:test";
import { genesisState, replayBlock } from "../../../../lib/expectations/ledger/rules.ts";
import { notesOf } from "../../../../lib/expectations/ledger/state.ts";
import { signerOf } from "../../../../lib/model/chain/keys.ts";
import type { Act } from "../../../../lib/model/operations.ts";
import { decodeBlock } from "../../../../lib/nodes/logos/api/decode.ts";
import { encodeAct } from "../../../../lib/nodes/logos/transactions/act-encoding.ts";
import { operationId, outputId } from "../../../../lib/nodes/logos/transactions/transaction.ts";

const id = (byte: string) => `${byte.repeat(31)}00`;
const [pk, channel] = [id("01"), id("02")];
const signatures = [{ index: 0, signer: signerOf(new Uint8Array(32)) }];
const madeBy = (act: Act) => ({ id: outputId(operationId(encodeAct(act).bytes), 0, { value: 7, pk }), value: 7, pk });

test("the ledger model tracks a note that is deposited into a channel, transferred inside it, and withdrawn to its owner", () => {
  const note = { id: id("03"), value: 7, pk };
  const deposit: Act = { type: "deposit", channel, inputs: [note] };
  const move: Act = { type: "move", channel, signatures, inputs: [madeBy(deposit)], outputs: [note] };
  const withdraw: Act = { type: "withdraw", channel, signatures, inputs: [madeBy(move)] };
  let state = genesisState(id("04"), [{ type: "mint", outputs: [{ id: note.id, owner: pk, value: 7n }] }]);
  const owned = [deposit, move, withdraw].map((act, height) => {
    const { opcode, payload } = encodeAct(act);
    const transactions = [{ mantle_tx: { hash: id(`1${height}`), ops: [{ opcode, payload: payload() }] } }];
    const header = { id: id(`2${height}`), parent_block: state.block.id };
    const result = replayBlock(state, decodeBlock({ header, transactions }, [], undefined));
    assert.deepEqual([result.breaches, result.unknown], [[], []]);
    ({ state } = result);
    return notesOf(state, pk).map((one) => one.id);
  });
  assert.deepEqual(owned, [[], [], [madeBy(move).id]]);
});
