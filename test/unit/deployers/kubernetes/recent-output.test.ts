import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { RecentOutput } from "../../../../lib/deployers/kubernetes/supervisor/recent-output.ts";

test("the output buffer can be read from any offset, and reports how much was dropped", () => {
  const size = 16;
  const property = fc.property(fc.array(fc.string({ maxLength: 40 })), fc.nat(), (writes, draw) => {
    const output = new RecentOutput(size);
    for (const text of writes) output.append(Buffer.from(text));
    const all = writes.join("");
    const offset = draw % (all.length + 1);
    const lost = all.length - size - offset;
    const expected =
      lost > 0
        ? `\n[nomos-run] ${lost} bytes of this log weren't fetched in time\n${all.slice(-size)}`
        : all.slice(offset);
    assert.equal(output.from(offset).toString(), expected);
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});
