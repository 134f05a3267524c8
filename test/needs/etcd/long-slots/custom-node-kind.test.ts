import assert from "node:assert/strict";
import { chmodSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemCode } from "../../../../lib/core/errors.ts";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { foldMachineTrouble } from "../../../../lib/model/evidence/folds/machine-trouble.ts";
import { markedProcesses } from "../../../support/chain-fixture.ts";
import { THOROUGH } from "../../../support/marks.ts";
import { latestRun, nomosRun, readEvents, readReport, scenario, scratch, start } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

const SHIPPED = scenario("custom-node-kind");

/** Creates a folder with a scenario of etcd members. `more` adds calls to it. */
function folderWith(
  t: TestContext,
  more: string,
  options: { program?: string; imports?: string; cwd?: string } = {},
): string {
  const { cwd = scratch(t) } = options;
  const kind = readFileSync(SHIPPED, "utf8");
  const { program, imports = "" } = options;
  writeFileSync(
    join(cwd, "kind.ts"),
    program === undefined ? kind : kind.replace('"/usr/bin/etcd"', JSON.stringify(program)),
  );
  writeFileSync(
    join(cwd, "own.scenario.ts"),
    `${imports}
import { scenario } from "nomos-run";
import { etcd, puts } from "./kind.ts";
export default scenario("own").topologyWith((t) => t.nodes(3)).withNodeKind(etcd)
  .enableNodeControl().withWorkload(puts)${more}.build();
`,
  );
  return cwd;
}

/** Lists the etcd processes whose working folder is below this one, according to /proc. */
function membersBelow(folder: string): number[] {
  return readdirSync("/proc")
    .filter((entry) => /^\d+$/.test(entry))
    .map(Number)
    .filter((pid) => {
      try {
        const program = basename(readlinkSync(`/proc/${pid}/exe`));
        return program === "etcd" && readlinkSync(`/proc/${pid}/cwd`).startsWith(folder);
      } catch (error) {
        if (["EACCES", "ENOENT", "ESRCH"].includes(systemCode(error) ?? "")) return false; // The process has exited or belongs to another user.
        throw error;
      }
    });
}

/** Returns the URLs of the newest run's members; throws until they have addresses. */
function members(cwd: string): string[] {
  const binding = JSON.parse(readFileSync(join(cwd, ".nomos-run/latest/binding.json"), "utf8")) as {
    nodes: { host: string; apiPort: number }[];
  };
  return binding.nodes.map(({ host, apiPort }) => `http://${host}:${apiPort}`);
}

/** Waits until etcd itself reports three members with a leader. */
async function awaitCluster(cwd: string): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: "three members with a leader",
    timeoutMs: 60_000,
    intervalMs: 100,
    look: async () => {
      try {
        for (const url of members(cwd)) {
          const answer = await fetch(`${url}/v3/cluster/member/list`, { method: "POST", body: "{}" });
          const { members: list } = (await answer.json()) as { members: { clientURLs?: string[] }[] };
          const up = list.filter(({ clientURLs }) => clientURLs !== undefined).length;
          if (up !== 3) return { done: false, seen: `${url} lists ${up} members` };
        }
        return { done: true, value: undefined };
      } catch (error) {
        return { done: false, seen: String(error) };
      }
    },
  });
}

