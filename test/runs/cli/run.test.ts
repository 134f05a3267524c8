import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { sweepProcesses } from "../../../lib/host/processes/processes.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { pause } from "../../support/pause.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../../support/program.ts";
import { assertMatchesSchemas } from "../../support/published-schemas.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const FAST = ["--profile", "fast", "--seed", "cli"];

/** Writes a scenario of two nodes for two seconds. That is too short for finality, so it omits agreement. */
function writeQuick(cwd: string, name = "quick", body = ""): void {
  writeFileSync(
    join(cwd, "quick.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("${name}")
  .topologyWith((t) => t.networkStar().validators(2))
  .without("agreement")
  ${body}
  .withRunDuration("16s")
  .build();
`,
  );
}

/** Creates a folder with that scenario. */
function quick(t: TestContext, name?: string, body?: string): string {
  const cwd = scratch(t);
  writeQuick(cwd, name, body);
  return cwd;
}

/** Returns a call that adds a workload with this code. */
const workload = (act: string) => `.withWorkload({ name: "own", async start(ctx) { ${act} } })`;

/** Adds an expectation whose metric changes if a single event is missing. */
const COUNTS_EVENTS = `.withExpectation({ name: "own", judge: ({ events }) =>
  ({ outcome: "passed", summary: "counted", figures: { events: events.length }, limits: {}, findings: [] }) })`;

describe("run", { concurrency: 2 }, () => {
  it(
    "the run command passes with exit code 0, records evidence that can be checked again, and leaves nothing behind",
    MAIN_PATH,
    (t) =>
      undisturbed(t, async (cwd) => {
        writeQuick(cwd, "quick", COUNTS_EVENTS);
        const { code, stdout, stderr } = await nomosRun(t, ["quick.scenario.ts", ...FAST], { cwd });
        assert.equal(code, 0, stdout + stderr);
        assert.equal(stderr, "");
        assert.match(stdout, /\nPASSED {2}quick, /);
        const folder = latestRun(cwd);
        assert.deepEqual(readdirSync(folder).toSorted(), [
          ".files.json",
          "binding.json",
          "events.ndjson",
          "guardian.log",
          "logs",
          "nodes",
          "plan.lock.json",
          "report.html",
          "run.json",
          "sources",
        ]);
        const report = readReport(folder);
        assert.ok(stdout.includes(`${relative(cwd, folder)}/report.html`), stdout);
        assert.deepEqual([report.inventory.created, report.inventory.removed], [3, 3]);
        const load = readEvents(folder).find((event) => event.type === "machine.load");
        assert.equal(load !== undefined, process.platform === "linux");
        assert.match(report.build, /^1\.1\.0 \([0-9a-f]{12}\+?, [0-9a-f]{12}\)$/);
        assert.deepEqual(markedProcesses(report.runId), []);

        assertMatchesSchemas(folder);
        const again = await nomosRun(t, ["recheck", "latest", "--json"], { cwd });
        assert.deepEqual(JSON.parse(again.stdout).expectations, report.expectations);
      }),
  );

  it("--keep-on-failure still judges how the nodes stop, and keeps them only after another failure", async (t) => {
    const run = async (body: string) => {
      const cwd = quick(t, "quick", body);
      const { code, stdout } = await nomosRun(t, ["quick.scenario.ts", ...FAST, "--keep-on-failure"], { cwd });
      const { runId, expectations } = readReport(latestRun(cwd));
      t.after(() => sweepProcesses({ runId, clock: systemClock }));
      assert.equal(code, 1, stdout);
      const failed = expectations.filter(({ outcome }) => outcome === "failed").map(({ expectation }) => expectation);
      return { failed, isKept: markedProcesses(runId).length > 0, offersDown: stdout.includes("nomos-run down") };
    };
    const crash = '.topologyWith((t) => t.nodeConfigPatch(1, { misbehave: { kind: "crash-at-stop" } }))';
    assert.deepEqual(await run(crash), { failed: ["clean-stop"], isKept: false, offersDown: false });
    const missing = ".expectLog({ must: /a line that no node writes/ })";
    assert.deepEqual(await run(missing), { failed: ["logs"], isKept: true, offersDown: true });
  });

  it("--keep leaves the nodes running, and ps, logs and clean work on them", async (t) => {
    const cwd = quick(t);
    const kept = await nomosRun(t, ["run", "quick.scenario.ts", ...FAST, "--keep", "--out", "elsewhere"], { cwd });
    assert.equal(kept.code, 0, kept.stdout + kept.stderr);
    const [runId = ""] = readdirSync(join(cwd, "elsewhere/runs"));
    t.after(() => sweepProcesses({ runId, clock: systemClock }));
    assert.ok(kept.stdout.includes(`take them down with: nomos-run down ${runId}`), kept.stdout);
    assert.ok(!existsSync(join(cwd, ".nomos-run")));

    const listed = JSON.parse((await nomosRun(t, ["ps", "--json"], { cwd })).stdout) as {
      run: string;
      state: string;
      runner: number | null;
      guardian: number | null;
      nodes: { name: string; pid: number }[];
    }[];
    const mine = listed.find(({ run }) => run === runId);
    assert.ok(mine);
    assert.deepEqual([mine.state, mine.runner], ["kept", null]);
    assert.ok(mine.guardian);
    assert.deepEqual(
      mine.nodes.map(({ name }) => name),
      ["validator-0", "validator-1"],
    );

    const all = await nomosRun(t, ["logs", runId.slice(0, 22), "--out", "elsewhere"], { cwd });
    assert.equal(all.code, 0, all.stderr);
    // The lines come in the order of time, and either node may start first.
    assert.match(all.stdout, /^validator-[01] \| /);
    assert.match(all.stdout, /^validator-0 \| .+\n/m);
    assert.match(all.stdout, /^validator-1 \| .+\n/m);
    const one = await nomosRun(t, ["logs", "latest", "validator-1", "--out", "elsewhere"], { cwd });
    assert.ok(
      one.stdout.startsWith(readFileSync(join(cwd, "elsewhere/latest/logs/validator-1.log"), "utf8").slice(0, 500)),
    );
    const none = await nomosRun(t, ["logs", "latest", "validator-2", "--out", "elsewhere"], { cwd });
    assert.equal(none.code, 64);
    assert.match(
      none.stderr,
      /^error NR-CLI-NODE-UNKNOWN: there is no log for "validator-2" in .+\n {2}Did you mean validator-0\?\n$/,
    );

    const following = start(t, ["logs", "-f", "latest", "--out", "elsewhere"], { cwd });
    const cleaned = await nomosRun(t, ["clean", runId], { cwd });
    assert.equal(cleaned.stdout, `${runId}: removed 3 of 3 processes\n`);
    assert.equal(cleaned.code, 0);
    assert.equal((await following.finished).code, 0, "following ends with the run");
    assert.deepEqual(markedProcesses(runId), []);
  });

  it("clean removes a run in progress only when given its id and --force", async (t) => {
    const cwd = quick(t, "busy", workload("await ctx.clock.sleep(60_000, ctx.signal);"));
    const run = start(t, ["quick.scenario.ts", ...FAST, "--duration", "60s"], { cwd });
    await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
    const runId = latestRun(cwd).split("/").at(-1) ?? "";
    const refused = await nomosRun(t, ["clean", runId], { cwd });
    assert.equal(refused.code, 64);
    assert.match(
      refused.stderr,
      new RegExp(`^error NR-CLI-RUN-ALIVE: run ${runId} has not ended: its runner is pid ${run.pid}$`, "m"),
    );
    assert.ok(markedProcesses(runId).length >= 3);
    const forced = await nomosRun(t, ["clean", runId, "--force"], { cwd });
    assert.equal(forced.code, 0, forced.stderr);
    const { code, stdout } = await run.finished;
    assert.equal(code, 3, stdout);
    assert.equal(readReport(latestRun(cwd)).verdict, "error");
  });

  it("the run command exits immediately on a second Ctrl-C", async (t) => {
    const cwd = quick(t, "stubborn", workload("await new Promise(() => undefined);"));
    const run = start(t, ["quick.scenario.ts", ...FAST, "--duration", "60s"], { cwd });
    await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
    const runId = latestRun(cwd).split("/").at(-1) ?? "";
    // A frozen guardian doesn't answer, so the teardown lasts until the second signal.
    await pause(Number.parseInt(markedProcesses(runId).find((line) => line.includes(" guardian --log ")) ?? "", 10));
    process.kill(run.pid, "SIGINT");
    await awaitEvent(cwd, "the teardown", (event) => event.type === "stage.started" && event.stage === "tear down");
    // Signals within half a second count as one.
    await systemClock.sleep(600);
    process.kill(run.pid, "SIGINT");
    const { code, stdout, stderr } = await run.finished;
    assert.equal(code, 130, stdout + stderr);
    assert.match(stdout, /SIGINT: taking everything down; a second signal exits immediately/);
    assert.doesNotMatch(readFileSync(join(latestRun(cwd), "guardian.log"), "utf8"), /nothing is left/);
    assert.deepEqual(markedProcesses(runId), []);
  });

  it("the run command ends cleanly with an error after an uncaught exception", async (t) => {
    const cwd = quick(t, "careless", workload('queueMicrotask(() => { throw new Error("caught by nobody"); });'));
    const { code, stdout } = await nomosRun(t, ["quick.scenario.ts", ...FAST, "--duration", "60s"], { cwd });
    assert.equal(code, 3, stdout);
    const report = readReport(latestRun(cwd));
    assert.equal(report.verdict, "error");
    assert.match(report.why, /uncaught error: caught by nobody/);
    assert.equal(report.inventory.created, report.inventory.removed);
  });

  it("the run command can print one JSON object per line, with the result last", (t) =>
    undisturbed(t, async (cwd) => {
      writeQuick(cwd);
      const { code, stdout } = await nomosRun(t, ["quick.scenario.ts", ...FAST, "--reporter", "json"], { cwd });
      assert.equal(code, 0, stdout);
      const lines = stdout
        .trimEnd()
        .split("\n")
        .map((line) => JSON.parse(line) as { type: string });
      assert.deepEqual(lines.slice(0, -1), readEvents(latestRun(cwd)));
      const { type, ...result } = lines.at(-1) as unknown as { type: string } & RunReport;
      assert.equal(type, "result");
      assert.deepEqual(result, readReport(latestRun(cwd)));
    }));

  it("the run command runs several files in order, and exits with the worst verdict", (t) =>
    undisturbed(t, async (cwd) => {
      writeQuick(cwd);
      const judgement = '{ outcome: "failed", summary: "never good", figures: {}, limits: {}, findings: [] }';
      const text = readFileSync(join(cwd, "quick.scenario.ts"), "utf8");
      writeFileSync(
        join(cwd, "bad.scenario.ts"),
        text
          .replace("quick", "bad")
          .replace(
            ".without(",
            `.withExpectation({ name: "own", dependsOnPace: false, judge: () => (${judgement}) })\n  .without(`,
          ),
      );
      const args = ["run", "bad.scenario.ts", "quick.scenario.ts", "--reporter", "plain", ...FAST];
      const { code, stdout } = await nomosRun(t, args, { cwd });
      assert.equal(code, 1, stdout);
      assert.match(
        stdout,
        /\nfailed {2}bad {4}--seed cli {2}\S+\npassed {2}quick {2}--seed cli {2}\S+\n1 failed, 1 passed\n$/,
      );
      const runs = join(cwd, ".nomos-run/runs");
      const [first, second] = readdirSync(runs)
        .toSorted()
        .map((id) => readEvents(join(runs, id)));
      assert.ok(Number(second?.[0]?.t) < Number(first?.at(-1)?.t), "each run's clock starts at 0");
    }));
});

describe("plan", () => {
  it("the plan command prints text or one JSON document, and starts nothing", MAIN_PATH, async (t) => {
    const cwd = quick(t);
    const text = await nomosRun(t, ["plan", "quick.scenario.ts", ...FAST], { cwd });
    assert.equal(text.code, 0, text.stderr);
    assert.match(
      text.stdout,
      /^quick on local, node kind embedded\nseed cli \(--seed\), digest blake2b-256:[0-9a-f]{64}\n/,
    );
    const json = await nomosRun(t, ["plan", "quick.scenario.ts", ...FAST, "--json"], { cwd });
    const document = JSON.parse(json.stdout) as { plan: { seed: string }; digest: string };
    assert.equal(document.plan.seed, "cli");
    assert.ok(text.stdout.includes(document.digest));
    assert.ok(!existsSync(join(cwd, ".nomos-run")));
  });
});
