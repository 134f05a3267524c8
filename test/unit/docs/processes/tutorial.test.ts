import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { nomosRun, scratch } from "../../../support/program.ts";

const PAGE = readFileSync(join(import.meta.dirname, "../../../../docs/tutorial.md"), "utf8");

/** What the page says that each of its commands prints, in their order. */
const PRINTED = [
  [/wrote first\.scenario\.ts/],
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
  const cwd = scratch(t);
  const file = join(cwd, "first.scenario.ts");
  const expected = [...PRINTED];
  for (const [, patch, line] of PAGE.matchAll(/^```diff\n([^`]*)```$|^ {4}nomos-run (.*)$/gm)) {
    if (patch !== undefined) {
      const side = (sign: string) => patch.replace(/^(.)(.*\n)/gm, (_, first, rest) => (first === sign ? rest : ""));
      const text = readFileSync(file, "utf8");
      assert.ok(text.includes(side("-")), `the scenario has no line ${side("-")}`);
      writeFileSync(file, text.replace(side("-"), side("+")));
      continue;
    }
    const [command = "", code = "0"] = (line ?? "").split(/ +# exits with /);
    const { stdout, stderr, ...ended } = await nomosRun(t, command.split(" "), { cwd });
    assert.equal(ended.code, Number(code), `${command}\n${stdout}${stderr}`);
    for (const phrase of expected.shift() ?? assert.fail(`nothing is expected of ${command}`)) {
      assert.match(stdout, phrase);
    }
  }
  assert.deepEqual(expected, []);
});
