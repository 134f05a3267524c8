import { hexToBytes } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import { genesisId } from "../../model/chain/genesis.ts";
import { signerOf } from "../../model/chain/keys.ts";
import { type HeaderId, type TxHash, ZERO_ID } from "../../model/chain/types.ts";
import type { KeyPair } from "../real/keys.ts";
import type { JsonNote } from "../real/transaction.ts";
import { tagged } from "../real/yaml.ts";
import type { NodeKeys } from "./keys.ts";
import type { ZkSignature } from "./proof.ts";
import { type DeclareOp, type JsonMantleTx, noteIds, signedBytes, transactionHash } from "./transaction.ts";

export interface GenesisNode {
  readonly keys: NodeKeys;
  readonly stake: number;
  /** The address of each of the node's services. */
  readonly addresses: Readonly<Record<Service, string>>;
}

/** `DA` is data availability, which stores blobs. `BN` is the Blend network, which mixes messages. */
export type Service = DeclareOp["payload"]["service_type"];

/** The keys that have to sign a declaration. */
export interface Declarant {
  /** Signs with Ed25519. */
  readonly identity: KeyPair;
  /** These two keys sign with a zero-knowledge proof: the owner of the locked note, and the provider. */
  readonly owners: readonly [note: KeyPair, provider: KeyPair];
}

export interface Genesis {
  readonly id: HeaderId;
  readonly tx: JsonMantleTx;
  readonly hash: TxHash;
  /** One for each declaration, in order. */
  readonly declarants: readonly Declarant[];
}

/** Each node has one genesis note for its stake, and one for each of the two services. */
const NOTES_PER_NODE = 3;
/** The value of the note that a service declaration locks. */
const LOCKED = 1;

/**
 * Creates the genesis transaction and computes the id of the genesis block.
 * @param services must include `BN`, or the nodes never produce a block
 */
export function genesisOf(
  nodes: readonly GenesisNode[],
  services: readonly Service[],
  wallets: readonly JsonNote[],
): Genesis {
  const own = nodes.flatMap(({ keys, stake }) => [
    { value: stake, pk: keys.leader.public },
    { value: LOCKED, pk: keys.daNote.public },
    { value: LOCKED, pk: keys.blendNote.public },
  ]);
  const ledger = { inputs: [], outputs: [...own, ...wallets] };
  const notes = noteIds(ledger);
  const declarations = services.flatMap((service) =>
    nodes.map(({ keys, addresses }, index) => {
      const note = NOTES_PER_NODE * index + (service === "DA" ? 1 : 2);
      const op: DeclareOp = {
        opcode: 32,
        payload: {
          service_type: service,
          locators: [addresses[service]],
          provider_id: keys.identity.public,
          zk_id: keys.provider.public,
          locked_note_id: must(notes[note], `note ${note} of the genesis`),
        },
      };
      const owner = service === "DA" ? keys.daNote : keys.blendNote;
      return { op, declarant: { identity: keys.identity, owners: [owner, keys.provider] as const } };
    }),
  );
  const inscription = [...new TextEncoder().encode("genesis")];
  const tx: JsonMantleTx = {
    ops: [
      { opcode: 0, payload: { channel_id: ZERO_ID, inscription, parent: ZERO_ID, signer: ZERO_ID } },
      ...declarations.map(({ op }) => op),
    ],
    ledger_tx: ledger,
    execution_gas_price: 0,
    storage_gas_price: 0,
  };
  const hash = transactionHash(tx);
  return { id: genesisId(hash), tx, hash, declarants: declarations.map(({ declarant }) => declarant) };
}

/**
 * Returns the genesis transaction in the format of the configuration file.
 * @param proofs one for each declaration, in order
 */
export function genesisDocument({ tx, hash, declarants }: Genesis, proofs: readonly ZkSignature[]): object {
  const message = signedBytes(hash);
  const signatures = declarants.map(({ identity }, index) => {
    const ed25519_sig = [...signerOf(hexToBytes(identity.secret)).sign(message)];
    return tagged("ZkAndEd25519Sigs", { zk_sig: must(proofs[index], `proof ${index}`), ed25519_sig });
  });
  return { mantle_tx: tx, ops_proofs: ["NoProof", ...signatures], ledger_tx_proof: NO_PROOF };
}

const zeros = (length: number) => Array.from({ length }, () => 0);
export const NO_PROOF: ZkSignature = { pi_a: zeros(32), pi_b: zeros(64), pi_c: zeros(32) };
