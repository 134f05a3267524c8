/** The parts of snarkjs that tests use. Its licence is the GPL, so nothing in `lib/` may import it. */

import { createRequire } from "node:module";

export interface Proved {
  readonly proof: object;
  readonly publicSignals: readonly string[];
}

interface Curve {
  /** Ends its worker threads. */
  terminate(): Promise<void>;
}

interface Snarkjs {
  readonly curves: { getCurveFromName(name: string): Promise<Curve> };
  readonly powersOfTau: {
    newAccumulator(curve: Curve, power: number, to: string): Promise<unknown>;
    contribute(from: string, to: string, name: string, entropy: string): Promise<unknown>;
    preparePhase2(from: string, to: string): Promise<unknown>;
  };
  readonly zKey: {
    newZKey(r1cs: string, powers: string, to: string): Promise<unknown>;
    exportVerificationKey(key: string): Promise<object>;
  };
  readonly groth16: {
    prove(key: Uint8Array, witness: Uint8Array): Promise<Proved>;
    verify(key: object, publicSignals: readonly string[], proof: object): Promise<boolean>;
  };
}

const require = createRequire(import.meta.url);
// The package has no types.
export const snarkjs = require("snarkjs") as Snarkjs;
