import assert from "node:assert/strict";
import test from "node:test";
import { HEAD, projectFolder } from "../../support/project-folder.ts";

const PLAIN = `${HEAD}export default stepped("plain", async (s) => s.expect(1).toBe(1));`;

test("the error for an import that only Deno can load names the file, the line and an alternative", async (t) => {
  const { say, write } = projectFolder(t, {
    "a.scenario.ts": `import "./helper.ts";\n${PLAIN}`,
    "deno.jsonc":
      '{ // Comments are allowed.\n "imports": { "sums": "npm:amounts@1", "@/": "./src/", "#std": "jsr:@std/path" } }',
  });
  for (const [line, advice] of [
    ['export * from "npm:@a/b@1/c";', 'npm install @a/b@1, and import "@a/b/c"'],
    ["await import(`jsr:@std/path`);", 'npx jsr add @std/path, and import "@std/path"'],
    ['await import("npm:" + "amounts");', 'npm install amounts, and import "amounts"'],
    ['import "https://127.0.0.1:1/a.ts";', "Save the module in your project"],
    ['import "sums";', 'npm install amounts@1, and import "amounts"'],
    ['import "#std";', "npx jsr add @std/path"],
    ['await import("@/a.ts");', 'Add "@/*": ["./src/*"] to compilerOptions.paths'],
  ] as const) {
    write("helper.ts", `// Not from "sums".\n${line}`);
    const said = await say("plan a.scenario.ts");
    assert.match(said, /^exit 64\n.*NR-HOST-SCENARIO-IMPORT.*only Deno[^]*helper\.ts:2\b/);
    assert.ok(said.includes(advice), said);
  }
});

test("the error for an import that only Deno can load names its line during a run too", async (t) => {
  const { say } = projectFolder(t, {
    "a.scenario.ts": `${HEAD}export default stepped("a", async () => {\n  await import("npm:amounts@1");\n});`,
  });
  const said = (await say("run a.scenario.ts")).replaceAll(/\s+/g, " ");
  assert.match(said, /only Deno can import "npm:amounts@1".*a\.scenario\.ts:4.*npm install amounts@1/);
});

test("the error for a file with an upper-case extension points to the file's name", async (t) => {
  const { say } = projectFolder(t, {
    "a.scenario.TS": PLAIN,
    "helper.TS": "export const a: number = 1;",
    "b.scenario.ts": `import "./helper.TS";\n${PLAIN}`,
  });
  for (const line of ["plan a.scenario.TS", "task --file a.scenario.TS", "plan b.scenario.ts"])
    assert.match(await say(line), /^exit 64\n.*the name of \S+\.TS ends in \.TS[^]*Rename it to \S+\.ts\./);
});

test("a built-in module needs no npm: prefix and no installation", async (t) => {
  const { say, write } = projectFolder(t, {});
  for (const name of ["zx", "nomos-run"]) {
    write("a.scenario.ts", `import "npm:${name}@8";\n${PLAIN}`);
    const said = await say("plan a.scenario.ts");
    assert.ok(said.includes(`Drop the prefix, and import "${name}"`) && !said.includes("npm install"), said);
  }
});

test("if nomos.config.ts throws, the error blames the project file", async (t) => {
  const { say } = projectFolder(t, { "a.scenario.ts": PLAIN, "nomos.config.ts": 'throw new Error("no");' });
  assert.match(await say("plan a.scenario.ts"), /the project file threw Error: no/);
});

test("an error from an earlier file's timer isn't blamed on the file that is loading", async (t) => {
  const { say } = projectFolder(t, {
    "a.scenario.ts": `globalThis.later = () => setTimeout(() => { throw new Error("from a"); });\n${PLAIN}`,
    "b.scenario.ts": `later();\nawait new Promise((done) => setTimeout(done, 1000));\n${PLAIN}`,
  });
  assert.match(await say("run"), /uncaught error in a file that was loaded earlier: from a[^]*a\.scenario\.ts:1/);
});
