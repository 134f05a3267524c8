import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { type HeaderId, type Hex32, type TxHash, ZERO_ID } from "../../../model/chain/types.ts";
import type { Json } from "../../../model/json.ts";
import { encodeInscription, encodeLedgerTx, type JsonNote } from "../../real/transaction.ts";
import { tagged } from "../../real/yaml.ts";
import { DECLARE_OPCODE, type Declared, declarationOf, encodeDeclaration } from "../declarations.ts";
import type { KeyedNode } from "../keys.ts";
import { domainHash, idOfTransaction, noteId } from "../transactions/transaction.ts";

/** The format of a genesis block with open notes. */
export interface GenesisForm {
  /** True if the length of the chain's name and its start time have eight bytes each, instead of one and four. */
  readonly isWide: boolean;
  /** The header field with the transaction hash: `block_root` is the hash itself, `body_root` hashes a list. */
  readonly root: "block_root" | "body_root";
  /** True if the header has a version field, which is part of its id. */
  readonly isVersioned: boolean;
  /** The field in which a declaration names the note that it locks. */
  readonly noteField: "locked_note_id" | "service_note_id";
  /** Set if the transaction has a fork digest, which is all zeros, and inscribes the pool of mining rewards. */
  readonly hasFork?: true;
}

/** The content of a genesis block. */
export interface GenesisOrder {
  /** The chain's name, which stops nodes of other networks from joining. */
  readonly chain: string;
  /** The time of slot 0, in seconds since 1970. */
  readonly startS: number;
  /** At most 255, beginning with the nodes' stakes. */
  readonly notes: readonly JsonNote[];
  /** The nodes to declare for Blend, from the first node on. */
  readonly providers: readonly KeyedNode[];
  /** The least value with which a provider can be declared. */
  readonly minStake: number;
  /** The units for the rewards of miners. */
  readonly pool: number;
}

export interface GenesisBlock {
  readonly id: HeaderId;
  readonly tx: TxHash;
  /** The transaction root in the header. */
  readonly root: Hex32;
  /** The block in the format of the deployment file. */
  readonly document: Json;
}

export const zeros = (bytes: number) => "00".repeat(bytes);
export const noProof = () => ({ pi_a: zeros(32), pi_b: zeros(64), pi_c: zeros(32) });

/** Creates the genesis block. Each provider locks its stake. Nodes don't verify the block's proofs. */
export function genesisBlock(form: GenesisForm, order: GenesisOrder): GenesisBlock {
  const { notes, providers } = order;
  const transfer = { inputs: [], outputs: notes };
  const inscription = bytesToHex(parametersOf(form, order));
  const declared = providers.map((node, index) => ({ node, note: noteId({ inputs: [], outputs: notes }, index) }));
  const ops = [
    { opcode: 0, payload: transfer as Json },
    { opcode: 17, payload: messageOf(inscription) },
    ...declared.map(({ node, note }) => ({
      opcode: DECLARE_OPCODE,
      payload: { ...declarationOf(node), [form.noteField]: note },
    })),
  ];
  const fork = form.hasFork && ZERO_ID;
  const roots = genesisRoots(
    notes,
    inscription,
    declared.map(({ node, note }) => ({ ...declarationOf(node), note })),
    fork,
  );
  const isList = form.root === "body_root";
  const root = roots[form.root];
  return {
    id: genesisId(form, root),
    tx: roots.block_root,
    root,
    document: {
      header: {
        ...(form.isVersioned && { version: "Bedrock" }),
        parent_block: ZERO_ID,
        slot: 0,
        [form.root]: root,
        proof_of_leadership: {
          proof: zeros(128),
          entropy_contribution: ZERO_ID,
          leader_key: ZERO_ID,
          voucher_cm: ZERO_ID,
        },
      },
      signature: zeros(64),
      ...(isList && { uncle_headers: [] }),
      transactions: [
        {
          mantle_tx: { ...(fork && { fork_digest: fork }), ops },
          ops_proofs: [
            tagged("ZkSig", noProof()),
            tagged("Ed25519Sig", zeros(64)),
            ...declared.map(() => tagged("ZkAndEd25519Sigs", { zk_sig: noProof(), ed25519_sig: zeros(64) })),
          ],
        },
      ],
    },
  };
}

function messageOf<Content>(inscription: Content) {
  return { channel_id: ZERO_ID, inscription, parent: ZERO_ID, signer: ZERO_ID };
}

/** Hashes the transaction of a genesis, for both forms of the header. @param inscription in hex */
export function genesisRoots(
  notes: readonly JsonNote[],
  inscription: string,
  declared: readonly Declared[],
  fork?: Hex32,
): Record<GenesisForm["root"], Hex32> {
  const tx = idOfTransaction({ fork_digest: fork }, [
    { opcode: 0, bytes: encodeLedgerTx({ inputs: [], outputs: notes }) },
    { opcode: 17, bytes: encodeInscription(messageOf(hexToBytes(inscription))) },
    ...declared.map((one) => ({ opcode: DECLARE_OPCODE, bytes: encodeDeclaration(one) })),
  ]);
  return { block_root: tx, body_root: domainHash("BODY_ROOT_V1", Uint8Array.of(0), hexToBytes(tx)) };
}

/** Returns the id of a header that has this transaction root and zeros in all other fields. */
export function genesisId({ isVersioned }: Pick<GenesisForm, "isVersioned">, root: Hex32): HeaderId {
  const version = Uint8Array.from(isVersioned ? [1] : []);
  const parentAndSlot = new Uint8Array(32 + 8);
  const leadership = new Uint8Array(32 + 32 + 128 + 32);
  return domainHash("BLOCK_ID_V1", version, parentAndSlot, hexToBytes(root), leadership);
}

/** Writes the chain's name, its start time and its first nonce, with which the parameters of every genesis begin. */
export function writeOrigin({ chain, startS }: GenesisOrder, isWide = false): Writer {
  const name = new TextEncoder().encode(chain);
  const out = isWide
    ? new Writer().u64(name.length).bytes(name).u64(startS)
    : new Writer().u8(name.length).bytes(name).u32(startS);
  return out.id(ZERO_ID);
}

function parametersOf({ isWide, hasFork }: GenesisForm, order: GenesisOrder): Uint8Array {
  const out = writeOrigin(order, isWide);
  // Write the pool of mining rewards, and then an empty list of the keys whose notes don't count as stake.
  return (hasFork ? out.u64(order.pool).u32(0) : out).finish();
}
