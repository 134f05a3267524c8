import { ed25519PublicKey, zkPublicKey } from "../crypto/keys.ts";
import { DecodeError, decodeFile, describe, record, string, struct, Tagged } from "./decode.ts";
import { type SecretKey, secretKey } from "./user.ts";

const keystore = struct({ public_keys: record(string), secret_keys: record(secretKey), WARNING: string });

/** Returns the settings that follow from a keystore. Like the real node, it derives each key's id from its secret. */
export function settingsOfKeystore(file: unknown): object {
  const keys = Object.entries(decodeFile(keystore, file).secret_keys).map(([title, key]) => ({
    ...key,
    title,
    id: (key.kind === "Zk" ? zkPublicKey : ed25519PublicKey)(key.secret),
  }));
  const titled = (title: string, kind: SecretKey["kind"]) => {
    const key = keys.find((one) => one.title === title);
    if (!key) throw new DecodeError(`Key for title 'KeyTitle("${title}")' not found in keystore`);
    if (key.kind !== kind) throw new DecodeError(`${kind} key expected for 'KeyTitle("${title}")'`);
    return key;
  };
  return {
    network: { backend: { swarm: { node_key: titled("NetworkSwarm", "Ed25519").secret } } },
    blend: {
      non_ephemeral_signing_key_id: titled("BlendSigning", "Ed25519").id,
      core: { zk: { secret_key_kms_id: titled("BlendZk", "Zk").id } },
    },
    cryptarchia: { leader: { wallet: { funding_pk: titled("LeaderFunding", "Zk").id } } },
    sdp: { wallet: { funding_pk: titled("SdpFunding", "Zk").id } },
    wallet: {
      voucher_master_key_id: titled("VaucherMaster", "Zk").id,
      known_keys: Object.fromEntries(keys.filter(({ kind }) => kind === "Zk").map(({ id }) => [id, id])),
    },
    kms: { backend: { keys: Object.fromEntries(keys.map(({ id, kind, secret }) => [id, new Tagged(kind, secret)])) } },
    pow: { auto_claim: { targets: [{ public_key: titled("PoWClaim", "Zk").id }] } },
  };
}

/** Merges maps key by key. Any other value replaces the one below it. */
export function overlay(below: unknown, above: unknown): unknown {
  if (describe(below) !== "map" || describe(above) !== "map") return above;
  const merged: Record<string, unknown> = { ...(below as object) };
  for (const [key, value] of Object.entries(above as object)) merged[key] = overlay(merged[key], value);
  return merged;
}
