/** A fake of the programs `zksign/witness_generator` and `prover`. Only stand-in nodes accept its proofs. */
import { readFileSync, writeFileSync } from "node:fs";
import { proofOf, publicKey } from "./proof.ts";

const [program, ...files] = process.argv.slice(2);
const read = (index: number) => JSON.parse(readFileSync(files[index] as string, "utf8"));
const write = (index: number, value: unknown) => writeFileSync(files[index] as string, JSON.stringify(value));

if (program === "witness_generator") {
  const { msg, secret_keys }: { msg: string; secret_keys: string[] } = read(0);
  write(1, { message: msg, keys: secret_keys.map((secret) => String(publicKey(BigInt(secret)))) });
} else {
  const { message, keys }: { message: string; keys: string[] } = read(1);
  const point = [String(proofOf(keys.map(BigInt), BigInt(message))), "1", "1"];
  const pair = ["1", "1"];
  write(2, { pi_a: point, pi_b: [pair, pair, ["1", "0"]], pi_c: point, protocol: "groth16", curve: "bn128" });
  write(3, [...keys, message]);
}
