import assert from "node:assert/strict";
import test from "node:test";
import { type SignedTx, ZERO_ID } from "../../../lib/model/chain/types.ts";
import { verifyTx } from "../../../lib/model/chain/verify-tx.ts";
import { walletOf } from "../../../lib/model/chain/wallet.ts";
import type { Act } from "../../../lib/model/operations.ts";
import { build } from "../../../lib/nodes/embedded/acts.ts";

test("each message of an embedded transaction is signed by its own author", () => {
  const messages = [1, 2].map(
    (n): Act => ({
      type: "message",
      channel: String(n).repeat(64),
      parent: ZERO_ID,
      inscription: new Uint8Array(8),
      signer: walletOf(new Uint8Array(32).fill(n)).signer,
    }),
  );
  const { body } = build([...messages, { type: "transfer", inputs: [], outputs: [] }], new Map());
  assert.deepEqual(verifyTx(body as SignedTx), { ok: true });
});
