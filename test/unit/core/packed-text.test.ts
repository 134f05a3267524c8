import assert from "node:assert/strict";
import test from "node:test";
import { packed, packedLength, unpacked } from "../../../lib/core/packed-text.ts";

test("compressed text survives a round trip, and long repetitions become short", () => {
  const counting = (count: number) => Array.from({ length: count }, (_, i) => i * 7).join();
  for (const before of [0, 1, 150, 900]) {
    for (const pattern of ["0", "ab🙂", counting(100)]) {
      for (const times of [0, 3, 2_000]) {
        const around = counting(before);
        const text = `${around}${pattern.repeat(times)}${around}${pattern.repeat(times)}.`;
        const pieces = JSON.parse(JSON.stringify(packed(text)));
        assert.equal(unpacked(pieces), text);
        assert.ok(packedLength(pieces) < 2 * around.length + 5_000);
      }
    }
  }
});
