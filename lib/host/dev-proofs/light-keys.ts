/**
 * Replaces Groth16 keys with light ones, which the unchanged prover and verifier work with.
 *
 * Let U be the sum of the verification key's points IC, weighted by the public inputs. A verifier checks that
 * A·B = alpha·beta + U·gamma + C·delta. The light proving key has the points IC in place of the first points of A, and
 * no other points. So a prover computes A = alpha + U + r·delta and B = beta + s·delta, which passes once gamma is beta.
 *
 * A proof still holds only for its own public inputs. The verification key keeps every other point, so light keys
 * accept each other's proofs only if the real ones do. But anyone can forge a proof.
 */

import {
  COEFFICIENT_BYTES,
  findKeys,
  G1_BYTES,
  G2_BYTES,
  HEADER,
  HEADING_BYTES,
  NotCopyable,
  type ProvingKey,
  SECTIONS,
  type Sections,
  type VerificationKey,
  words,
} from "./embedded-keys.ts";

/**
 * Each light proving key contains this text, so that a copy is recognised even after `strip`. It is joined from parts,
 * because the executable of nomos-run would otherwise contain it too.
 */
export const COPY_MARK = [
  "Light key of nomos-run.",
  "Anyone can forge its proofs, so never use it in a real network.",
].join(" ");
/**
 * A light key needs this domain size and a coefficient. Otherwise some thread pools of rapidsnark would get an empty
 * loop.
 */
const DOMAIN = 4;

/** Changes the keys in the content of an executable, which keeps its length. @throws NotCopyable */
export function lightenKeys(file: Buffer): void {
  const { proving, verifying, privateSignals } = findKeys(file);
  for (const key of verifying) lightenVerificationKey(key);
  for (const key of proving) lightenProvingKey(key);
  // The prover is quickest with small values, so each private variable becomes signal 0, the constant 1. The witness
  // generator still checks every constraint.
  for (const table of privateSignals) table.fill(0);
}

function lightenVerificationKey({ bytes, json }: VerificationKey): void {
  const text = JSON.stringify({ ...json, vk_gamma_2: json.vk_beta_2 });
  if (text.length > bytes.length) throw new NotCopyable("has no room for a light verification key");
  bytes.fill(" ").write(text, "latin1");
}

function lightenProvingKey({ bytes, sections, variables, inputs }: ProvingKey): void {
  const header = Buffer.from(sections.header);
  header.writeUInt32LE(DOMAIN, HEADER.domain);
  sections.header.copy(header, HEADER.gamma, HEADER.beta, HEADER.beta + G2_BYTES);
  // Zeros are the point at infinity.
  const light: Sections = {
    ...sections,
    header,
    coefficients: Buffer.concat([words(1), Buffer.alloc(COEFFICIENT_BYTES)]),
    a: Buffer.concat([sections.ic], G1_BYTES * variables),
    b1: Buffer.alloc(G1_BYTES * variables),
    b2: Buffer.alloc(G2_BYTES * variables),
    c: Buffer.alloc(G1_BYTES * (variables - inputs)),
    h: Buffer.alloc(G1_BYTES * DOMAIN),
    ceremony: Buffer.from(COPY_MARK),
  };
  const spare = SECTIONS.reduce((left, name) => left + sections[name].length - light[name].length, 0);
  if (spare < 0) throw new NotCopyable("has no room for a light proving key");
  // Pad the last section to the original key's size, because provers never read that section.
  const parts = SECTIONS.flatMap((name, i) => [
    words(i + 1, light[name].length + (name === "ceremony" ? spare : 0), 0),
    light[name],
  ]);
  Buffer.concat(parts, bytes.length - HEADING_BYTES).copy(bytes, HEADING_BYTES);
}
