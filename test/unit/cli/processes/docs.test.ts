import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { ask } from "../../../support/ask.ts";
import { scratch } from "../../../support/program.ts";

test("docs prints the page that explain names, by its path or its short name", async (t) => {
  const cwd = scratch(t);
  const explained = await ask(["explain", "NR-PLAN-ENVIRONMENT"], { cwd });
  const [, name = ""] = /`nomos-run docs (\S+)` prints that page/.exec(explained.stdout) ?? [];
  const page = readFileSync(join(import.meta.dirname, `../../../../docs/${name}.md`), "utf8");
  for (const written of [name, `docs/${name}.md#top`])
    assert.equal((await ask(["docs", written], { cwd })).stdout, page);
  assert.match((await ask(["docs"], { cwd })).stdout, /^docs\/tasks\.md$[^]*^scenarios\/smoke\.scenario\.ts$/m);
});

test("docs refuses an unknown page, and writes nothing if one of the files exists", async (t) => {
  const cwd = scratch(t);
  assert.match((await ask(["docs", "tutorail"], { cwd })).stderr, /NR-CLI-VALUE[^]*Did you mean tutorial/);
  writeFileSync(join(cwd, "README.md"), "mine");
  const { code, stderr } = await ask(["docs", "--to", "."], { cwd });
  assert.equal(code, 64);
  assert.match(stderr, /README\.md already exists/);
  assert.deepEqual(readdirSync(cwd), ["README.md"]);
});
