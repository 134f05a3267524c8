import type { Entry } from "../chain/entry.ts";
import { chargesFees } from "../chain/fees.ts";
import { forkField } from "../chain/fork.ts";
import { zkSign } from "../chain/proofs.ts";
import { isChanged } from "../command/formats.ts";
import { isSince, RECORDED } from "../command/version.ts";
import { fieldElement, hex } from "../config/common.ts";
import { any, list, optional, or, struct, u64 } from "../config/decode.ts";
import { deposit, operations, output } from "../config/transaction.ts";
import { fromHex } from "../crypto/bytes.ts";
import { ed25519Sign, fromLittleEndian } from "../crypto/keys.ts";
import type { Node } from "../node/node.ts";
import { prove } from "../node/prover.ts";
import { WalletError } from "../node/wallet.ts";
import { failure, json, mislabelled } from "./answer.ts";
import { type Request, readBody, readId, readQuery } from "./input.ts";
import type { Routes } from "./routes.ts";

const tip = or(optional(hex()), null);
const payer = { tip, change_public_key: fieldElement, funding_public_keys: list(fieldElement) };
const TRANSFER = struct({ ...payer, recipient_public_key: fieldElement, amount: u64 });
const FUND = struct({
  tx_builder: struct({
    mantle_tx: struct({ ops: operations }),
    ledger_inputs: list(struct({ op_id: any, output_index: u64, note: output })),
    pending_transfer: struct({ inputs: list(fieldElement), outputs: list(output) }),
    channel_multi_sig_proofs: or(any, null),
  }),
  ...payer,
  max_tx_fee: or(u64, 2 ** 64),
  priority_fee_percent: or(u64, 0),
  priority_fee: or(u64, 0),
});

function stateAt({ chain }: Node, id: string | null, words: string): Entry {
  const entry = id === null ? chain.tip : chain.entries.get(id);
  if (!entry) throw failure(500, words);
  return entry;
}
const ledgerAt = (node: Node, id: string | null): Entry =>
  stateAt(node, id, `Ledger state corresponding to block 0x${id} not found`);

function pay(...[{ wallet }, payment, at]: [Node, Parameters<Node["wallet"]["pay"]>[0], Entry]) {
  try {
    return wallet.pay(payment, at);
  } catch (error) {
    throw error instanceof WalletError ? failure(500, error.message) : error;
  }
}

async function transfer(node: Node, request: Request) {
  const body = readBody(request, TRANSFER);
  const at = ledgerAt(node, body.tip);
  // Without fees, a payment of 0 spends no note, so the wallet has no key to sign it with.
  if (body.amount === 0 && !chargesFees()) {
    const reason = 'KeyError(UnsupportedKey("Multi-key signature requires at least two keys."))';
    throw failure(500, `KMS API error: Failed to get multiple signature: ${reason}`);
  }
  const outputs = [{ value: body.amount, pk: body.recipient_public_key }];
  const payment = { ops: [], outputs, change: body.change_public_key, from: body.funding_public_keys };
  const { ops, hash, proof } = pay(node, { ...payment, maxFee: 2 ** 64, priorityPercent: 0, priorityUnits: 0 }, at);
  if (body.amount === 0 && isSince(RECORDED)) {
    const payload = "Preverification should not fail.: TransferVerificationError(Outputs(ZeroValueNote))";
    node.log.panic(payload, "services/wallet/src/lib.rs:974:14");
  }
  await prove();
  node.submit({ hash, ops, proofs: [proof] });
  return mislabelled({ hash }, 201);
}

