import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { askTool } from "../../host/programs/ask-tool.ts";
import { toLittleEndian } from "../../model/chain/scalars.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { elementFromHex, type KeyPair } from "../real/keys.ts";

/** A zero-knowledge proof that the signer knows the secret keys, in the node's JSON format. */
export interface ZkSignature {
  readonly pi_a: readonly number[];
  readonly pi_b: readonly number[];
  readonly pi_c: readonly number[];
}

/** The prover, the witness generator and the proving key, relative to the circuits folder. */
export const PROVER = "prover";
export const WITNESS = "zksign/witness_generator";
export const PROVING_KEY = "zksign/proving_key.zkey";

/** A signature always covers this many keys. Unused entries are padded with the secret 0. */
const KEYS = 32;
/** The timeout for the witness generator, and for the prover. */
const PROOF_MS = 60_000;

const decimal = v.pipe(
  v.string(),
  v.regex(/^\d+$/),
  v.transform((text) => BigInt(text)),
);
const proofSchema = v.object({
  pi_a: v.tuple([decimal, decimal, decimal]),
  pi_b: v.tuple([v.tuple([decimal, decimal]), v.tuple([decimal, decimal]), v.tuple([decimal, decimal])]),
  pi_c: v.tuple([decimal, decimal, decimal]),
});

/**
 * Signs a transaction by running the same witness generator and prover as the node.
 * @param circuits the circuits folder
 * @throws CodedError NR-NODE-CIRCUITS if either program fails
 */
export async function zkSign(circuits: string, tx: TxHash, keys: readonly KeyPair[]): Promise<ZkSignature> {
  using scratch = temporaryFolder("nomos-run-proof-");
  const folder = scratch.path;
  const secrets = keys.map(({ secret }) => String(elementFromHex(secret)));
  const padding = Array.from({ length: KEYS - keys.length }, () => "0");
  const input = { msg: String(elementFromHex(tx)), secret_keys: [...secrets, ...padding] };
  await writeFile(join(folder, "input.json"), JSON.stringify(input), { mode: 0o600 });
  await call(join(circuits, WITNESS), ["input.json", "witness"], folder);
  await call(join(circuits, PROVER), [join(circuits, PROVING_KEY), "witness", "proof.json", "public.json"], folder);
  return compressProof(await readFile(join(folder, "proof.json"), "utf8"));
}

async function call(path: string, args: readonly string[], folder: string): Promise<void> {
  const answer = await askTool(path, args, { env: {}, clock: systemClock, timeoutMs: PROOF_MS, folder });
  if (answer?.code === 0) return;
  const why = answer ? (answer.stderr || answer.stdout).trim() || `exit code ${answer.code}` : "it timed out";
  throw new CodedError("NR-NODE-CIRCUITS", `${path} failed to create a signature proof: ${why}`, {
    hint: "Reinstall the circuits: nomos-run task setup-circuits",
  });
}

/** Converts the prover's output to the compressed points of the node's JSON format. */
export function compressProof(text: string): ZkSignature {
  // The prover pads its file with null bytes.
  const proof = v.parse(proofSchema, JSON.parse(text.replaceAll("\0", "")));
  const [[x0, x1], [y0, y1]] = proof.pi_b;
  const isGreater = y1 === 0n ? isUpper(y0) : isUpper(y1);
  return {
    pi_a: point(proof.pi_a),
    pi_b: [...coordinate(x0, false), ...coordinate(x1, isGreater)],
    pi_c: point(proof.pi_c),
  };
}

/** The order of BN254's base field, which the coordinates belong to. */
const BASE_FIELD = 21888242871839275222246405745257275088696311157297823662689037894645226208583n;

/** Returns true if `y` is the larger of the two possible values for a point's x. */
function isUpper(y: bigint): boolean {
  return 2n * y > BASE_FIELD;
}

function point([x, y]: readonly [bigint, bigint, bigint]): number[] {
  return coordinate(x, isUpper(y));
}

/** Encodes a coordinate as 32 little-endian bytes. The highest bit is unused, so it can carry a flag. */
function coordinate(x: bigint, highestBit: boolean): number[] {
  return [...toLittleEndian(highestBit ? x + (1n << 255n) : x)];
}
