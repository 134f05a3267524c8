import assert from "node:assert/strict";
import { existsSync, globSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import test from "node:test";
import { ask } from "../../support/ask.ts";
import { nomosRun, scratch } from "../../support/program.ts";

test("the docs command prints the page that the explain command refers to, given the page's path or its short name", async (t) => {
  const cwd = scratch(t);
  const explained = await ask(["explain", "NR-PLAN-ENVIRONMENT"], { cwd });
  const [, name = ""] = /`nomos-run docs (\S+)` prints that page/.exec(explained.stdout) ?? [];
  const page = readFileSync(join(import.meta.dirname, `../../../docs/${name}.md`), "utf8");
  for (const written of [name, `docs/${name}.md#top`])
    assert.equal((await ask(["docs", written], { cwd })).stdout, page.replace(/^<!--.*\n+/, ""));
  assert.match((await ask(["docs"], { cwd })).stdout, /^docs\/tasks\.md$[^]*^scenarios\/smoke\.scenario\.ts$/m);
});

test("the docs command prints a reference page by its name alone, if no other page has that name", async (t) => {
  assert.match((await ask(["docs", "commands"], { cwd: scratch(t) })).stdout, /^# Commands$/m);
});

test("init prints commands that work in a folder whose name has a space", async (t) => {
  const { stdout } = await ask(["init", "my test"], { cwd: scratch(t) });
  assert.match(stdout, /nomos-run plan 'my test\/first\.scenario\.ts'/);
});

test("the docs command refuses an unknown page, and writes nothing if one of its output files exists", async (t) => {
  const cwd = scratch(t);
  assert.match((await ask(["docs", "tutorail"], { cwd })).stderr, /NR-CLI-VALUE[^]*Did you mean tutorial/);
  writeFileSync(join(cwd, "README.md"), "mine");
  const { code, stderr } = await ask(["docs", "--to", "."], { cwd });
  assert.equal(code, 64);
  assert.match(stderr, /README\.md already exists/);
  assert.deepEqual(readdirSync(cwd), ["README.md"]);
});

test("the docs command completes an earlier copy, unless the user has changed one of its files", async (t) => {
  const cwd = scratch(t);
  assert.equal((await ask(["docs", "scenarios", "--to", "."], { cwd })).code, 0);
  const whole = await ask(["docs", "--to", "."], { cwd });
  assert.equal(whole.code, 0, whole.stderr);
  assert.match(whole.stdout, /; \d+ were already there$/m);
  assert.ok(existsSync(join(cwd, "README.md")));
  assert.match((await ask(["docs", "--to", "."], { cwd })).stdout, /^wrote 0 files /);

  const changed = join(cwd, "scenarios/smoke.scenario.ts");
  writeFileSync(changed, "mine");
  const { code, stderr } = await ask(["docs", "--to", "."], { cwd });
  assert.equal(code, 64);
  assert.match(stderr, /smoke\.scenario\.ts already exists/);
  assert.equal(readFileSync(changed, "utf8"), "mine");
});

test("the copy of the manual has every file that its pages link to, and no pages for contributors", async (t) => {
  const cwd = scratch(t);
  assert.equal((await ask(["docs", "--to", "."], { cwd })).code, 0);
  const dead = globSync("**/*.md", { cwd }).flatMap((page) =>
    [...readFileSync(join(cwd, page), "utf8").matchAll(/\]\((?!https?:)([^)#\s]+)/g)]
      .filter(([, path = ""]) => !existsSync(join(cwd, dirname(page), path)))
      .map(([link]) => `${page}: ${link}`),
  );
  assert.deepEqual(dead, []);
  for (const path of ["docs/pictures/report.png", "examples/indexer/indexer.py", "assets/schemas/run.schema.json"])
    assert.ok(readFileSync(join(cwd, path)).equals(readFileSync(join(import.meta.dirname, "../../..", path))), path);
  assert.deepEqual(globSync(["docs/contributing", "**/node_modules"], { cwd }), []);
});

test("the docs command searches for words that aren't a page's name, and each hit has a command that prints its section", async (t) => {
  const cwd = scratch(t);
  const { code, stdout } = await ask(["docs", ..."how do I accept an intended change".split(" ")], { cwd });
  const hits = [...stdout.matchAll(/^ {2}nomos-run docs (\S+)$/gm)].map(([, name = ""]) => name);
  assert.deepEqual([code, hits[0]], [0, "compare-builds#accept-a-change"], stdout);
  const section = (await ask(["docs", hits[0] ?? ""], { cwd })).stdout;
  assert.deepEqual(section.match(/^## .*/gm), ["## Accept a change"]);
  assert.equal((await ask(["docs", "reference/accept.md"], { cwd })).code, 64, "a path is no question");
});

test("the docs command accepts every page name of earlier releases, and prints that page or its successor", async (t) => {
  const cwd = scratch(t);
  const titleOf = async (name: string) => /^# (.*)/.exec((await ask(["docs", name], { cwd })).stdout)?.[1];
  for (const path of readFileSync(join(import.meta.dirname, "released-pages.txt"), "utf8")
    .trim()
    .split("\n")) {
    assert.ok(await titleOf(path), path);
  }
  for (const name of ["faults", "reference/faults", "docs/reference/faults.md#gone"]) {
    assert.equal(await titleOf(name), "Inject faults", name);
  }
  assert.equal(await titleOf("search"), "Search for bugs");
});

test("the docs command suggests the explain command for an error code that the manual doesn't list", async (t) => {
  const { stdout } = await ask(["docs", "NR-HOST-LOOPBACK"], { cwd: scratch(t) });
  assert.match(stdout, /^NR-HOST-LOOPBACK\n.*loopback device.*\n {2}nomos-run explain NR-HOST-LOOPBACK\n/);
});

test("the docs command accepts a page as a relative link or with any capitalisation, and warns of an unknown section", async (t) => {
  const cwd = scratch(t);
  const docs = (name: string) => ask(["docs", name], { cwd });
  assert.deepEqual(await docs("../README.md"), await docs("README"));
  assert.match((await docs("../scenarios/smoke.scenario.ts")).stdout, /^import /m);
  const { stdout } = await docs("tutorial");
  assert.equal((await docs("Tutorial")).stdout, stdout);
  const unknown = await docs("tutorial#nope");
  assert.deepEqual([unknown.code, unknown.stdout], [0, stdout]);
  assert.match(unknown.stderr, /^warning: docs\/tutorial\.md has no section "nope"/);
  assert.doesNotMatch((await docs("checks")).stdout, /<!--/);
});

test("the docs command searches for a flag that the manual has, and refuses any other unknown flag", async (t) => {
  const cwd = scratch(t);
  assert.match((await ask(["docs", "--node-bin"], { cwd })).stdout, /^.+\n.*--node-bin/);
  for (const words of [
    ["--too", "here"],
    ["tutorial", "--out"],
    ["--out", "--to", "here"],
  ])
    assert.match((await ask(["docs", ...words], { cwd })).stderr, /NR-CLI-OPTION: .* has no option/, words.join(" "));
});

test("the docs command says when it has corrected a typo in the query, and when a search has found nothing", async (t) => {
  const cwd = scratch(t);
  const typo = await ask(["docs", "partiton"], { cwd });
  assert.deepEqual([typo.code, typo.stderr], [0, 'searching for "partition" instead\n']);
  assert.match((await ask(["docs", "xylophone"], { cwd })).stderr, /a search of the manual found nothing/);
});

test("the copy of a scenario includes the files that the scenario names", async (t) => {
  const cwd = scratch(t);
  await ask(["docs", "scenarios/services/indexer.scenario.ts", "--to", "."], { cwd });
  assert.deepEqual(readdirSync(join(cwd, "scenarios/services")), ["indexer.mjs", "indexer.scenario.ts"]);
});

test("the help command warns of a word that is no command, and still exits with 0", async (t) => {
  const { code, stderr } = await nomosRun(t, ["help", "explor"], { cwd: scratch(t) });
  assert.equal(code, 0);
  assert.match(stderr, /^warning: there is no command "explor"\. Did you mean explore\?/);
});

test("the docs command prints a file by its name alone, also if a page has a similar name", async (t) => {
  const cwd = scratch(t);
  for (const path of [
    "examples/indexer/indexer.py",
    "assets/schemas/run.schema.json",
    "scenarios/partition.scenario.ts",
    "scenarios/upgrade.scenario.ts",
    "scenarios/steps/faults.scenario.ts",
  ]) {
    const text = readFileSync(join(import.meta.dirname, "../../..", path), "utf8");
    assert.equal((await ask(["docs", basename(path)], { cwd })).stdout, text, path);
  }
});

test("a search of the manual also finds an example or a schema whose name matches the query", async (t) => {
  const cwd = scratch(t);
  for (const [question, name] of [
    ["smoke", "scenarios/smoke"],
    ["custom-workload", "scenarios/custom-workload"],
    ["rolling restarts", "scenarios/rolling-restart"],
    ["payroll", "scenarios/tasks/payroll"],
    ["binding", "assets/schemas/binding.schema.json"],
  ] as const)
    assert.ok((await ask(["docs", question], { cwd })).stdout.includes(`  nomos-run docs ${name}\n`), question);
});

test("the docs command writes nothing if a file is where it needs a folder", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "scenarios"), "mine");
  for (const to of ["scenarios", "scenarios/below", "."]) {
    const { code, stderr } = await ask(["docs", "--to", to], { cwd });
    assert.equal(code, 64, to);
    assert.match(stderr, /NR-CLI-VALUE: .*scenarios is not a folder/);
  }
  assert.deepEqual(readdirSync(cwd), ["scenarios"]);
});

test("the docs command accepts an anchor with any capitalisation", async (t) => {
  const cwd = scratch(t);
  assert.deepEqual(await ask(["docs", "checks#LOGS"], { cwd }), await ask(["docs", "checks#logs"], { cwd }));
});

test("no example names a path outside the examples, which only a checkout would have", async (t) => {
  const cwd = scratch(t);
  await ask(["docs", "--to", "."], { cwd });
  const files = globSync("{examples,scenarios}/**/*.*", { cwd });
  assert.deepEqual(
    files.filter((path) => /["']\.\.\//.test(readFileSync(join(cwd, path), "utf8"))),
    [],
  );
});
