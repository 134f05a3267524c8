import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { descendantsOf } from "../../../lib/host/processes/process-table.ts";
import { identify, lookAt, processesOf } from "../../../lib/host/processes/processes.ts";
import { builtFile } from "../../../lib/host/runtime/self.ts";
import { eventually } from "../../support/eventually.ts";
import { LOGOS_NODE } from "../../support/logos-node.ts";
import { MAIN_PATH, THOROUGH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../../support/program.ts";

const FAST = ["run", "a.scenario.ts", "--clock", "fast"];
const ONE_NODE = `.topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(4))
  .chainWith({ epoch: { stakeStabilization: 99, nonceBuffer: 99, nonceStabilization: 99 } })`;
/**
 * A scenario for quick searches. Its empty setup task makes the search skip its initial check of the node build.
 * Without the agreement check, no run waits for finality.
 */
const SEARCHED = `${ONE_NODE}.withRunDuration("3s").without("agreement").exploreWith({ nodes: 1, faultCount: 0 })
  .setup(task("nothing", { description: "does nothing", run: async () => {} }))`;
const EXPLORE = ["explore", "a.scenario.ts", "--seed", "1", "--trials", "1", "--jobs", "1", "--json"];
const skip = !builtFile(`clock-keeper-linux-${process.arch}`) && "needs Linux and a C compiler";

function project(t: TestContext, calls: string): string {
  const cwd = scratch(t);
  const source = `import { scenario, task } from "nomos-run";\nexport default scenario("a")${calls}.build();\n`;
  writeFileSync(join(cwd, "a.scenario.ts"), source);
  return cwd;
}

describe("runs on the fast clock", { skip, concurrency: 2 }, () => {
  it("nodes, relays, the time server and the runner share a clock that jumps ahead", MAIN_PATH, async (t) => {
    const cwd = project(
      t,
      `.topologyWith((t) => t.networkFull().validators(3).slotDuration("5s").activeSlotCoeff(0.5).securityParam(20))
      .enableNodeControl().withRunDuration("3m").seed("1")
      .chaosWith((c) => c.pause({ at: "20s", for: "10s", targets: "validator-1" })
        .delay({ at: "90s", for: "20s", targets: "validator-2", delay: "200ms" }))
      .withWorkload({ name: "timer", async start({ clock, events, signal }) {
        for (;;) {
          const from = Date.now();
          await clock.sleep(1000, signal);
          events.emit("observation", { by: "timer", data: { realMs: Date.now() - from } });
        } } })`,
    );
    const { code, stdout, stderr } = await nomosRun(t, [...FAST, "--node-bin", LOGOS_NODE], { cwd });
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /PASSED +a, \w+ in \S+ on the fast clock/);
    const { endedAt, fastClockMs = 0 } = readReport(latestRun(cwd));
    assert.ok(Date.parse(endedAt) <= Date.now() && fastClockMs >= 180_000, stdout);
    // Check the fast-clock second that took the least real time, because a busy machine may slow down the run as a
    // whole. That second can be shorter than a real one only if the clock jumped.
    const seconds = readEvents(latestRun(cwd)).flatMap((event) =>
      event.type === "observation" && event.by === "timer" ? Number(event.data["realMs"]) : [],
    );
    assert.ok(Math.min(...seconds) < 500, seconds.join());
    assert.equal((await nomosRun(t, ["recheck", "latest"], { cwd })).code, 0);
  });

  it("a node that freezes fails the run", async (t) => {
    const cwd = project(
      t,
      `.topologyWith((t) => t.networkFull().validators(3)).withRunDuration("60s").withWorkload({ name: "freeze",
        async start({ cluster, clock }) {
          await clock.sleep(5000);
          process.kill(Number(cluster.node("validator-1").process.id), "SIGSTOP");
        } })`,
    );
    const { code, stdout } = await nomosRun(t, FAST, { cwd });
    assert.equal(code, 1, stdout);
    assert.match(stdout, /x keep-up: .*validator-1/);
  });

  for (const [signal, exit] of [
    ["SIGINT", 130],
    ["SIGKILL", null],
  ] as const) {
    it(`${signal} leaves no process behind, not even a paused one`, async (t) => {
      const cwd = project(
        t,
        `.topologyWith((t) => t.networkFull().validators(3)).enableNodeControl().withRunDuration("2h")
        .chaosWith((c) => c.pause({ at: "4s", for: "1h", targets: "validator-1" }))`,
      );
      const run = start(t, FAST, { cwd });
      await awaitEvent(cwd, "the pause", ({ type }) => type === "node.paused");
      const own = descendantsOf(run.pid).flatMap(({ pid }) => identify(pid) ?? []);
      assert.ok(own.some(({ pid }) => readFileSync(`/proc/${pid}/comm`, "utf8") === "nomos-run-clock\n"));
      run.child.kill(signal);
      assert.equal((await run.finished).code, exit);
      const { runId = "" } = readEvents(latestRun(cwd)).find((event) => event.type === "run.started") ?? {};
      await eventually("their end", () =>
        assert.deepEqual([...own.filter((one) => lookAt(one)), ...processesOf(runId)], []),
      );
    });
  }

  it("the fast clock is refused with compose, sim or --keep, before a run folder exists", async (t) => {
    const cwd = project(t, ".topologyWith((t) => t.validators(1))");
    for (const [flags, says] of [
      [["--backend", "compose"], /NR-CLOCK-UNSUPPORTED.*local\s+processes/s],
      [["--backend", "sim"], /NR-CLOCK-UNSUPPORTED.*simulation/s],
      [["--keep"], /NR-CLI-OPTION.*fast clock/s],
    ] as const) {
      const { code, stderr } = await nomosRun(t, [...FAST, ...flags], { cwd });
      assert.deepEqual([code, existsSync(join(cwd, ".nomos-run/runs"))], [64, false], stderr);
      assert.match(stderr, says);
    }
  });

  it(
    "a search continues in real time, and says so once, if a wrapper script starts the node without the fast clock",
    THOROUGH,
    async (t) => {
      const cwd = project(t, SEARCHED);
      writeFileSync(join(cwd, "node"), `#!/bin/sh\nunset LD_PRELOAD\nexec "${LOGOS_NODE}" "$@"\n`, { mode: 0o755 });
      const { code, stdout, stderr } = await nomosRun(t, [...EXPLORE, "--node-bin", "./node"], { cwd });
      assert.equal(stderr.match(/without the clock's library; going on in real time/g)?.length, 1, stderr);
      // On a busy machine, a run in real time may be inconclusive.
      assert.ok(code === 0 || code === 2, stdout + stderr);
      assert.deepEqual([JSON.parse(stdout).clock, JSON.parse(stdout).trials], [undefined, 1]);

      const bisected = await nomosRun(t, ["bisect", "a.scenario.ts", "--node-bin", "./node", "--clock", "fast"], {
        cwd,
      });
      assert.equal(bisected.code, 128, bisected.stdout);
      assert.match(bisected.stderr, /NR-CLOCK-UNSUPPORTED/);
    },
  );

  it("bisect runs in real time for a failure that a search found in real time", async (t) => {
    const cwd = project(t, SEARCHED);
    const path = join(cwd, "a.scenario.ts");
    writeFileSync(path, `// Fails ledger:\n// nomos-run run a.scenario.ts\n${readFileSync(path, "utf8")}`);
    const { stdout } = await nomosRun(t, ["bisect", "a.scenario.ts", "--node-bin", LOGOS_NODE, "--rate", "100%"], {
      cwd,
    });
    // On a busy machine, a run in real time may be inconclusive.
    assert.match(stdout, /^(GOOD|SKIP) .* passed(?! on the fast clock)/m);
  });

  it("the page of a finding warns if the finding doesn't repeat in real time", THOROUGH, async (t) => {
    const judge = `({ plan }) => ({ outcome: plan.clock ? "failed" : "passed", summary: "", figures: {}, limits: {}, findings: [] })`;
    const cwd = project(
      t,
      `.topologyWith((t) => t.validators(1).slotDuration("250ms").securityParam(4)).withRunDuration("1s")
      .without("agreement").exploreWith({ nodes: 1, faultCount: 0 }).withExpectation({ name: "clock", judge: ${judge} })`,
    );
    const { code, stdout, stderr } = await nomosRun(t, [...EXPLORE, "--backend", "local", "--clock", "fast"], { cwd });
    assert.equal(code, 1, stdout + stderr);
    const [{ page, command }] = JSON.parse(stdout).failures;
    const text = readFileSync(join(cwd, page), "utf8");
    assert.match(command, /--clock fast$/);
    assert.match(text, /Clock: fast; one run in real time (didn't show|couldn't be).*`nomos-run run (?!.*--clock)/);
  });
});

it("settings that the node refuses only in combination give a usage error, not a node crash", async (t) => {
  const cwd = project(
    t,
    ".topologyWith((t) => t.validators(1).securityParam(10)).chainWith({ settings: { uncleWindow: 12 } })",
  );
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_VERSION: "0.4.4" });
  const { code, stderr } = await nomosRun(t, ["run", "a.scenario.ts", "--node-bin", node], { cwd });
  assert.equal(code, 64, stderr);
  assert.match(
    stderr.replace(/\s+/g, " "),
    /refuses the options of chainWith for k = 10 .*uncle window must not exceed/,
  );
});
