import assert from "node:assert/strict";
import test from "node:test";
import { followGuide } from "../../support/guides/follow.ts";
import { scratch } from "../../support/program.ts";

/** The output that the tutorial promises for each of its commands, in order. */
const PRINTED = [
  [/wrote first\.scenario\.ts/, /nomos-run first\.scenario\.ts --backend sim .*simulat/],
  [/3 validators/, /star/],
  [/^PASSED/m],
  [/^FAILED/m, /p95 [^\n]*\b(9|10)\.\d+s[^\n]*\b8s/],
  [/while validator-0 was down/, /didn't\s+forward/],
  [/report\.html/],
  [/\nruns: 5 passed\ntests: 1 passed\n$/],
  [/^throughput .* -20 % +regressed/m, /^REGRESSED first: /m],
  [/wrote \.github\/workflows\/nomos-run\.yml/],
];

test("a reader who follows the tutorial sees what it describes", async (t) => {
  const outputs = await followGuide(t, "docs/tutorial.md", { cwd: scratch(t) });
  assert.equal(outputs.length, PRINTED.length);
  for (const [i, phrases] of PRINTED.entries()) {
    for (const phrase of phrases) assert.match(outputs[i]?.stdout ?? "", phrase);
  }
});
