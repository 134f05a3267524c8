import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { RULES_PAGE, ruleTextsIn } from "../../../lib/cli/rule-texts.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const read = (path: string) => readFileSync(join(REPOSITORY, path), "utf8");
const texts = ruleTextsIn(read(`docs/${RULES_PAGE}.md`));
const namesIn = (source: string, pattern: RegExp) => [...source.matchAll(pattern)].map(([, name = ""]) => name);

test("the manual describes each check, each rule of the chain and each kind of violation for explain", () => {
  const rules = namesIn(read("lib/expectations/chain-rules/rules.ts"), /^ {2}"([a-z-]+)": /gm);
  const sources = globSync("lib/expectations/**/*.ts", { cwd: REPOSITORY }).filter(
    (path) => !path.includes("diagnosis"),
  );
  const kinds = sources.flatMap((path) =>
    namesIn(read(path), /(?:\bkind: |\b(?:violation|finding|found|on)\(\s*)"([a-z]+(?:-[a-z\d]+)+)"/g),
  );
  assert.ok(rules.length > 15 && kinds.length > 50, "the patterns still find the names");
  const described = new Set(texts.map(({ name }) => name));
  assert.deepEqual(
    [...BUILT_IN_EXPECTATIONS.keys(), ...rules, ...kinds].filter((name) => !described.has(name)),
    [],
    `give each a row in docs/${RULES_PAGE}.md`,
  );
});

test("each name that explain describes has a text, and belongs to a check", () => {
  for (const { name, check, lines } of texts) {
    assert.ok(lines.length > 0, name);
    assert.ok(BUILT_IN_EXPECTATIONS.has(check) || check === "any", `${name} of ${check}`);
  }
});