test("nomos-run runs the shipped scenario, in which a real etcd cluster survives a restart and a kill", (t) =>
  undisturbed(t, async (cwd) => {
    // A short pause ensures enough writes even on a busy machine.
    const run = start(t, [SHIPPED, "--seed", "etcd", "--set", "workloads.puts.options.pauseMs=50"], { cwd });
    await awaitCluster(cwd);
    await waitFor({
      clock: systemClock,
      what: "ps to list all three etcd members",
      timeoutMs: 60_000,
      intervalMs: 100,
      look: async () => {
        const { stdout } = await nomosRun(t, ["ps"], { cwd });
        const isWhole = ["validator-0", "validator-1", "validator-2"].every((name) => stdout.includes(name));
        return isWhole && membersBelow(cwd).length === 3
          ? { done: true, value: undefined }
          : { done: false, seen: stdout };
      },
    });
    const { code, stdout, stderr } = await run.finished;
    assert.equal(code, 0, stdout + stderr);
    assert.deepEqual(membersBelow(cwd), []);

    const report = readReport(join(cwd, ".nomos-run/latest"));
    const judged = new Map(report.expectations.map((one) => [one.expectation, one]));
    assert.deepEqual(
      [...judged.keys()],
      ["no-unexpected-exit", "keep-up", "coverage", "fault-recovery", "writes-go-on"],
    );
    const figures = judged.get("writes-go-on")?.figures ?? {};
    assert.ok(Number(figures["acknowledged"]) > 100, JSON.stringify(figures));
    assert.deepEqual([figures["lost"], figures["stale"], figures["membersRead"]], [0, 0, 3]);
    assert.equal(judged.get("fault-recovery")?.figures["healed"], 2);
    assert.equal(report.nodeKind, "etcd");

    const logs = await nomosRun(t, ["logs", "latest", "validator-0"], { cwd });
    assert.equal(logs.stdout.match(/starting etcd/g)?.length, 2, "etcd's log covers both starts");

    const same = await nomosRun(t, ["recheck", "latest"], { cwd });
    assert.equal(same.code, 0, same.stdout + same.stderr);
    const justBelow = Math.ceil(Number(figures["longestGapMs"])) - 1;
    const stricter = ["recheck", "latest", "--set", `expectations.writes-go-on.longestGapMs=${justBelow}ms`];
    const flipped = await nomosRun(t, stricter, { cwd });
    // A problem on the host machine doesn't change a pass, but makes a failure inconclusive.
    const isExcused = foldMachineTrouble(readEvents(latestRun(cwd))).length > 0;
    assert.equal(flipped.code, isExcused ? 2 : 1, flipped.stdout + flipped.stderr);
  }));

test("an etcd network can be kept and cleaned up, and replaying its run requires the original code", (t) =>
  undisturbed(t, async (cwd) => {
    folderWith(t, '.withRunDuration("4s")', { cwd });
    const { code, stdout } = await nomosRun(t, ["own.scenario.ts", "--keep"], { cwd });
    assert.equal(code, 0, stdout);
    assert.equal(membersBelow(cwd).length, 3, "kept");
    const { runId } = readReport(join(cwd, ".nomos-run/latest"));
    const cleaned = await nomosRun(t, ["clean", runId], { cwd });
    assert.equal(cleaned.code, 0, cleaned.stdout + cleaned.stderr);
    assert.deepEqual(membersBelow(cwd), []);

    const again = await nomosRun(t, ["replay", "latest"], { cwd });
    assert.equal(again.code, 0, again.stdout + again.stderr);
    assert.equal(readReport(join(cwd, ".nomos-run/latest")).nodeKind, "etcd");
    writeFileSync(join(cwd, "own.scenario.ts"), `${readFileSync(join(cwd, "own.scenario.ts"), "utf8")}// changed\n`);
    const fromCopy = await nomosRun(t, ["recheck", "latest"], { cwd });
    assert.equal(fromCopy.code, 0, fromCopy.stdout + fromCopy.stderr);
    assert.match(fromCopy.stderr, /has changed, so its saved copy is used/);
    rmSync(join(cwd, ".nomos-run/latest/sources"), { recursive: true });
    for (const command of ["replay", "recheck"]) {
      const changed = await nomosRun(t, [command, "latest"], { cwd });
      assert.equal(changed.code, 64);
      assert.match(changed.stderr, /NR-EVIDENCE-SCENARIO/);
    }
  }));

