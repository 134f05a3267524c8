import { transactionHash } from "../../../stand-in/chain/hashes.ts";
import type { Operation } from "../../../stand-in/chain/types.ts";
import { type FileValue, signingKey, zkKey } from "../support/files.ts";
import { channel, message, notesOf } from "./operations.ts";
import { KEYS, type Subject } from "./subject.ts";

const UNKNOWN = "0b".repeat(32);
const FOREIGN = zkKey("foreign").public;
const PAY = "/wallet/transactions/transfer-funds";

const PLAIN = `/version /chain/fork /pow/status /pow/rewards/claimable /time/info /network/info /cryptarchia/info
  /mantle/metrics /mantle/gas-prices /mantle/sdp/declarations /mantle/sdp/snapshot /mempool/view /mempool/add/tx
  /blend/info /blend/transactions/pending /leader/claim/vouchers /cryptarchia/blocks`.split(/\s+/);
const BY_ID = `/cryptarchia/blocks/ID /cryptarchia/blocks/ID/events /cryptarchia/transaction/ID /channel/ID
  /cryptarchia/headers?from=ID /mantle/gas-prices?tip=ID /wallet/ID/balance`.split(/\s+/);
const POSTED = `/mempool/add/tx /blend/transactions/disperse /mantle/status /network/dial_peer ${PAY} /wallet/fund
  /wallet/sign/zk /wallet/sign/ed25519 /channel/deposit /blend/join /sdp/declaration /sdp/set-declaration-id
  /sdp/activity /sdp/withdrawal /leader/claim /pow/claim`.split(/\s+/);

const payer = (key: string) => ({ tip: null, change_public_key: key, funding_public_keys: [key] });
const payment = (amount: number) => ({ ...payer(KEYS.payer.public), recipient_public_key: FOREIGN, amount });

/**
 * Requests the routes that read the chain.
 * @param block a block with a single transaction
 */
export async function readChain(node: Subject, { header, transactions }: FileValue): Promise<void> {
  // The requests for these streams wait for two more blocks, after which the given block is final.
  await node.ask("stream of final blocks", "/cryptarchia/lib-stream");
  await node.ask(null, "/cryptarchia/lib-stream");
  await node.ask("stream of blocks", "/cryptarchia/events/blocks/stream");
  for (const path of PLAIN) await node.ask(path, path);
  for (const path of BY_ID) await node.ask(`unknown ${path}`, path.replace("ID", UNKNOWN));
  await node.ask("malformed id", "/cryptarchia/blocks/abcd");
  const slots = `slot_from=${header.slot}&slot_to=${header.slot}`;
  const { hash } = transactions[0].mantle_tx;
  await node.ask("block", `/cryptarchia/blocks/${header.id}`);
  await node.ask("events", `/cryptarchia/blocks/${header.id}/events`);
  await node.ask("headers", `/cryptarchia/headers?from=${header.id}&to=${header.parent_block}`);
  await node.ask("final blocks", `/cryptarchia/blocks?${slots}`);
  await node.ask("range", `/cryptarchia/blocks_range?${slots}&order=ascending`);
  await node.ask("reversed range", "/cryptarchia/blocks_range?slot_from=2&slot_to=1");
  await node.ask("transaction", `/cryptarchia/transaction/${hash}`);
  await node.ask("status", "/mantle/status", [hash, UNKNOWN]);
  for (const name of ["news", "bank"]) await node.ask(`channel ${name}`, `/channel/${channel(name)}`);
  await node.ask("balance after deposits", `/wallet/${KEYS.owner.public}/balance`);
  await node.ask("balance without notes", `/wallet/${KEYS.poor.public}/balance`);
  await node.ask("balance at an unknown block", `/wallet/${KEYS.owner.public}/balance?tip=${UNKNOWN}`);
}

