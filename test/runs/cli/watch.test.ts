import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { descendantsOf, processTable } from "../../../lib/host/processes/process-table.ts";
import { eventually } from "../../support/eventually.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { EXECUTABLE, nomosRun, scratch, start } from "../../support/program.ts";

const scenarioText = (name: string, step: string, head = "") => `import { scenario } from "nomos-run";
${head}
export default scenario("${name}").topologyWith((t) => t.validators(1))
  .steps(async ({ expect, nodes: [a], sleep }) => { ${step} }).build();
`;

/** Starts --watch on a folder with these files. `round` returns the output up to the next wait for changes. */
function watching(t: TestContext, files: Record<string, string>, flags: readonly string[], cwd = scratch(t)) {
  mkdirSync(join(cwd, "tests"));
  // Many editors save by replacing the file.
  const save = (name: string, text: string) => {
    writeFileSync(join(cwd, "saving"), text);
    renameSync(join(cwd, "saving"), join(cwd, "tests", name));
  };
  for (const [name, text] of Object.entries(files)) save(name, text);
  const watch = start(t, ["run", "tests", "--watch", "--no-report", ...flags], { cwd });
  let said = "";
  for (const stream of [watch.child.stdout, watch.child.stderr])
    stream?.on("data", (text: string) => {
      said += text;
    });
  const until = async (pattern: RegExp) => {
    await eventually(`${pattern}`, () => assert.match(said, pattern));
    const text = said;
    said = "";
    return text;
  };
  const runs = () => readdirSync(join(cwd, ".nomos-run/runs")).length;
  return { ...watch, cwd, save, until, runs, round: () => until(/watching for changes/) };
}

test(
  "--watch reruns only the files that a change affects, and exits with the code of a file that still fails",
  MAIN_PATH,
  async (t) => {
    const files = {
      "a.scenario.ts": scenarioText("a", "expect(N).toBe(1);", 'import { N } from "./n.ts";'),
      "b.scenario.ts": scenarioText("b", "expect(1).toBe(2);"),
      "n.ts": "export const N = 0;",
    };
    const { child, cwd, finished, round, runs, save } = watching(t, files, ["--backend", "sim"]);
    assert.match(await round(), /files: 2 not passed/);
    save("n.ts", "export const N = 1;");
    assert.match(await round(), /n\.ts changed; running 1 file[^]*1 not passed \(tests\/b\.scenario\.ts\), 1 passed/);
    assert.equal(runs(), 3);

    save("c.scenario.ts", scenarioText("c", "expect(M).toBe(1);", 'import { M } from "./m.ts";'));
    assert.match(await round(), /NR-HOST-SCENARIO-IMPORT[^]*1 not run \(tests\/c\.scenario\.ts\), 1 passed/);
    save("m.ts", "export const M = 1;");
    assert.match(await round(), /files: 1 not passed \(tests\/b\.scenario\.ts\), 2 passed/);
    rmSync(join(cwd, "tests/a.scenario.ts"));
    assert.match(await round(), /files: 1 not passed \(tests\/b\.scenario\.ts\), 1 passed/);
    child.kill("SIGINT");
    assert.equal((await finished).code, 1);
    const again = await nomosRun(t, ["run", "--last-failed"], { cwd });
    assert.equal(again.code, 1, again.stdout + again.stderr);
  },
);

test("--watch restarts its runs when the node is rebuilt, and leaves no process after Ctrl-C", async (t) => {
  const cwd = scratch(t);
  const node = join(cwd, "node");
  const build = (comment: string) =>
    writeFileSync(node, `#!/bin/sh\n# ${comment}\nexec ${EXECUTABLE} "$@"\n`, { mode: 0o755 });
  build("first");
  const files = { "a.scenario.ts": scenarioText("a", 'await a.restart(); await sleep("10m");') };
  const { child, finished, pid, runs, until } = watching(t, files, ["--node-bin", node, "--profile", "fast"], cwd);
  await until(/step 1: restart/);
  const first = descendantsOf(pid);
  build("second");
  await until(/node changed; running all files[^]*step 1: restart/);
  assert.equal(runs(), 2);
  const all = [...first, ...descendantsOf(pid)];
  child.kill("SIGINT");
  assert.equal((await finished).code, 130);
  await eventually("all processes to end", () =>
    assert.deepEqual(
      all.filter((one) => processTable.look(one.pid)),
      [],
    ),
  );
});

test("--watch ends at once if the command line is wrong", async (t) => {
  const cwd = scratch(t);
  for (const flag of ["--keep", "--repeat=0"]) {
    const { code, stderr } = await nomosRun(t, ["run", ".", "--watch", flag], { cwd });
    assert.deepEqual([code, /NR-CLI-/.test(stderr)], [64, true]);
  }
  assert.ok(!existsSync(join(cwd, ".nomos-run")));
});

for (const jobs of ["1", "2"]) {
  test(`--watch notices changes to a file that the steps import, with --jobs ${jobs}`, async (t) => {
    const files = {
      "a.scenario.ts": scenarioText("a", 'expect((await import("./" + "n.ts")).N).toBe(1);'),
      "b.scenario.ts": scenarioText("b", "expect(1).toBe(1);"),
      "n.ts": "export const N = 1;",
    };
    const { round, save } = watching(t, files, ["--backend", "sim", "--jobs", jobs]);
    assert.match(await round(), /files: 2 passed/);
    save("n.ts", "export const N = 2;");
    assert.match(await round(), /running 1 file[^]*1 not passed \(tests\/a\.scenario\.ts\)/);
  });
}
