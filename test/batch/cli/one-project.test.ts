import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { HEAD, projectFolder } from "../../support/project-folder.ts";

const failing = `${HEAD}export default stepped("red", ({ expect }) => expect(1).toBe(2));`;
const below = { below: "sub" };

test("all folders of a project share its results, and --last-failed works from each", async (t) => {
  const { cwd, say, read } = projectFolder(t, {
    "sub/a.scenario.ts": failing,
    "a.scenario.ts": failing.replace("toBe(2)", "toBe(1)"),
  });
  await say("run a.scenario.ts", below);
  assert.ok(!existsSync(join(cwd, "sub/.nomos-run")));
  assert.match(await say("run --last-failed --reporter junit=again.xml"), /^exit 1.*running in \S+sub,/s);
  assert.match(read("again.xml"), /<failure/);
});

test("existing runs in a project's subfolder still open, and list says how to reach them", async (t) => {
  const { say } = projectFolder(t, { "sub/a.scenario.ts": failing });
  await say("run a.scenario.ts --out .nomos-run", below);
  for (const name of ["latest", "sim-"]) assert.match(await say(`recheck ${name}`, below), /^exit 1/);
  assert.match(await say("list", below), /add --out \.nomos-run/);
});

test("prune in a subfolder deletes that folder's own runs, and keeps the project's runs", async (t) => {
  const { cwd, say } = projectFolder(t, { "sub/a.scenario.ts": failing });
  await say("run a.scenario.ts --out .nomos-run", below);
  await say("run a.scenario.ts", below);
  await say("prune --keep 0", below);
  const runsIn = (folder: string) => readdirSync(join(cwd, folder, ".nomos-run/runs")).length;
  assert.deepEqual([runsIn("sub"), runsIn(".")], [0, 1]);
  await say("prune --keep 0", { ...below, env: { NOMOS_RUN_OUT: join(cwd, ".nomos-run") } });
  assert.equal(runsIn("."), 0);
});

test("prune keeps a user's folder whose name looks like a temporary one", async (t) => {
  const { say, read, write, cwd } = projectFolder(t, { "a.scenario.ts": failing });
  await say("run");
  const notes = `.nomos-run/runs/${readdirSync(join(cwd, ".nomos-run/runs"))[0]}/.archive-backup/notes.txt`;
  write(notes, "mine");
  await say("prune --keep 0");
  assert.equal(read(notes), "mine");
});

test("every command uses the results folder that the project file sets with NOMOS_RUN_OUT", async (t) => {
  const config = 'export default { backend: "sim", env: { NOMOS_RUN_OUT: "results" } };';
  const { say } = projectFolder(t, { "a.scenario.ts": failing, "nomos.config.ts": config });
  await say("run");
  assert.match(await say("list"), /red/);
  assert.match(await say("run --last-failed"), /^exit 1/);
});

test("every command that starts new nodes uses the node settings of the project file", async (t) => {
  const config =
    'export default { seed: "1", defaultPreset: "real", presets: { real: { nodeBin: "not-built" }, sim: { backend: "sim", profile: "fast" } } };';
  const { say } = projectFolder(t, { "a.scenario.ts": failing, "nomos.config.ts": config });
  const search = "explore a.scenario.ts --trials 1 --jobs 1 --shrink-budget 0s";
  for (const line of [search, "explore --trials 1", "bisect a.scenario.ts --rate 100%", "demo -e 0"])
    assert.match(await say(line), /^exit (3|64|125)\n.*not-built/s, line);
  assert.match(
    await say(`${search} --preset sim --verbose`),
    /^exit 1.*ignores these settings of the project file: seed\n.*--preset sim --backend sim --profile default/s,
  );
});

test("a replay uses the project's variables, and the original text of the files that the steps imported", async (t) => {
  const steps = 'async ({ expect }) => expect((await import("./late.ts")).word).toBe(process.env.WORD)';
  const { say, write } = projectFolder(t, {
    "nomos.config.ts": 'export default { backend: "sim", env: { WORD: "old" } };',
    "a.scenario.ts": `${HEAD}export default stepped("late", ${steps});`,
    "late.ts": 'export * from "./word.ts";',
    "word.ts": 'export const word = "old";',
  });
  assert.match(await say("run"), /^exit 0/);
  write("word.ts", 'export const word = "new";');
  assert.match(await say("replay latest"), /^exit 0.*saved copy/s);
});

test("a damaged times.json gives a warning that names the file", async (t) => {
  const { say } = projectFolder(t, { "a.scenario.ts": failing, ".nomos-run/times.json": "{" });
  assert.match(await say("run --repeat 2"), /aren't recorded: \S+times\.json/);
});