async function fund(node: Node, request: Request) {
  const body = readBody(request, FUND);
  const at = ledgerAt(node, body.tip);
  if (isChanged("stops-funding") && at.epoch > 0) throw failure(500, "Failed to receive a response from the wallet");
  const { mantle_tx, pending_transfer, ledger_inputs } = body.tx_builder;
  const { ops, proof } = pay(
    node,
    {
      ops: mantle_tx.ops,
      outputs: pending_transfer.outputs,
      supplied: ledger_inputs.map(({ note }, i) => [pending_transfer.inputs[i] ?? "", note]),
      change: body.change_public_key,
      from: body.funding_public_keys,
      maxFee: body.max_tx_fee,
      priorityPercent: isSince(RECORDED) ? body.priority_fee_percent : 0,
      priorityUnits: isSince(RECORDED) ? 0 : body.priority_fee,
    },
    at,
  );
  await prove();
  return json({ tip: at.id, funded_tx: { ...forkField(), ops }, transfer_proof: proof });
}

async function depositNotes(node: Node, request: Request) {
  const body = readBody(request, struct({ deposit, ...payer, max_tx_fee: u64 }));
  const at = node.chain.tip;
  const owners = body.deposit.inputs.map((id) => {
    const note = at.ledger.notes.get(id);
    if (!note) throw failure(500, `Input note NoteId(${fromLittleEndian(fromHex(id))}) is missing in ledger`);
    return note.pk;
  });
  const payment = { outputs: [], change: body.change_public_key, from: body.funding_public_keys };
  const fees = { maxFee: body.max_tx_fee, priorityPercent: 0, priorityUnits: 0 };
  const { ops, hash, proof } = pay(node, { ops: [{ opcode: 18, payload: body.deposit }], ...payment, ...fees }, at);
  await prove();
  node.submit({ hash, ops, proofs: [{ ZkSig: zkSign(hash, owners) }, proof] });
  return json({ hash });
}

const askedFor = new Set<string>();

function balance(node: Node, request: Request) {
  const key = readId(request, fieldElement);
  const { tip: wanted } = readQuery(request, struct({ tip }));
  // The real wallet reads the tip twice, and fails if a block arrives in between. The stand-in fails once per key.
  if (isChanged("late-wallet") && wanted === null && !askedFor.has(key)) {
    askedFor.add(key);
    throw failure(500, `Requested wallet state for unknown block: 0x${node.chain.tip.id}`);
  }
  const at = stateAt(node, wanted, `Requested wallet state for unknown block: 0x${wanted}`);
  const notes = node.wallet.notes(key, at).map(([id, { value }]) => [id, value] as const);
  // The real wallet finds keys through their notes, so it answers 404 for one of its own keys that has none.
  if (!node.wallet.keys.has(key) || ![...at.ledger.notes.values()].some(({ pk }) => pk === key))
    throw failure(404, "The requested address could not be found in the wallet");
  const sum = notes.reduce((total, [, value]) => total + value, 0);
  return mislabelled({ tip: at.id, balance: sum, notes: Object.fromEntries(notes), address: key });
}

export const walletRoutes: Routes = {
  "GET /wallet/:id/balance": balance,
  "POST /wallet/transactions/transfer-funds": transfer,
  "POST /wallet/fund": fund,
  "POST /channel/deposit": depositNotes,
  "POST /wallet/sign/ed25519": ({ user }, request) => {
    const { tx_hash, pk } = readBody(request, struct({ tx_hash: hex(), pk: hex() }));
    const key = user.kms.backend.keys[pk];
    if (key?.kind !== "Ed25519") throw failure(500, "KMS API error: Failed to get signature.");
    return json({ sig: ed25519Sign(key.secret, tx_hash) });
  },
  "POST /wallet/sign/zk": async ({ user }, request) => {
    const { tx_hash, pks } = readBody(request, struct({ tx_hash: hex(), pks: list(fieldElement) }));
    const missing = pks.find((pk) => user.kms.backend.keys[pk]?.kind !== "Zk");
    const reason = `Failed to get multiple signature: NotRegisteredKeyId("${missing}")`;
    if (missing) throw failure(500, `KMS API error: ${reason}`);
    await prove();
    // Ignore the all-zero key, because the real proof pads its keys with it anyway.
    const proved = pks.filter((pk) => !/^0+$/.test(String(user.kms.backend.keys[pk]?.secret)));
    return json({ sig: zkSign(tx_hash, proved) });
  },
};
