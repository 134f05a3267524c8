/** Makes invalid blocks for embedded nodes. Their leaders' keys follow from the seed, so each block has only one flaw. */

import { bytesToHex, concatBytes, hexToBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { attempt } from "../../../host/files/attempt.ts";
import { decodeBlock, encodeBlock } from "../../../model/chain/binary.ts";
import { electorateOf, leaderOf, leads, sealBlock } from "../../../model/chain/leadership.ts";
import { headerId } from "../../../model/chain/suite.ts";
import { type Block, type Genesis, type Header, type SignedTx, ZERO_ID } from "../../../model/chain/types.ts";
import { channelSigner, leaderSecret, signInscription } from "../../../model/chain/wallet.ts";
import type { Material, Offer, PeerRules, TrueBlock } from "../../../model/peer.ts";
import type { Plan } from "../../../model/plan.ts";
import { damagedForms, flipped } from "../../peer/damage.ts";
import { writeMessage } from "../io/message-codec.ts";
import type { Message } from "../machine/types.ts";

const FAR_SLOTS = 100_000;
/** An offset inside the VRF proof, which follows the leader's key. */
const IN_PROOF = 70;

function framed(message: Message): string {
  const { type, body } = writeMessage(message);
  return bytesToHex(concatBytes(Uint8Array.of(type), body));
}

const read = ({ bytes }: TrueBlock) => decodeBlock(hexToBytes(bytes));
const randomId = ({ random }: Pick<Material, "random">) => bytesToHex(random.bytes(32));
const unsigned = (block: Block): Block => ({ ...block, signature: flipped(block.signature, 32) });

function encoded(block: Block): Offer {
  return { id: block.id, gossip: framed({ type: "block", block }), download: bytesToHex(encodeBlock(block)) };
}

function messageTo(channel: string): SignedTx {
  return signInscription({ channel, parent: ZERO_ID, inscription: Uint8Array.of(1) }, channelSigner());
}

/**
 * Returns a valid block body that gives the block a new id, so that no node refuses the block because of a cached
 * result.
 */
const newBody = (material: Material) => [messageTo(randomId(material))];

export function embeddedPeer(
  { seed, topology, consensus }: Pick<Plan, "seed" | "topology" | "consensus">,
  genesis: Genesis,
): PeerRules {
  const electorate = electorateOf(genesis);
  const leaders = topology.nodes.map(({ name }) => leaderOf(leaderSecret(seed, name)));
  const makerOf = (block: TrueBlock) => {
    const { leaderKey } = read(block).header.leadership;
    return must(
      leaders.find(({ key }) => key === leaderKey),
      `the leader of block ${block.id}`,
    );
  };
  /** Returns a competing block with the same parent and slot, signed by the same leader. */
  const rival = (material: Material, change: (header: Header) => Partial<Header>): Block => {
    const { block } = material;
    const leader = makerOf(block);
    const sealed = sealBlock(leader, electorate, block.parent, block.slot, newBody(material));
    const header = { ...sealed.header, ...change(sealed.header) };
    const id = headerId(header);
    return { id, header, signature: leader.sign(hexToBytes(id)), txs: sealed.txs };
  };
  const forge = (make: (material: Material) => Block) => ({ make: (material: Material) => encoded(make(material)) });

  return {
    lacks: () => null,
    contactOf: ({ host, peerPort }) => ({ protocol: "embedded", host, port: peerPort, chain: genesis.id }),
    limits: [],
    forges: {
      "false-leader-proof": forge((material) => {
        const { block, random } = material;
        const loser = leaders.find((leader) => !leads(leader, electorate, consensus, block.slot));
        return sealBlock(loser ?? leaderOf(random.bytes(32)), electorate, block.parent, block.slot, newBody(material));
      }),
      "malformed-leader-proof": forge((material) =>
        rival(material, ({ leadership }) => ({
          leadership: { ...leadership, proof: flipped(leadership.proof, IN_PROOF) },
        })),
      ),
      "false-signature": forge((material) => {
        const { block } = material;
        return unsigned(sealBlock(makerOf(block), electorate, block.parent, block.slot, newBody(material)));
      }),
      "unknown-parent": forge((material) => rival(material, () => ({ parent: randomId(material) }))),
      "future-slot": forge((material) => {
        const { block } = material;
        const leader = makerOf(block);
        let slot = block.slot + FAR_SLOTS;
        while (slot < block.slot + 2 * FAR_SLOTS && !leads(leader, electorate, consensus, slot)) slot++;
        return sealBlock(leader, electorate, block.id, slot, newBody(material));
      }),
      "slot-of-parent": forge((material) => rival(material, () => ({ parent: material.block.id }))),
      "wrong-body-root": forge((material) => rival(material, () => ({ blockRoot: randomId(material) }))),
      "forged-transaction": forge((material) => {
        const { block } = material;
        const signed = messageTo(randomId(material));
        const opProofs = signed.opProofs.map((proof) =>
          "signature" in proof ? { ...proof, signature: flipped(proof.signature, 32) } : proof,
        );
        return sealBlock(makerOf(block), electorate, block.parent, block.slot, [{ ...signed, opProofs }]);
      }),
    },
    damages: {
      "damaged-signature": (block) => encoded(unsigned(read(block))),
      "changed-body": (block) => encoded({ ...read(block), txs: [...read(block).txs, messageTo(block.id)] }),
      ...damagedForms((block) => encoded(read(block))),
    },
    canRead: (block) => attempt(() => read(block).id, ["NR-CHAIN-DECODE"]) === block.id,
    offerOf: (block) => encoded(read(block)),
    pointer(_near, random) {
      const id = randomId({ random });
      return { id, gossip: framed({ type: "hello", genesis: genesis.id, tip: id, height: Number.MAX_SAFE_INTEGER }) };
    },
    transaction: ({ body }) => framed({ type: "tx", tx: body as SignedTx }),
  };
}
