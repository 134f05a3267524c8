import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { MAIN_PATH } from "../../support/marks.ts";
import { HEAD, projectFolder } from "../../support/project-folder.ts";

const DOTENV = {
  "node_modules/dotenv/package.json": '{ "name": "dotenv", "exports": { "./config": "./config.js" } }',
  "node_modules/dotenv/config.js": 'process.loadEnvFile(".env");',
};
const PLAIN = `${HEAD}export default stepped("plain", async (s) => s.expect(1).toBe(1));`;

test(
  "a scenario that changes a setting is refused, and the error names the line that changed it",
  MAIN_PATH,
  async (t) => {
    const { say } = projectFolder(t, {
      ...DOTENV,
      ".env": "LOGOS_BLOCKCHAIN_NODE_BIN=./broken\nMINE=1\n",
      "file.scenario.ts": `// Loads variables.\nprocess.loadEnvFile(".env");\n${PLAIN}`,
      "package.scenario.ts": `\n\nimport "dotenv/config";\n${PLAIN}`,
      "helper.scenario.ts": `import { slow } from "./helper.ts";\nslow();\n${PLAIN}`,
      "helper.ts": "export function slow() {\n  process.env.CONSENSUS_SLOT_TIME = '3';\n}",
      "delete.scenario.ts": `delete process.env.CONSENSUS_SLOT_TIME;\n${PLAIN}`,
      "replace.scenario.ts": `process.env = { ...process.env, NOMOS_RUN_SEED: "2" };\n${PLAIN}`,
    });
    const env = { CONSENSUS_SLOT_TIME: "1" };
    for (const [line, at, what] of [
      ["run file.scenario.ts", "file.scenario.ts:2", "set LOGOS_BLOCKCHAIN_NODE_BIN"],
      ["up package.scenario.ts --backend local", "package.scenario.ts:3", "set LOGOS_BLOCKCHAIN_NODE_BIN"],
      ["plan helper.scenario.ts", "helper.ts:2", "change CONSENSUS_SLOT_TIME"],
      ["explore delete.scenario.ts --trials 1", "delete.scenario.ts:1", "delete CONSENSUS_SLOT_TIME"],
      ["run replace.scenario.ts --repeat 2 --jobs 2", "replace.scenario.ts:1", "set NOMOS_RUN_SEED"],
    ] as const) {
      const said = await say(line, { env });
      assert.match(said, new RegExp(`^exit 64\\n[^]*${at} +NR-PLAN-ENVIRONMENT\\n +a scenario can't ${what},`));
    }
  },
);

test("the project file's variables are applied once, and reach every job, the env command and the printed rerun command", async (t) => {
  const { say, write } = projectFolder(t, {
    ...DOTENV,
    ".env": "CONSENSUS_SECURITY_PARAM=7\n",
    "a.scenario.ts": `import "dotenv/config";\n${HEAD}export default stepped("a", async (s) => s.expect(process.env.LIST).toBe("x"));`,
    "bad.scenario.ts": `${HEAD}export default stepped("bad", async (s) => s.expect(1).toBe(2));`,
  });
  write(
    "nomos.config.ts",
    `import "dotenv/config";
process.env.LIST = (process.env.LIST ?? "") + "x";
delete process.env.CONSENSUS_SLOT_TIME;
export default { backend: "sim", seed: "1",
  env: { NOMOS_RUN_PROFILE: "fast" } };`,
  );
  const env = { CONSENSUS_SLOT_TIME: "1" };
  const table = await say("env", { env });
  assert.match(table, /^CONSENSUS_SECURITY_PARAM +7 +nomos\.config\.ts:1 /m);
  assert.match(table, /^CONSENSUS_SLOT_TIME +- +nomos\.config\.ts:3 /m);
  assert.match(table, /^NOMOS_RUN_PROFILE +fast +nomos\.config\.ts:5 /m);
  assert.match(await say("run a.scenario.ts --repeat 2 --jobs 2", { env }), /^exit 0\n/);
  const failed = await say("run bad.scenario.ts", { env });
  assert.match(failed, /CONSENSUS_SECURITY_PARAM=7 NOMOS_RUN_PROFILE=fast\s+nomos-run run/);
  assert.doesNotMatch(failed, /CONSENSUS_SLOT_TIME/);
});

test("each scenario file sees only its own environment variables and those of its imports, with any number of jobs", async (t) => {
  const sees = (name: string, wanted: string) => `${HEAD}
const seen = () => [process.env.MODE, process.env.SHARED, process.env.GONE, process.env.LATE].join();
const loaded = seen();
export default stepped("${name}", async (s) => {
  await s.expect(loaded).toBe("${wanted}");
  await s.expect(seen()).toBe("${wanted}");
  process.env.LATE = "${name}";
});`;
  const { say } = projectFolder(t, {
    ...DOTENV,
    ".env": "SHARED=yes\n",
    "b.env": "MODE=b\n",
    "helper.ts": 'import "dotenv/config";',
    "a.scenario.ts": `import "./helper.ts"; process.env.MODE = "a"; delete process.env.GONE;\n${sees("a", "a,yes,,")}`,
    "b.scenario.ts": `import "./helper.ts"; process.loadEnvFile("b.env");\n${sees("b", "b,yes,here,")}`,
    "c.scenario.ts": sees("c", ",,here,"),
    "d.scenario.ts": `import "dotenv/config";\n${sees("d", ",yes,here,")}`,
  });
  for (const jobs of [1, 2]) assert.match(await say(`run --jobs ${jobs}`, { env: { GONE: "here" } }), /^exit 0\n/);
});