export async function sendMalformed(node: Subject): Promise<void> {
  for (const path of POSTED) await node.ask(`empty ${path}`, path, {});
  await node.ask("empty filter", "/admin/tracing/filter", {}, "PUT");
  const submit = (name: string, op: object) =>
    node.ask(name, "/mempool/add/tx", { mantle_tx: { ops: [op] }, ops_proofs: [] });
  const { op, prove } = message("malformed");
  await submit("no proofs", op);
  await submit("extra field", { ...op, payload: { ...op.payload, extra: 1 } });
  await submit("missing field", { ...op, payload: {} });
  await submit("unknown opcode", { ...op, opcode: 99 });
  await submit("too many inputs", { opcode: 0, payload: { inputs: Array(256).fill(UNKNOWN), outputs: [] } });
  const half = { ...op, payload: { ...op.payload, inscription: "00".repeat(2 ** 20) } } as Operation;
  const ops = [half, half];
  const proof = prove(transactionHash(ops), node);
  await node.ask("larger than a block", "/mempool/add/tx", { mantle_tx: { ops }, ops_proofs: [proof, proof] });
}

export async function useWallet(node: Subject): Promise<void> {
  const sign = (name: string, kind: string, keys: object) =>
    node.ask(name, `/wallet/sign/${kind}`, { tx_hash: UNKNOWN, ...keys });
  await sign("ZK signature", "zk", { pks: [KEYS.payer.public] });
  await sign("ZK signature of a foreign key", "zk", { pks: [FOREIGN] });
  await sign("signature", "ed25519", { pk: KEYS.signing.public });
  await sign("signature of a foreign key", "ed25519", { pk: signingKey("foreign").public });
  await node.ask("payment of too much", PAY, payment(1e9));
  await node.ask("payment at an unknown block", PAY, { ...payment(1), tip: UNKNOWN });
  await node.ask("payment", PAY, payment(1_000));

  const unfunded = { ledger_inputs: [], pending_transfer: { inputs: [], outputs: [] }, channel_multi_sig_proofs: {} };
  const funder = { ...payer(KEYS.funder.public), max_tx_fee: 10_000 };
  const order = { ...funder, tx_builder: { mantle_tx: { ops: [message("funded").op] }, ...unfunded } };
  await node.ask("funding", "/wallet/fund", { ...order, priority_fee: 500, priority_fee_percent: 12 });
  await node.ask("funding above the largest fee", "/wallet/fund", { ...order, max_tx_fee: 1 });
  const deposit = { channel_id: UNKNOWN, inputs: [UNKNOWN], metadata: [] };
  await node.ask("deposit of an unknown note", "/channel/deposit", { ...funder, deposit });

  const provider = { locator: "/ip4/127.0.0.1/udp/3402/quic-v1", locked_note_id: notesOf(KEYS.blend.public)[0] };
  const declaration = await node.ask("joining Blend", "/blend/join", provider);
  await node.settle();
  await node.ask("balance after the payment", `/wallet/${KEYS.payer.public}/balance`);
  await node.ask("adopting an unknown declaration", "/sdp/set-declaration-id", UNKNOWN);
  await node.ask("adopting no declaration", "/sdp/set-declaration-id", null);
  await node.ask("adopting a declaration", "/sdp/set-declaration-id", declaration);
  await node.ask("withdrawing an unknown declaration", "/sdp/withdrawal", UNKNOWN);
  await node.ask("withdrawing a declaration", "/sdp/withdrawal", declaration);
}

/** Each of these requests crashes some builds, so it must be a node's last one. */
export const payNothing = (node: Subject) => node.ask("payment of 0", PAY, payment(0));
export const mixUpProofs = (node: Subject) =>
  node.ask("transfer with the proof of a message", "/mempool/add/tx", {
    mantle_tx: { ops: [{ opcode: 0, payload: { inputs: [UNKNOWN], outputs: [] } }] },
    ops_proofs: [{ Ed25519Sig: UNKNOWN + UNKNOWN }],
  });
