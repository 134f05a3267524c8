import { isDeepStrictEqual } from "node:util";
import { declarationId, noteIds, payloadBytes, transactionHash } from "../../../stand-in/chain/hashes.ts";
import { type Declaration, type Operation, ZERO_PROOF } from "../../../stand-in/chain/types.ts";
import { isSince, thresholdField } from "../../../stand-in/command/version.ts";
import { hash, text, ZERO } from "../../../stand-in/crypto/bytes.ts";
import { ed25519Sign } from "../../../stand-in/crypto/keys.ts";
import { type FileValue, signingKey } from "../support/files.ts";
import { KEYS, NOTES, type Subject, VALUE } from "./subject.ts";

/** An operation, and how to prove it for a transaction. */
interface Part<Op = Operation> {
  op: Op;
  prove: (id: string, node: Subject) => unknown;
}
type Cases = Record<string, Part[]>;

const IDS = noteIds({ opcode: 0, payload: { inputs: [], outputs: NOTES } });
export const notesOf = (key: string): string[] => IDS.filter((_, index) => NOTES[index]?.pk === key);
export const channel = (name: string): string => hash(text(name));

const SPENDER = KEYS.spender.public;
const OWNER = KEYS.owner.public;
const signer = (index: number) => signingKey(`signer ${index}`);
async function zk(node: Subject, tx_hash: string, pks: string[]) {
  const signed = await node.ask(null, "/wallet/sign/zk", { tx_hash, pks });
  if (!signed) throw new Error(`the wallet didn't sign. The log ends with:\n${node.log.slice(-2_000)}`);
  return signed.sig;
}
const byWallet =
  (...keys: string[]): Part["prove"] =>
  async (id, node) => ({ ZkSig: await zk(node, id, keys) });
const byChannel =
  (indices: number[], signers = indices): Part["prove"] =>
  (id) => {
    const signatures = indices.map((channel_key_index, at) => ({
      signature: ed25519Sign(signer(signers[at] ?? 0).secret, id),
      channel_key_index,
    }));
    return { ChannelMultiSigProof: { signatures } };
  };

const transfer = (inputs: string[], value: number, key = SPENDER): Part => ({
  op: { opcode: 0, payload: { inputs, outputs: [{ value, pk: SPENDER }] } },
  prove: inputs.length ? byWallet(...inputs.map(() => key)) : () => ({ ZkSig: ZERO_PROOF }),
});
export const message = (name: string, parent = ZERO, by = 0): Part => ({
  op: { opcode: 17, payload: { channel_id: channel(name), inscription: "6869", parent, signer: signer(by).public } },
  prove: (id) => ({ Ed25519Sig: ed25519Sign(signer(by).secret, id) }),
});
function configure(name: string, by: number[], threshold = 2, field: string = thresholdField()): Part {
  const keys = [0, 1, 2].map((index) => signer(index).public);
  const rules = { posting_timeframe: 0, posting_timeout: 0, configuration_threshold: threshold, [field]: threshold };
  return { op: { opcode: 16, payload: { channel: channel(name), keys, ...rules } }, prove: byChannel(by) };
}
const deposit = (name: string, inputs: string[]): Part => ({
  op: { opcode: 18, payload: { channel_id: channel(name), inputs, metadata: [7] } },
  prove: byWallet(...inputs.map(() => OWNER)),
});
const bank = { channel_id: channel("bank") };
const withdraw = (note: string, by: number[]): Part => ({
  op: { opcode: 19, payload: { ...bank, inputs: [note] } },
  prove: byChannel(by),
});
const withdrawSum = (value: number, withdraw_nonce: number): Part => ({
  op: { opcode: 19, payload: { ...bank, outputs: [{ value, pk: OWNER }], withdraw_nonce } },
  prove: byChannel([0, 1]),
});
const move = (note: string, value: number): Part => ({
  op: { opcode: 20, payload: { ...bank, inputs: [note], outputs: [{ value, pk: OWNER }] } },
  prove: byChannel([0, 1]),
});
function declare(locked_note_id: string, zk_id: string, provider: number, by = provider): Part<Declaration> {
  const locators = ["/ip4/127.0.0.1/udp/3401/quic-v1"];
  return {
    op: {
      opcode: 32,
      payload: { service_type: "BN", locators, provider_id: signer(provider).public, zk_id, locked_note_id },
    },
    prove: async (id, node) => ({
      ZkAndEd25519Sigs: { zk_sig: await zk(node, id, [OWNER, zk_id]), ed25519_sig: ed25519Sign(signer(by).secret, id) },
    }),
  };
}
const retire = ({ op }: Part<Declaration>, nonce: number, locked_note_id: string): Part => ({
  op: { opcode: 33, payload: { declaration_id: declarationId(op), nonce, locked_note_id } },
  prove: byWallet(OWNER, op.payload.zk_id),
});