test("the secrets of each file stay hidden while other files run", async (t) => {
  const leaks = (name: string) => `process.loadEnvFile("${name}.env");
${HEAD}export default stepped("${name}", async () => { throw new Error("key " + process.env.API_KEY); });`;
  const { say, read, cwd } = projectFolder(t, {
    "a.env": "API_KEY=first-Zq81xkP4",
    "b.env": "API_KEY=other-Lm27wyT9",
    "a.scenario.ts": leaks("a"),
    "b.scenario.ts": leaks("b"),
  });
  for (const jobs of [1, 2]) {
    const said = await say(`run --jobs ${jobs}`);
    assert.match(said, /key \[secret:API_KEY\]/);
    const files = readdirSync(join(cwd, ".nomos-run"), { recursive: true, withFileTypes: true });
    const texts = files
      .filter((one) => one.isFile())
      .map((one) => read(join(one.parentPath.slice(cwd.length), one.name)));
    assert.doesNotMatch([said, ...texts].join(), /Zq81xkP4|Lm27wyT9/);
  }
});

test("if a scenario changes one of nomos-run's environment variables while it runs, the user gets a warning, and later runs and the rerun command are unaffected", async (t) => {
  const { say, cwd } = projectFolder(t, {
    "a.scenario.ts": `${HEAD}export default stepped("a", async (s) => {
  process.env.NOMOS_RUN_OUT = "elsewhere";
  process.env.LOGOS_BLOCKCHAIN_NODE_BIN = "./broken";
  await s.expect(1).toBe(2);
});`,
  });
  const said = await say("run a.scenario.ts --repeat 2");
  assert.match(said, /warning: a\.scenario\.ts changed LOGOS_BLOCKCHAIN_NODE_BIN during its run/);
  assert.doesNotMatch(said, /NODE_BIN=/);
  assert.ok(!existsSync(join(cwd, "elsewhere")));
});

test("each file gets its own copy of a shared module, with any number of jobs", async (t) => {
  const sees = (name: string, own: string, wanted: string) => `${own}
import { loadEnv } from "./env.ts";
import { count } from "./count.mjs";
import { count as same } from "./again.ts";
loadEnv();
const { MODE } = await import("./mode.ts");
const common = await import("./common.cjs");
${HEAD}export default stepped("${name}", async (s) => {
  const late = await import("./count.mjs");
  const seen = [process.env.SHARED, MODE, common.default.MODE, count(), same(), late.count()];
  await s.expect(seen.join()).toBe("yes,${wanted},${wanted},1,2,3");
});`;
  const { say } = projectFolder(t, {
    ".env": "SHARED=yes\n",
    "env.ts": "let done = false;\nexport function loadEnv() { if (!done) process.loadEnvFile(); done = true; }",
    "mode.ts": "export const MODE = process.env.MODE;",
    "common.cjs": "module.exports = { MODE: process.env.MODE };",
    "count.mjs": "let calls = 0;\nexport const count = () => ++calls;",
    "again.ts": 'export * from "./count.mjs";',
    "a.scenario.ts": sees("a", "", ""),
    "b.scenario.ts": sees("b", 'process.env.MODE = "b";', "b"),
    "c.scenario.ts": sees("c", 'process.env.MODE = "c";', "c"),
  });
  for (const jobs of [1, 2]) assert.match(await say(`run --jobs ${jobs}`), /^exit 0\n/);
});

test("a byte-order mark doesn't hide the first variable of a .env file", async (t) => {
  const { say } = projectFolder(t, {
    ".env": "\uFEFFCONSENSUS_SECURITY_PARAM=17\r\n",
    "more.env": "\uFEFF# A comment\nNOMOS_RUN_PROFILE=fast\nCONSENSUS_SLOT_TIME=3\n",
    "nomos.config.ts": `import { loadEnvFile } from "node:process";
process.loadEnvFile();
loadEnvFile("more.env");
export default {};`,
  });
  const table = await say("env", { env: { CONSENSUS_SLOT_TIME: "1" } });
  assert.match(table, /^CONSENSUS_SECURITY_PARAM +17 /m);
  assert.match(table, /^NOMOS_RUN_PROFILE +fast /m);
  assert.match(table, /^CONSENSUS_SLOT_TIME +1 /m);
});

test("a relative path in a variable of the project file is resolved against that file's folder", async (t) => {
  const { say, write, cwd } = projectFolder(t, { "sub/empty": "" });
  for (const config of [
    'process.env.NOMOS_RUN_OUT = "kept"; export default {};',
    'export default { env: { NOMOS_RUN_OUT: "kept" } };',
  ]) {
    write("nomos.config.ts", config);
    assert.ok((await say("why latest", { below: "sub" })).includes(join(cwd, "kept")));
  }
  const said = await say("why latest", { below: "sub", env: { NOMOS_RUN_OUT: "kept" } });
  assert.ok(said.includes(join(cwd, "sub", "kept")), said);
});
