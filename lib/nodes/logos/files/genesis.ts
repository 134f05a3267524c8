import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { type HeaderId, type Hex32, type TxHash, ZERO_ID } from "../../../model/chain/types.ts";
import { encodeInscription, encodeLedgerTx, type JsonNote } from "../../real/transaction.ts";
import { tagged } from "../../real/yaml.ts";
import { DECLARE_OPCODE, type Declared, declarationOf, encodeDeclaration } from "../declarations.ts";
import type { GenesisForm } from "../dialect.ts";
import { POOL } from "../mining.ts";
import { noteId } from "../transactions/note-id.ts";
import { domainHash } from "../transactions/transaction.ts";
import type { KeyedNode } from "./config.ts";

export interface GenesisBlock {
  readonly id: HeaderId;
  readonly tx: TxHash;
  /** The transaction root in the header. */
  readonly root: Hex32;
  /** The block in the format of the deployment file. */
  readonly document: object;
}

const zeros = (bytes: number) => "00".repeat(bytes);
const noProof = () => ({ pi_a: zeros(32), pi_b: zeros(64), pi_c: zeros(32) });

/**
 * Creates the genesis block. Nodes don't verify its proofs.
 * @param chain the chain's name, which stops nodes of other networks from joining
 * @param startS the time of slot 0, in seconds since 1970
 * @param notes at most 255, including the nodes' stakes
 * @param providers the nodes to declare for Blend. Each locks the note at its own position, which is its stake.
 * @param pool the units for the rewards of miners, if the form has them
 */
export function genesisBlock(
  form: GenesisForm,
  chain: string,
  startS: number,
  notes: readonly JsonNote[],
  providers: readonly KeyedNode[] = [],
  pool = POOL,
): GenesisBlock {
  const transfer = { inputs: [], outputs: notes };
  const inscription = bytesToHex(parametersOf(form, chain, startS, pool));
  const declared = providers.map((node, index) => ({ node, note: noteId({ inputs: [], outputs: notes }, index) }));
  const ops = [
    { opcode: 0, payload: transfer },
    { opcode: 17, payload: messageOf(inscription) },
    ...declared.map(({ node, note }) => ({
      opcode: DECLARE_OPCODE,
      payload: { ...declarationOf(node), [form.noteField]: note },
    })),
  ];
  const fork = form.hasForkDigest && ZERO_ID;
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
  const encoded = new Writer()
    .u8(2 + declared.length)
    .u8(0)
    .bytes(encodeLedgerTx({ inputs: [], outputs: notes }))
    .u8(17)
    .bytes(encodeInscription(messageOf(hexToBytes(inscription))));
  for (const one of declared) encoded.bytes(encodeDeclaration(one));
  const tx = domainHash("MANTLE_TXHASH_V1", hexToBytes(fork ?? ""), encoded.finish());
  return { block_root: tx, body_root: domainHash("BODY_ROOT_V1", Uint8Array.of(0), hexToBytes(tx)) };
}

/** Returns the id of a header that has this transaction root and zeros in all other fields. */
export function genesisId({ isVersioned }: Pick<GenesisForm, "isVersioned">, root: Hex32): HeaderId {
  const version = Uint8Array.from(isVersioned ? [1] : []);
  const parentAndSlot = new Uint8Array(32 + 8);
  const leadership = new Uint8Array(32 + 32 + 128 + 32);
  return domainHash("BLOCK_ID_V1", version, parentAndSlot, hexToBytes(root), leadership);
}

function parametersOf(form: GenesisForm, chain: string, startS: number, pool: number): Uint8Array {
  const { lengthBytes, timeBytes, inscribesPool } = form;
  const name = new TextEncoder().encode(chain);
  const out = new Writer();
  if (lengthBytes === 1) out.u8(name.length);
  else out.u64(BigInt(name.length));
  out.bytes(name);
  if (timeBytes === 4) out.u32(startS);
  else out.u64(BigInt(startS));
  out.bytes(new Uint8Array(32));
  // Write the pool of mining rewards, and then an empty list of the keys whose notes don't count as stake.
  if (inscribesPool) out.u64(BigInt(pool)).u32(0);
  return out.finish();
}