test("a run measures how long etcd rejects writes while it has no quorum", THOROUGH, (t) =>
  undisturbed(t, async (cwd) => {
    folderWith(
      t,
      `.withWorkload({
      name: "no-quorum",
      async start({ clock, cluster, signal }) {
        await clock.sleep(2_000, signal);
        await Promise.all(["validator-1", "validator-2"].map((name) => cluster.control.kill(name, signal)));
        await clock.sleep(6_000, signal);
        await Promise.all(["validator-1", "validator-2"].map((name) => cluster.control.start(name, signal)));
      },
    }).withRunDuration("14s")`,
      { cwd },
    );
    const { code, stdout } = await nomosRun(
      t,
      ["own.scenario.ts", "--set", "expectations.writes-go-on.options.longestGapMs=4s"],
      { cwd },
    );
    assert.equal(code, 1, stdout);
    const report = readReport(join(cwd, ".nomos-run/latest"));
    const { outcome, figures } = report.expectations.find(({ expectation }) => expectation === "writes-go-on") ?? {};
    assert.equal(outcome, "failed");
    assert.ok(Number(figures?.["longestGapMs"]) > 6_000, JSON.stringify(figures));
    assert.equal(figures?.["lost"], 0);
  }),
);

test("a run reports which process has taken a stopped etcd member's port", async (t) => {
  const cwd = folderWith(
    t,
    `.withWorkload({
      name: "thief",
      async start({ cluster, signal }) {
        await cluster.control.stop("validator-2", signal);
        const { host, peerPort } = cluster.node("validator-2").bound;
        const thief = createServer().listen(peerPort, host);
        await once(thief, "listening");
        try {
          await cluster.control.start("validator-2", signal);
        } finally {
          thief.close();
        }
      },
    }).withRunDuration("10s")`,
    { imports: 'import { once } from "node:events";\nimport { createServer } from "node:net";' },
  );
  const { code, stdout } = await nomosRun(t, ["own.scenario.ts"], { cwd });
  assert.equal(code, 3, stdout);
  assert.match(stdout, /NR-LOCAL-PORT-TAKEN.*validator-2 can't start: 127\.\d+\.\d+\.\d+:\d+, held by pid \d+/);
  assert.deepEqual(membersBelow(cwd), []);
});

test("no etcd member is left running after the runner is killed", async (t) => {
  const cwd = folderWith(t, '.withRunDuration("60s")');
  const run = start(t, ["own.scenario.ts"], { cwd });
  await awaitCluster(cwd);
  run.child.kill("SIGKILL");
  await waitFor({
    clock: systemClock,
    what: "the guardian to remove the members and end",
    timeoutMs: 60_000,
    intervalMs: 100,
    look: () => {
      const left = [...membersBelow(cwd), ...markedProcesses(basename(latestRun(cwd)))];
      return left.length === 0 ? { done: true, value: undefined } : { done: false, seen: `pids ${left.join(", ")}` };
    },
  });
});

test("nomos-run says what to install if etcd is missing or too old", async (t) => {
  const old = join(scratch(t), "etcd");
  writeFileSync(old, "#!/bin/sh\necho etcd Version: 3.2.9\n");
  chmodSync(old, 0o755);
  for (const [program, why] of [
    ["/nowhere/etcd", /\/nowhere\/etcd can't be started; install Debian's etcd-server/],
    [old, /etcd Version: 3\.2\.9, but at least 3\.4 is needed/],
  ] as const) {
    const cwd = folderWith(t, '.withRunDuration("10s")', { program });
    const plan = await nomosRun(t, ["plan", "own.scenario.ts"], { cwd });
    assert.equal(plan.code, 0, "planning doesn't need etcd");
    const { code, stdout } = await nomosRun(t, ["own.scenario.ts"], { cwd });
    assert.equal(code, 3, stdout);
    assert.match(stdout, /NR-NODE-MISSING/);
    assert.match(stdout, why);
    assert.equal(readReport(join(cwd, ".nomos-run/latest")).inventory.created, 0);
  }
});
