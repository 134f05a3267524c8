import { declarationId } from "../chain/hashes.ts";
import type { Ledger } from "../chain/ledger.ts";
import { zkSign } from "../chain/proofs.ts";
import { DELAY_EPOCHS, isStanding } from "../chain/provider.ts";
import type { Declaration, Operation } from "../chain/types.ts";
import { hasForks, isSince, noteField } from "../command/version.ts";
import { hex, multiaddr } from "../config/common.ts";
import { any, optional, or, struct } from "../config/decode.ts";
import { fromHex } from "../crypto/bytes.ts";
import { ed25519Sign } from "../crypto/keys.ts";
import type { Node } from "../node/node.ts";
import { failure, json, text } from "./answer.ts";
import { type Request, readBody } from "./input.ts";
import type { Routes } from "./routes.ts";

function showDeclarations({ providers }: Ledger, epoch: number) {
  // 0.2.0 retains a withdrawn declaration for a while, and clients must allow for that in later releases too.
  const kept = isSince("0.2.1") && !isSince("0.3.0") ? 0 : 1;
  const standing = [...providers].filter(([, one]) => isStanding(one, epoch - kept));
  const shown = standing.map(([id, { declared, created, withdraw_at, nonce }]) => {
    const { service_type, provider_id, locators, zk_id } = declared;
    const note = { [noteField()]: declared[noteField()] };
    const times = { created, active: created + DELAY_EPOCHS, withdraw_at, nonce };
    const origin = isSince("0.4.0") && { legacy: !hasForks() };
    return [id, { service_type, provider_id, ...note, locators, zk_id, ...times, ...origin }] as const;
  });
  return json(isSince("0.2.1") ? Object.fromEntries(shown) : shown.map(([, withoutId]) => withoutId));
}

/** Lets the node's wallet pay for an operation, and submits it. Returns the transaction's id. */
function send(node: Node, op: Operation, declared: Declaration["payload"]): string {
  const payer = node.user.sdp.wallet.funding_pk;
  const payment = { ops: [op], outputs: [], change: payer, from: [payer] };
  const fees = { maxFee: 2 ** 64, priorityPercent: 12, priorityUnits: 0 };
  const { ops, hash, proof } = node.wallet.pay({ ...payment, ...fees }, node.chain.tip);
  const owner = node.chain.tip.ledger.notes.get(declared[noteField()] ?? "")?.pk ?? "";
  const zk_sig = zkSign(hash, [owner, declared.zk_id]);
  const secret = op.opcode === 32 && node.user.kms.backend.keys[declared.provider_id]?.secret;
  const own = secret ? { ZkAndEd25519Sigs: { zk_sig, ed25519_sig: ed25519Sign(secret, hash) } } : { ZkSig: zk_sig };
  node.submit({ hash, ops, proofs: [own, proof] });
  return hash;
}

function join(node: Node, request: Request) {
  const { user, chain, wallet } = node;
  const zk_id = user.blend.core.zk.secret_key_kms_id;
  const named = isSince("0.3.3") ? or(optional(hex()), null) : hex();
  const body = readBody(request, struct({ locator: multiaddr, [noteField()]: named }));
  const note = body[noteField()] ?? wallet.notes(zk_id, chain.tip)[0]?.[0];
  if (note === undefined) throw failure(404, "The Blend key has no note");
  if (!wallet.keys.has(chain.tip.ledger.notes.get(note)?.pk ?? ""))
    throw failure(500, "Failed to receive a message from the SDP service: channel closed");
  const keys = { provider_id: user.blend.non_ephemeral_signing_key_id, zk_id };
  const payload = { service_type: "BN", locators: [String(body["locator"])], ...keys, [noteField()]: note };
  const op = { opcode: 32, payload } as Declaration;
  const declaration_id = declarationId(op);
  const tx_id = chain.tip.ledger.providers.has(declaration_id) ? null : send(node, op, op.payload);
  return json(isSince("0.3.1") ? { declaration_id, tx_id } : declaration_id);
}

function withdraw(node: Node, request: Request) {
  const declaration_id = readBody(request, hex());
  const own = node.chain.tip.ledger.providers.get(declaration_id);
  const note = own && !hasForks() && { [noteField()]: own.declared[noteField()] };
  const payload = own && { declaration_id, nonce: own.nonce + 1, ...note };
  const tx_id = payload ? send(node, { opcode: 33, payload }, own.declared) : null;
  return json(isSince("0.3.1") ? { declaration_id, tx_id } : null);
}

function adopt({ chain }: Node, request: Request) {
  const id = readBody(request, optional(hex()));
  if (id === null || chain.tip.ledger.providers.has(id)) return json(null);
  throw failure(500, `Declaration DeclarationId([${[...fromHex(id)].join(", ")}]) not found in ledger`);
}

/** These routes add and remove providers in the ledger, but the stand-in sends nothing through Blend. */
export const providerRoutes: Routes = {
  "POST /blend/join": join,
  "POST /sdp/set-declaration-id": adopt,
  // The stand-in doesn't support activity proofs, so it refuses all of them.
  "POST /sdp/activity": (_, request) => {
    readBody(request, any);
    return text(400, "Failed to parse the request body as JSON: expected value at line 1 column 2");
  },
  "POST /sdp/withdrawal": withdraw,
  "GET /mantle/sdp/declarations": ({ chain: { tip } }) => showDeclarations(tip.ledger, tip.epoch),
  "GET /mantle/sdp/snapshot": ({ chain: { tip } }) => showDeclarations(tip.aged, tip.epoch),
};
