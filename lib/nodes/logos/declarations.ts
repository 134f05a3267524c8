import { Writer } from "../../chain/encoding.ts";
import type { Hex32 } from "../../chain/types.ts";
import { hexToBytes } from "../../core/bytes.ts";
import { quic } from "../real/network.ts";
import type { KeyedNode } from "./config.ts";
import { domainHash } from "./transaction.ts";

/** The service type of Blend, as text and as a byte. */
const BLEND = "BN";
const BLEND_BYTE = 0;
/** The codes of `ip4`, `udp` and `quic-v1` in a binary multiaddress. */
const IP4 = Uint8Array.of(0x04);
const UDP = Uint8Array.of(0x91, 0x02);
const QUIC = Uint8Array.of(0xcd, 0x03);

export const DECLARE_OPCODE = 32;

/** Returns the fields that declare a node as a Blend provider, except for the note that it locks. */
export function declarationOf({ bound, keys }: KeyedNode): object {
  return {
    service_type: BLEND,
    locators: [quic(bound.host, bound.testingPort)],
    provider_id: keys.blendSigning.public,
    zk_id: keys.blend.public,
  };
}

/** Encodes the operation that declares a node, with its opcode. */
export function encodeDeclaration(node: KeyedNode, note: Hex32): Uint8Array {
  const { blend, blendSigning } = node.keys;
  const out = new Writer().u8(DECLARE_OPCODE).u8(BLEND_BYTE).bytes(encodeLocators(node));
  return out.id(blendSigning.public).id(blend.public).id(note).finish();
}

/** Returns the id of a node's declaration. The node needs it to prove its activity. */
export function declarationId(node: KeyedNode): Hex32 {
  const { blend, blendSigning } = node.keys;
  return domainHash(BLEND, hexToBytes(blendSigning.public), hexToBytes(blend.public), encodeLocators(node));
}

function encodeLocators({ bound: { host, testingPort: port } }: KeyedNode): Uint8Array {
  const address = Uint8Array.of(...IP4, ...host.split(".").map(Number), ...UDP, port >> 8, port & 255, ...QUIC);
  return new Writer().u8(1).u16(address.length).bytes(address).finish();
}
