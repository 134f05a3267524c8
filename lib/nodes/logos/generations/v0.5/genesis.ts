/** The genesis of private notes. Its first message has the chain's parameters, and its second one all notes. */
import * as v from "valibot";
import { bytesToHex, hexToBytes } from "../../../../core/bytes.ts";
import { decode } from "../../../../model/chain/binary.ts";
import { Writer } from "../../../../model/chain/encoding.ts";
import { ZERO_ID } from "../../../../model/chain/types.ts";
import type { Json } from "../../../../model/json.ts";
import type { Operation } from "../../../../model/node/chain-ledger.ts";
import { tagged } from "../../../real/yaml.ts";
import { DECLARE_OPCODE, declarationOf, encodeLocators } from "../../declarations.ts";
import { type GenesisBlock, type GenesisOrder, noProof, writeOrigin, zeros } from "../../files/genesis.ts";
import { genesisOps } from "../../transactions/open-notes.ts";
import { domainHash, idOfTransaction, operationId } from "../../transactions/transaction.ts";
import { declaredIn, messageSchema } from "./decode.ts";
import { commitmentOf, encodeMessage, messageId, type Opening, publicOpening } from "./encoding.ts";
import { appended, rootOf } from "./tree.ts";

export interface Form {
  /** The prefix of the hash that gives a message's id. */
  readonly messageDomain: string;
  /** True if a header has two bytes that stand for the schedule of eras. Otherwise it begins with a version. */
  readonly hasFingerprint: boolean;
}

/** The reserve that pays the rewards of blocks. */
const RESERVE = 10n ** 15n;

const openingsIn = (operation: Uint8Array, list: Uint8Array): Opening[] =>
  decode(list, "the notes of the genesis", (input) => {
    const origin = operationId(operation);
    return Array.from({ length: input.u8() }, (_, index) =>
      publicOpening(origin, index, input.safeInteger(), input.id()),
    );
  });

export function genesisBlock({ messageDomain, hasFingerprint }: Form, order: GenesisOrder): GenesisBlock {
  const message = (inscription: Uint8Array, parent: string) => ({
    opcode: 17,
    bytes: encodeMessage({ channel: ZERO_ID, inscription, parent, signer: ZERO_ID }),
    payload: { channel_id: ZERO_ID, inscription: bytesToHex(inscription), parent, signer: ZERO_ID, mini_blocks: [] },
    proof: tagged("ChannelInscribe", { signature: zeros(64), step_proofs: [] }),
  });
  // The node insists that the genesis accounts for the whole supply.
  const held = [...order.notes.map(({ value }) => value), ...order.providers.map(() => order.minStake), order.pool];
  const supply = held.reduce<bigint>((sum, value) => sum + BigInt(value), RESERVE);
  // Both prices of gas start at 1, as in earlier generations.
  const parameters = message(
    writeOrigin(order).u64(supply).u64(order.pool).u64(RESERVE).u64(1).u64(1).finish(),
    ZERO_ID,
  );
  const list = new Writer().count(order.notes.length, "notes");
  for (const { value, pk } of order.notes) list.u64(value).id(pk);
  const listed = list.finish();
  const notes = message(listed, messageId(messageDomain, parameters.bytes));
  const root =
    order.providers.length > 0 ? rootOf(appended([], openingsIn(notes.bytes, listed).map(commitmentOf))) : ZERO_ID;
  // A declaration of the genesis creates its own note, and so locks no stake.
  const declarations = order.providers.map((node) => {
    const declared = declarationOf(node);
    // The provider's rewards go to its Blend key, as in earlier generations.
    const [owner, staker] = [node.keys.blend.public, node.keys.stake.public];
    const head = new Writer().u8(0).bytes(encodeLocators(declared)).id(declared.provider_id).id(declared.zk_id);
    return {
      opcode: DECLARE_OPCODE,
      bytes: head.id(owner).id(staker).u8(0).id(root).u64(order.minStake).finish(),
      payload: {
        ...declared,
        note_pk: owner,
        note_stake_pk: staker,
        inputs: [],
        commitment_merkle_root: root,
        amount: order.minStake,
      },
      proof: tagged("ZkAndEd25519Sigs", { zk_proof: noProof(), ed25519_sig: zeros(64) }),
    };
  });
  const ops = [parameters, notes, ...declarations];
  const tx = idOfTransaction({ fork_digest: ZERO_ID }, ops);
  const body_root = domainHash("BODY_ROOT_V1", Uint8Array.of(0), hexToBytes(tx));
  const parentAndSlot = new Uint8Array(32 + 8);
  const start = hasFingerprint ? [parentAndSlot, new Uint8Array(2)] : [Uint8Array.of(1), parentAndSlot];
  const reward = new Uint8Array(32 + 8 + 32);
  return {
    id: domainHash("BLOCK_ID_V1", ...start, hexToBytes(body_root), reward),
    tx,
    root: body_root,
    document: {
      header: {
        slot: 0,
        ...(hasFingerprint && { schedule_fingerprint: zeros(2) }),
        parent_block: ZERO_ID,
        body_root,
        proof_of_leadership: {
          proof: zeros(128),
          entropy_contribution: ZERO_ID,
          reward_commitment: ZERO_ID,
          reward_value: 0,
        },
      },
      uncle_headers: [],
      transactions: [
        {
          mantle_tx: { fork_digest: ZERO_ID, ops: ops.map(({ opcode, payload }) => ({ opcode, payload })) },
          ops_proofs: ops.map(({ proof }) => proof),
        },
      ],
    },
  };
}

const startSchema = v.looseTuple([v.object({ payload: messageSchema }), v.object({ payload: messageSchema })]);

/** Reads the genesis of a deployment file. It has no effects if the file belongs to another generation. */
export function genesisOf(deployment: Json, messageDomain: string): { openings: Opening[]; effects: Operation[] } {
  const ops = genesisOps(deployment);
  const start = v.safeParse(startSchema, ops);
  if (!start.success) return { openings: [], effects: [] };
  const [{ payload: parameters }, { payload: list }] = start.output;
  const openings = openingsIn(encodeMessage(list), list.inscription);
  const outputs = openings.map((note) => ({
    id: commitmentOf(note),
    owner: note.public_key,
    value: BigInt(note.value),
  }));
  const messages = [parameters, list].map((one): Operation => {
    const { channel, parent, signer } = one;
    return { type: "message", channel, parent, signer, id: messageId(messageDomain, encodeMessage(one)) };
  });
  return {
    openings,
    effects: [
      { type: "mint", outputs },
      ...messages,
      ...ops.slice(2).flatMap(({ payload }) => declaredIn(payload) ?? []),
    ],
  };
}
