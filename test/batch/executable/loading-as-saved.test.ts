import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { writeFiles } from "../../support/loading-cases.ts";
import { scratch } from "../../support/program.ts";
import { runAlone } from "../../support/run-alone.ts";
import { asWindows1252, SAVED_AS } from "../../support/saved-as.ts";

/** Puts multibyte characters beside an alias, an enum and a task, so that every part of the loader has to decode them. */
const FILES: Readonly<Record<string, string>> = {
  "a.scenario.ts": `import { scenario } from "nomos-run";
import { count } from "@parts/count";
import data from "./data.json" with { type: "json" };
import { pattern } from "./pattern.js"; // für Köln
enum Rate { One = 1 }
export default scenario("saved")
  .topologyWith((t) => t.networkStar().validators(count))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(Rate.One).users(data.users))
  .setup("prüfen".length === 6 ? "look" : "misread")
  .expectLog({ mustNot: pattern })
  .seed("März")
  .build();
`,
  "parts/count.ts": "// drei\nexport const count = `\n\n`.length + 1;\n",
  "data.json": '{\n  "ort": "Köln", "users": 10\n}\n',
  "pattern.js": "export const pattern = /Fehler: größer/;\n",
  "nomos.tasks.ts": `import { task } from "nomos-run";
export const look = task("look", { description: "Prüft", run: async () => {} });
`,
  "tsconfig.json": '{\n  // für alle\n  "extends": "./base"\n}\n',
  "base.json": '{ "compilerOptions": { "paths": { "@parts/*": ["./parts/*"] } } }\n',
};

describe("a scenario and its imports plan the same network when saved as", { concurrency: 2 }, () => {
  for (const [how, save] of Object.entries(SAVED_AS)) {
    test(how, (t) => {
      const folder = scratch(t);
      writeFiles(folder, { ...FILES, "package.json": '{"type":"module"}' });
      const clean = runAlone(folder, "plan", "a.scenario.ts", "--json");
      assert.deepEqual([clean.status, clean.stderr], [0, ""]);
      assert.match(clean.stdout, /Fehler: größer/);
      writeFiles(folder, Object.fromEntries(Object.entries(FILES).map(([name, text]) => [name, save(text)])));
      assert.deepEqual(runAlone(folder, "plan", "a.scenario.ts", "--json"), clean);
    });
  }
});

test("the scenario loader refuses any file in Windows-1252, and names the file", (t) => {
  const folder = scratch(t);
  writeFiles(folder, { ...FILES, "package.json": '{"type":"module"}' });
  for (const [name, text] of Object.entries({ ...FILES, "package.json": '{\n"type":"module","author":"Jürgen"}' })) {
    const whole = name === "package.json" ? '{"type":"module"}' : text;
    const misread = /[^\0-\x7f]/.test(text) ? text : `${text}//ü`;
    writeFiles(folder, { [name]: asWindows1252(misread) });
    const { status, stderr } = runAlone(folder, "plan", "a.scenario.ts");
    assert.match(stderr, /^error NR-HOST-ENCODING: the file is not UTF-8 but probably Windows-1252/, name);
    assert.ok(stderr.includes(`\n  at ${folder}/${name}:`), stderr);
    assert.equal(status, 64);
    writeFiles(folder, { [name]: whole });
  }
  assert.equal(runAlone(folder, "plan", "a.scenario.ts").status, 0);
});

test("the scenario loader names a broken package.json when JavaScript beside it is imported, and ignores it otherwise", (t) => {
  const folder = scratch(t);
  writeFiles(folder, {
    "package.json": '{"type":',
    "a.scenario.ts": PLAIN.replace("#1", ""),
    "b.scenario.ts": `import "./b.js";\n${PLAIN}`,
    "three.ts": "export const three: number = 3;\n",
    "b.js": "",
  });
  assert.equal(runAlone(folder, "plan", "a.scenario.ts").stderr, "");
  const { status, stderr } = runAlone(folder, "plan", "b.scenario.ts");
  const says = "error NR-HOST-SCENARIO-IMPORT: package.json can't be read: Unexpected end of JSON input\n";
  assert.ok(stderr.startsWith(`${says}  at ${folder}/package.json\n`), stderr);
  assert.equal(status, 64);
});

const PLAIN = `import { scenario } from "nomos-run";
import { three } from "./three#1.ts";
const named = (name: string) => scenario(name).topologyWith((t) => t.networkStar().validators(three)).build();
export default named("good");
export const other = named("other");
`;

test("the scenario loader loads a scenario with any file name, and FILE#name chooses one of its plans", (t) => {
  const root = scratch(t);
  for (const folder of ["a#b", "a b", "a%20b", "100%", "what?", "q\"u'o", "-dash", "back\\slash", "gro\u0308\u00dfe"]) {
    writeFiles(join(root, folder), { "c#1.scenario.ts": PLAIN, "three#1.ts": "export const three: number = 3;\n" });
    for (const [name, says] of [
      ["c#1.scenario.ts", "good"],
      ["c#1.scenario.ts#other", "other"],
    ]) {
      const { status, stdout, stderr } = runAlone(root, "plan", "--", `${folder.normalize()}/${name}`);
      assert.equal(stderr, "", folder);
      assert.ok(status === 0 && stdout.startsWith(`${says} on local`), `${folder}/${name}: ${stdout}`);
    }
  }
  symlinkSync("a#b/c#1.scenario.ts", join(root, "-link.scenario.ts"));
  assert.match(runAlone(root, "plan", "--", "-link.scenario.ts#other").stdout, /^other on/);
  writeFiles(root, { "a#b/d.scenario.ts": PLAIN.replace(".build()", ".wallets(0).build()") });
  assert.ok(runAlone(root, "plan", "a#b/d.scenario.ts").stderr.includes(`${root}/a#b/d.scenario.ts:3  NR-PLAN-COUNT`));
  const absent = runAlone(root, "plan", "a#b/e#1.scenario.ts");
  assert.match(absent.stderr, /^error NR-HOST-SCENARIO-FILE: there is no file a#b\/e#1\.scenario\.ts\n/);
});
