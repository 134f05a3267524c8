import assert from "node:assert/strict";
import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, EXECUTABLE, latestRun, nomosRun, readReport, scratch, start } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

/** Writes a scenario of one node with quick finality, with extra builder calls and extra code above it. */
function writeOwn(cwd: string, { calls = "", above = "" }): void {
  writeFileSync(
    join(cwd, "own.scenario.ts"),
    `import { scenario } from "nomos-run";
${above}
export default scenario("own")
  .topologyWith((t) => t.networkStar().validators(1).securityParam(8))
  ${calls}
  .withRunDuration("16s")
  .build();
`,
  );
}

/** Creates a folder with that scenario. */
function folderWith(t: TestContext, own: Parameters<typeof writeOwn>[1]): string {
  const cwd = scratch(t);
  writeOwn(cwd, own);
  return cwd;
}

const judging = (act: string) => `.withExpectation({ name: "own", judge() { ${act} } })`;
const SIM = ["own.scenario.ts", "--deployer", "sim"];

describe("custom code", { concurrency: 2 }, () => {
  it("process.exit(0) in a workload ends the run with an error, and the nodes are removed", async (t) => {
    const cwd = folderWith(t, { calls: '.withWorkload({ name: "own", async start() { process.exit(0) } })' });
    const { code, stderr } = await nomosRun(t, ["own.scenario.ts", "--profile", "fast"], { cwd });
    assert.equal(code, 3);
    assert.match(stderr, /^error NR-HOST-SCENARIO-EXIT: /m);
    const runId = latestRun(cwd).split("/").at(-1) ?? "";
    await waitFor({
      clock: systemClock,
      what: "the nodes' removal",
      timeoutMs: 60_000,
      intervalMs: 100,
      look: () => {
        const left = markedProcesses(runId);
        return left.length === 0 ? { done: true, value: undefined } : { done: false, seen: left.join() };
      },
    });
  });

  it("process.exit(0) in an expectation ends a run or a recheck with an error", async (t) => {
    const exiting = folderWith(t, { calls: judging("process.exit(0)") });
    const { code, stderr } = await nomosRun(t, SIM, { cwd: exiting });
    assert.equal(code, 3);
    assert.match(stderr, /^error NR-HOST-SCENARIO-EXIT: /m);

    const cwd = folderWith(t, {
      above: 'import { existsSync } from "node:fs";',
      calls: judging(
        'if (existsSync("now")) process.exit(0); return { outcome: "failed", summary: "no", figures: {}, limits: {}, findings: [] };',
      ),
    });
    assert.equal((await nomosRun(t, SIM, { cwd })).code, 1);
    writeFileSync(join(cwd, "now"), "");
    const again = await nomosRun(t, ["recheck", "latest"], { cwd });
    assert.equal(again.code, 3);
    assert.match(again.stderr, /^error NR-HOST-SCENARIO-EXIT: /m);
  });

  it("an unhandled rejection in an expectation ends a run or a recheck with an error", async (t) => {
    const passed = '{ outcome: "passed", summary: "yes", figures: {}, limits: {}, findings: [] }';
    const cwd = folderWith(t, { calls: judging(`void Promise.reject(new Error("unheard")); return ${passed};`) });
    for (const args of [SIM, ["own.scenario.ts", "--profile", "fast"]]) {
      const { code, stdout } = await nomosRun(t, args, { cwd });
      assert.equal(code, 3, stdout);
      assert.match(stdout, /NR-RUN-OWN-CODE.*uncaught error: unheard/s);
      assert.equal(readReport(latestRun(cwd)).verdict, "error");
    }
    const lazy = folderWith(t, {
      above: 'import { existsSync } from "node:fs";',
      calls: judging(`if (existsSync("now")) void Promise.reject(new Error("unheard")); return ${passed};`),
    });
    assert.equal((await nomosRun(t, SIM, { cwd: lazy })).code, 0);
    writeFileSync(join(lazy, "now"), "");
    const again = await nomosRun(t, ["recheck", "latest"], { cwd: lazy });
    assert.equal(again.code, 3);
    assert.match(again.stderr, /unheard/);
  });

  it("an expectation can't override the exit code", async (t) => {
    const failed = 'return { outcome: "failed", summary: "no", figures: {}, limits: {}, findings: [] };';
    const cwd = folderWith(t, { calls: judging(`process.exitCode = 0; ${failed}`) });
    assert.equal((await nomosRun(t, SIM, { cwd })).code, 1);
  });

  it("ctx.clock.sleep rejects a string and asks for milliseconds", async (t) => {
    const calls = '.withWorkload({ name: "own", async start(ctx) { await ctx.clock.sleep("5s") } })';
    for (const args of [SIM, ["own.scenario.ts", "--profile", "fast"]]) {
      await undisturbed(t, async (cwd) => {
        writeOwn(cwd, { calls });
        const { code, stdout } = await nomosRun(t, args, { cwd });
        assert.equal(code, 1, stdout);
        assert.match(stdout, /ctx\.clock\.sleep\("5s"\): pass a number of milliseconds/);
      });
    }
  });

  it("a thrown value that can't be converted to text is still reported", async (t) => {
    const judged = await nomosRun(t, SIM, { cwd: folderWith(t, { calls: judging("throw Object.create(null)") }) });
    assert.equal(judged.code, 2);
    assert.match(judged.stdout, /the judgement itself failed: a value that can't be converted to text/);
    for (const above of ["throw Object.create(null);", "throw { toString() { throw 1 } };"]) {
      const { code, stderr } = await nomosRun(t, SIM, { cwd: folderWith(t, { above }) });
      assert.equal(code, 64);
      assert.match(stderr, /^error NR-HOST-SCENARIO-THREW: the scenario file threw a value that can't be converted/m);
    }
  });

  it("a scenario file that calls process.exit while loading is refused", async (t) => {
    const cwd = folderWith(t, { above: "process.exit(0);" });
    const { code, stdout, stderr } = await nomosRun(t, ["own.scenario.ts"], { cwd });
    assert.equal(
      stderr,
      `error NR-HOST-SCENARIO-THREW: own.scenario.ts ended the program while it was loading
  Remove process.exit from the file. nomos-run runs the exported plan after loading it.
`,
    );
    assert.deepEqual([code, stdout], [64, ""]);
  });

  it("a scenario file that causes an unhandled rejection while loading is refused", async (t) => {
    for (const above of [
      'Promise.reject(new Error("unheard"));',
      'setTimeout(() => { throw new Error("unheard") }); await new Promise((done) => setTimeout(done, 500));',
    ]) {
      const { code, stderr } = await nomosRun(t, ["plan", "own.scenario.ts"], { cwd: folderWith(t, { above }) });
      assert.match(stderr, /^error NR-HOST-SCENARIO-THREW: uncaught error while loading .*: unheard\n/);
      assert.equal(code, 64);
    }
  });
});

describe("a run", { concurrency: 2 }, () => {
  it("a run ends with an error if its event stream is truncated", async (t) => {
    // The run lasts until the test has truncated the stream.
    const waits = 'while (!existsSync("truncated")) await clock.sleep(20);';
    const cwd = folderWith(t, {
      above: 'import { existsSync } from "node:fs";',
      calls: `.without("agreement").withWorkload({ name: "own", async start({ clock }) { ${waits} } })`,
    });
    const { finished } = start(t, ["own.scenario.ts", "--profile", "fast"], { cwd });
    await awaitEvent(cwd, "the window", ({ type }) => type === "window.opened");
    truncateSync(join(latestRun(cwd), "events.ndjson"));
    writeFileSync(join(cwd, "truncated"), "");
    const { code, stdout } = await finished;
    assert.equal(code, 3, stdout);
    const { verdict, errors } = readReport(latestRun(cwd));
    assert.equal(verdict, "error");
    assert.deepEqual(
      errors.map((error) => error.code),
      ["NR-HOST-WRITE"],
    );
    assert.match(stdout, /error NR-HOST-WRITE in tear down: another program changed\s/);
    assert.equal((await nomosRun(t, ["recheck", "latest"], { cwd })).code, 3);
  });

  it("a run reports that the working directory has been deleted", async (t) => {
    const cwd = join(scratch(t), "gone");
    mkdirSync(cwd);
    const line = `rmdir "$PWD" && exec "$0" --version`;
    const { code, stderr } = await start(t, ["-c", line, EXECUTABLE], { cwd, program: ["/bin/sh"] }).finished;
    assert.match(stderr, /^error NR-HOST-FOLDER: the current folder no longer exists\n/);
    assert.equal(code, 3);
  });
});
