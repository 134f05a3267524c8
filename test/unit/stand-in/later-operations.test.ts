/**
 * Tests the rules of later releases that no recording shows. They come from the node's source code.
 */
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { Draft } from "../../stand-in/chain/draft.ts";
import { Ledger } from "../../stand-in/chain/ledger.ts";
import { zkSign } from "../../stand-in/chain/proofs.ts";
import type { Proof } from "../../stand-in/chain/types.ts";
import { operations } from "../../stand-in/config/transaction.ts";
import { fromHex, hash, ZERO } from "../../stand-in/crypto/bytes.ts";
import { ed25519Sign } from "../../stand-in/crypto/keys.ts";
import { keysOf } from "./support/files.ts";

const ID = "0b".repeat(32);
const EPOCH = 3;
const { signing, blend } = keysOf("a");
const signature = ed25519Sign(signing.secret, ID);

function release(t: TestContext, version: string) {
  process.env["STAND_IN_VERSION"] = version;
  t.after(() => delete process.env["STAND_IN_VERSION"]);
  const ledger = new Ledger(new Map([[ID, { value: 1, pk: blend.public }]]), new Map(), new Map());
  const apply = (opcode: number, payload: object, proof: Proof) => {
    const draft = new Draft(ledger, ID, 1, EPOCH);
    for (const op of operations([{ opcode, payload }], { path: "", unknown: [] })) draft.add(op, proof);
    draft.commit();
  };
  return { ledger, apply };
}

test("since 0.3.0, a channel's configuration has the previous configuration as its parent, and not a message", (t) => {
  const { ledger, apply } = release(t, "0.3.0");
  const rules = { posting_timeframe: 0, posting_timeout: 0, configuration_threshold: 1, transfer_threshold: 1 };
  const proof = { ChannelMultiSigProof: { signatures: [{ signature, channel_key_index: 0 }] } };
  const configure = (rest: object) => apply(16, { channel: ID, keys: [signing.public], ...rules, ...rest }, proof);
  assert.throws(() => configure({}), /missing field `parent`/);
  configure({ parent: ZERO });
  assert.throws(() => configure({ parent: ZERO }), /InvalidParent/);
  configure({ parent: hash(fromHex(`${ID}${ZERO}0100${signing.public}${"00".repeat(8)}01000100`)) });
  assert.equal(ledger.channels.get(ID)?.message, ZERO);
});

test("since 0.4.0, a declaration's id derives from its key, and a withdrawal needs the epoch but no note", (t) => {
  const { ledger, apply } = release(t, "0.4.4");
  const zk_sig = zkSign(ID, [blend.public, blend.public]);
  const declared = { service_type: "BN", locators: [], provider_id: signing.public, zk_id: blend.public };
  apply(32, { ...declared, service_note_id: ID }, { ZkAndEd25519Sigs: { zk_sig, ed25519_sig: signature } });
  const declaration_id = hash(fromHex(`00${blend.public}`));
  const withdraw = (nonce: number) =>
    apply(33, { declaration_id, nonce, service_note_id: "ignored" }, { ZkSig: zk_sig });
  assert.throws(() => withdraw(1), /InvalidNonce/);
  withdraw(EPOCH * 2 ** 32 + 1);
  assert.equal(ledger.providers.get(declaration_id)?.withdraw_at, EPOCH + 2);
});
