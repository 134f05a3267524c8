/** Makes new throw-away keys for the tests' circuit. usage: node test/support/dev-proofs/make-keys.ts */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "../../../lib/host/files/temporary-folder.ts";
import { constraintsFile, FACTORS, keyPath } from "./circuit.ts";
import { snarkjs } from "./snarkjs.ts";

using folder = temporaryFolder("nomos-run-keys-");
const at = (name: string) => join(folder.path, name);
const curve = await snarkjs.curves.getCurveFromName("bn128");
await snarkjs.powersOfTau.newAccumulator(curve, 4, at("empty"));
await snarkjs.powersOfTau.contribute(at("empty"), at("powers"), "tests", crypto.randomUUID());
await snarkjs.powersOfTau.preparePhase2(at("powers"), at("prepared"));
for (const factor of FACTORS) {
  writeFileSync(at("circuit"), constraintsFile(factor));
  await snarkjs.zKey.newZKey(at("circuit"), at("prepared"), keyPath(factor, "zkey"));
  const verificationKey = await snarkjs.zKey.exportVerificationKey(keyPath(factor, "zkey"));
  writeFileSync(keyPath(factor, "vkey"), JSON.stringify(verificationKey, null, 1));
}
await curve.terminate();
