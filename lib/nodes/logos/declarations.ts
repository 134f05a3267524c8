import { hexToBytes } from "../../core/bytes.ts";
import { Writer } from "../../model/chain/encoding.ts";
import type { Hex32 } from "../../model/chain/types.ts";
import { elementFromHex, elementHex } from "../real/keys.ts";
import { FIELD } from "../real/poseidon2.ts";
import type { KeyedNode } from "./keys.ts";
import { blendAddressOf } from "./peering.ts";
import { domainHash } from "./transactions/transaction.ts";

/** The service type of Blend, as text and as a byte. */
const BLEND = "BN";
const BLEND_BYTE = 0;
/** The codes of `ip4`, `udp` and `quic-v1` in a binary multiaddress. */
const IP4 = Uint8Array.of(0x04);
const UDP = Uint8Array.of(0x91, 0x02);
const QUIC = Uint8Array.of(0xcd, 0x03);

export const DECLARE_OPCODE = 32;

/** The fields that identify a provider. */
type Provider = { readonly locators: readonly [string]; readonly provider_id: Hex32; readonly zk_id: Hex32 };
/** A provider, and the note that it locks. */
export type Declared = Provider & { readonly note: Hex32 };

/** Returns the fields that declare a node as a Blend provider, except for the note that it locks. */
export function declarationOf({ bound, keys }: KeyedNode): Provider & { readonly service_type: string } {
  return {
    service_type: BLEND,
    locators: [blendAddressOf(bound)],
    provider_id: keys.blendSigning.public,
    zk_id: keys.zkId,
  };
}

/** Encodes the operation that declares a node, without its opcode. */
export function encodeDeclaration(declared: Declared): Uint8Array {
  const out = new Writer().u8(BLEND_BYTE).bytes(encodeLocators(declared));
  return out.id(declared.provider_id).id(declared.zk_id).id(declared.note).finish();
}

/** Returns a declaration's id in the ledger model. Builds of August 2026 use the same id. */
export function idOfDeclaration(provider: Provider): Hex32 {
  return domainHash(BLEND, hexToBytes(provider.provider_id), hexToBytes(provider.zk_id), encodeLocators(provider));
}

/**
 * Returns a declaration's id in releases 0.2. They hash the key in Montgomery form, and the locator without a length.
 */
export function earlyId(provider: Provider): Hex32 {
  const key = elementHex((elementFromHex(provider.zk_id) << 256n) % FIELD);
  return domainHash(BLEND, hexToBytes(provider.provider_id), hexToBytes(key), encodeLocator(provider));
}

/**
 * Returns each id that a known build gives a declaration. Since October 2026, it depends only on the service and key.
 */
export function knownIdsOf(provider: Provider): Hex32[] {
  const latest = domainHash("", Uint8Array.of(BLEND_BYTE), hexToBytes(provider.zk_id));
  return [earlyId(provider), idOfDeclaration(provider), latest];
}

export function encodeLocators(provider: Provider): Uint8Array {
  const address = encodeLocator(provider);
  return new Writer().u8(1).u16(address.length).bytes(address).finish();
}

function encodeLocator({ locators: [locator] }: Provider): Uint8Array {
  const [, , host = "", , digits] = locator.split("/");
  const port = Number(digits);
  return Uint8Array.of(...IP4, ...host.split(".").map(Number), ...UDP, port >> 8, port & 255, ...QUIC);
}