/** Returns the transactions in rounds. Within a round, no result depends on the order that the leader chooses. */
function rounds(): Cases[] {
  const free = notesOf(SPENDER);
  const note = () => free.pop() as string;
  const fee = (amount = 10_000) => transfer([note()], VALUE - amount);
  const [locked = "", second = "", third = "", ...savings] = notesOf(OWNER);
  const deposited = deposit("bank", savings.slice(0, 4));
  const [leaving = "", moving = "", staying = ""] = noteIds(
    deposited.op,
    savings.map(() => ({ value: VALUE, pk: OWNER })),
  );
  const declared = declare(locked, OWNER, 0);
  const twice = note();
  const first: Cases = {
    "transfer with the least fee": [fee(794)],
    "transfer with one unit less": [fee(793)],
    "transfer without a fee": [fee(0)],
    "transfer that makes money": [fee(-1)],
    "transfer without inputs": [transfer([], 1), fee()],
    "transfer with an output of 0": [fee(VALUE)],
    "transfer of one note twice": [transfer([twice, twice], 1)],
    "transfer of an unknown note": [transfer([ZERO], 1)],
    "transfer signed by another key": [transfer([note()], 1, OWNER)],
    "transfer signed for another transaction": [{ ...fee(), prove: (_, node) => byWallet(SPENDER)(ZERO, node) }],
    "no operations": [],
    message: [message("news"), fee()],
    "message without a fee": [message("free")],
    "message with a wrong parent": [message("orphan", channel("nothing")), fee()],
    "message with a wrong signature": [{ ...message("forged"), prove: message("", ZERO, 1).prove }, fee()],
    "message with the proof of a transfer": [{ ...message("mixed"), prove: byWallet(SPENDER) }, fee()],
    "configuration of new channels": [...["bank", "club", "board"].map((name) => configure(name, [])), fee()],
    "configuration with a threshold of 0": [configure("open", [], 0), fee()],
    "configuration in the form of other releases": [
      configure("other", [], 2, isSince("0.2.1") ? "withdraw_threshold" : "transfer_threshold"),
      fee(),
    ],
    "deposit into an unknown channel": [deposit("nothing", savings.slice(4)), fee()],
    declaration: [declared, fee()],
    "declaration with a wrong signature": [declare(second, SPENDER, 1, 2), fee()],
  };
  const last: Cases = {
    "message after a configuration": [message("bank", hash(payloadBytes(configure("bank", []).op))), fee()],
    "message by a stranger": [message("news", hash(payloadBytes(message("news").op)), 1), fee()],
    "configuration with the least fee": [configure("club", [0, 2]), fee(1_183)],
    "configuration with one unit less": [configure("club", [0, 2]), fee(1_182)],
    "configuration with too few signatures": [configure("board", [0]), fee()],
    "configuration with too many signatures": [configure("board", [0, 1, 2]), fee()],
    "configuration with one signature twice": [configure("board", [0, 0]), fee()],
    "configuration with an unknown index": [configure("board", [0, 7]), fee()],
    "configuration signed by a stranger": [{ ...configure("board", []), prove: byChannel([0, 1], [0, 7]) }, fee()],
    "withdrawal of a note": [withdraw(leaving, [0, 1]), fee()],
    "withdrawal with too few signatures": [withdraw(staying, [0]), fee()],
    "withdrawal of a sum": [withdrawSum(500, 0), fee()],
    "withdrawal with a wrong nonce": [withdrawSum(500, 7), fee()],
    "withdrawal of too much": [withdrawSum(9 * VALUE, 0), fee()],
    "transfer inside a channel": [move(moving, VALUE), fee()],
    "transfer inside a channel that loses money": [move(staying, 1), fee()],
    "transfer of a channel's note": [transfer([staying], 1, OWNER)],
    "transfer of a locked note": [transfer([locked], 1, OWNER)],
    "declaration with a used key": [declare(third, OWNER, 2), fee()],
    "end of a declaration with an old nonce": [retire(declared, 0, locked), fee()],
    "end of a declaration with another note": [retire(declared, 1, second), fee()],
    "end of a declaration": [retire(declared, 1, locked), fee()],
  };
  return [first, { deposit: [deposited, fee()] }, last];
}

/** Submits every kind of operation. Returns the ids under which blocks show them, and the block of the deposit. */
export async function tryOperations(node: Subject) {
  const sent = new Map<string, Operation[]>();
  let blocks: FileValue[] = [];
  for (const round of rounds()) {
    for (const [name, parts] of Object.entries(round)) {
      const ops = parts.map(({ op }) => op);
      const ops_proofs: unknown[] = [];
      for (const { prove } of parts) ops_proofs.push(await prove(transactionHash(ops), node));
      await node.ask(name, "/mempool/add/tx", { mantle_tx: { ops }, ops_proofs });
      sent.set(name, ops);
    }
    blocks = await node.settle();
  }
  const shown = blocks.flatMap((block) =>
    block.transactions.map(({ mantle_tx }: FileValue) => ({ block, ...mantle_tx })),
  );
  const find = (name: string) => shown.find(({ ops }) => isDeepStrictEqual(ops, sent.get(name)));
  const included: Record<string, string | null> = Object.fromEntries(
    [...sent.keys()].map((name) => [name, find(name)?.hash ?? null]),
  );
  if (!included["deposit"]) throw new Error(`no block has the deposit: ${JSON.stringify(included)}`);
  return { included, block: find("deposit").block };
}
