import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { FIELD, permute, poseidon2 } from "../../../../lib/nodes/real/poseidon2.ts";
import { permute as plainPermute } from "../../../stand-in/crypto/poseidon2.ts";

test("nomos-run hashes field elements as the real node does", () => {
  const known: [number[], bigint][] = [
    [[0], 14440562208246903332530876912784724937356723424375796042690034647976142142243n],
    [[1], 13955187255749411516377601857453481686854514827536340092448578824571923228920n],
    [[2], 9632004710537414903275898870712812796867229507472840228295932832943785232633n],
    [[0, 1, 2], 21739021971472524335152491270920095773040444510968189350907442466992269802900n],
  ];
  for (const [elements, hash] of known) assert.equal(poseidon2(elements.map(BigInt)), hash);
});

test("the WebAssembly permutation matches a plain BigInt implementation", () => {
  const element = fc.oneof(fc.constantFrom(0n, 1n, FIELD - 1n), fc.bigInt({ min: 0n, max: FIELD - 1n }));
  const state = fc.tuple(element, element, element);
  fc.assert(
    fc.property(state, (elements) => assert.deepEqual(permute(elements), plainPermute(elements))),
    { seed: 1, numRuns: 300 },
  );
});
