import assert from "node:assert/strict";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { cleanRun, endHolder } from "../../../lib/host/processes/runs.ts";
import { ask } from "../../support/ask.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../../support/program.ts";

/** The document that `up --json` prints. */
interface Up {
  readonly run: string;
  readonly folder: string;
  readonly slotMs: number;
  readonly nodes: readonly { name: string; role: string; api: string; testing: string; pid: number }[];
  readonly wallets: readonly { name: string; publicKey: string }[];
  readonly down: string;
}

function folder(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "net.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("net")
  .topologyWith((t) => t.networkStar().validators(2).executors(1))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(1).users(10))
  .enableNodeControl()
  .withRunDuration("90s")
  .build();
`,
  );
  writeFileSync(
    join(cwd, "impossible.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("impossible")
  .topologyWith((t) => t.networkStar().validators(2))
  .wallets(1)
  .transactionsWith((txs) => txs.rate(100).users(1))
  .withRunDuration("90s")
  .build();
`,
  );
  return cwd;
}

async function up(t: TestContext, cwd: string, ...flags: string[]): Promise<Up> {
  const { code, stdout, stderr } = await nomosRun(
    t,
    ["up", "net.scenario.ts", "--profile", "fast", "--json", ...flags],
    {
      cwd,
    },
  );
  assert.equal(code, 0, stderr);
  const document = JSON.parse(stdout) as Up;
  t.after(() => cleanRun({ runId: document.run, clock: systemClock, graceMs: 0 }));
  return document;
}

const heightAt = async (api: string): Promise<number> => {
  const answer = await fetch(`${api}/cryptarchia/info`);
  return ((await answer.json()) as { height: number }).height;
};

describe("up and down", { concurrency: 2 }, () => {
  it("up leaves a network running at the printed addresses until down removes it", MAIN_PATH, async (t) => {
    const cwd = folder(t);
    const network = await up(t, cwd);
    const balance = await fetch(`${network.nodes[0]?.api}/wallet/${network.wallets[9]?.publicKey}/balance`);
    assert.match(await balance.text(), /"balance":100,/);
    assert.deepEqual(
      network.nodes.map(({ name, role }) => [name, role]),
      [
        ["validator-0", "validator"],
        ["validator-1", "validator"],
        ["executor-0", "executor"],
      ],
    );
    assert.equal(network.slotMs, 250);
    assert.equal(network.folder, latestRun(cwd));
    assert.match((await nomosRun(t, ["ps"], { cwd })).stdout, new RegExp(`${network.run} +kept +\\S+ +pid `));
    const early = readReport(network.folder);
    assert.deepEqual([early.verdict, early.kept], ["passed", true]);
    // The network stays up and its chain grows, with only the guardian running.
    assert.ok(await endHolder(network.run, systemClock));
    const [first] = network.nodes;
    const before = await heightAt(first?.api ?? "");
    for (let height = before; height < before + 2; height = await heightAt(first?.api ?? "")) {
      await systemClock.sleep(50, AbortSignal.timeout(30_000));
    }
    for (const { pid } of network.nodes) assert.ok(process.kill(pid, 0));
    const kept = readReport(network.folder);
    assert.deepEqual([kept.verdict, kept.kept, kept.expectations], ["passed", true, []]);
    assert.equal(kept.inventory.items.filter(({ kind, removed }) => kind === "process" && !removed).length, 3);
    const lines = readEvents(network.folder).length;

    const listed = await nomosRun(t, ["ps"], { cwd });
    assert.match(listed.stdout, new RegExp(`${network.run} +kept .* gone .*validator-0 \\(${first?.pid}\\)`));

    // The id is enough, even in another folder.
    const elsewhere = scratch(t);
    const down = await nomosRun(t, ["down", network.run], { cwd: elsewhere });
    assert.equal(down.stdout, `${network.run}: removed 4 of 4 processes; 4 of 4 resources that it created are gone\n`);
    assert.equal(down.code, 0);
    assert.deepEqual(markedProcesses(network.run), []);
    const report = readReport(network.folder);
    assert.deepEqual([report.inventory.created, report.inventory.removed], [4, 4]);
    assert.ok(Date.parse(report.takenDownAt ?? "") >= Date.parse(report.endedAt));
    assert.ok(existsSync(join(network.folder, "logs/executor-0.log")));
    assert.equal(readEvents(network.folder).length, lines, "nothing is added to a sealed stream");

    const again = await nomosRun(t, ["down", "latest"], { cwd });
    assert.equal(again.stdout, `${network.run}: nothing was up; 4 of 4 resources that it created are gone\n`);
    assert.equal(again.code, 0);
    assert.equal(readReport(network.folder).takenDownAt, report.takenDownAt);
    const recheck = await nomosRun(t, ["recheck", "latest"], { cwd });
    assert.equal(recheck.code, 0, recheck.stderr);
  });

  it("down removes one of two networks even without its guardian, its folder or a Docker Engine", async (t) => {
    const cwd = folder(t);
    const [one, two] = await Promise.all([up(t, cwd), up(t, cwd, "--out", join(cwd, "my runs"))]);
    const hosts = new Set([...one.nodes, ...two.nodes].map(({ api }) => api));
    assert.equal(hosts.size, 6);
    assert.ok(await endHolder(one.run, systemClock));
    const guardian = markedProcesses(one.run).find((line) => line.includes(" guardian --log "));
    process.kill(Number.parseInt(guardian ?? "", 10), "SIGKILL");
    const down = await nomosRun(t, ["down", one.run], { cwd });
    assert.equal(down.code, 0, down.stderr);
    assert.match(down.stderr, /the guardian of .* is gone/);
    assert.deepEqual(markedProcesses(one.run), []);
    assert.equal(markedProcesses(two.run).length, 4);

    rmSync(two.folder, { recursive: true });
    const env = { DOCKER_HOST: `unix://${join(cwd, "no-engine.sock")}` };
    const lost = await nomosRun(t, ["down", two.run], { cwd, env });
    assert.equal(lost.stdout, `${two.run}: removed 4 of 4 processes\n`, lost.stderr);
    assert.equal(lost.code, 0, lost.stderr);
    assert.match(lost.stderr, /can't list containers: no Docker Engine answers at .*no-engine\.sock/);
    assert.deepEqual(markedProcesses(two.run), []);
  });

  it("up prints a table of nodes, and removes everything if the boot is interrupted", async (t) => {
    const cwd = folder(t);
    const shown = await nomosRun(t, ["up", "net.scenario.ts", "--profile", "fast"], { cwd });
    const runId = latestRun(cwd).split("/").at(-1) ?? "";
    t.after(() => cleanRun({ runId, clock: systemClock, graceMs: 0 }));
    assert.match(shown.stdout, /^UP {2}net, run \S+, seed \S+\nNODE +API +TESTING +PROCESS\nvalidator-0 +http:/);
    assert.ok(shown.stdout.endsWith(`take it down with  nomos-run down ${runId}\n`));
    await nomosRun(t, ["down", runId], { cwd });

    const other = scratch(t);
    // Slots are very long, so that no block can end the boot before the signal arrives, even if this process is
    // delayed.
    const slow = `import { scenario } from "nomos-run";
export default scenario("slow").topologyWith((t) => t.validators(2).slotDuration("10m")).withRunDuration("10h").build();`;
    writeFileSync(join(other, "net.scenario.ts"), slow);
    const booting = start(t, ["up", "net.scenario.ts"], { cwd: other });
    await awaitEvent(other, "the nodes' start", (event) => event.type === "stage.ended" && event.stage === "deploy");
    booting.child.kill("SIGINT");
    const { code, stdout } = await booting.finished;
    assert.deepEqual([code, stdout], [130, ""]);
    const folderOfIt = latestRun(other);
    const report = readReport(folderOfIt);
    assert.deepEqual([report.verdict, report.kept], ["interrupted", false]);
    assert.deepEqual(markedProcesses(report.runId), []);
  });

  it("up and down refuse impossible requests, and start nothing", async (t) => {
    const cwd = folder(t);
    mkdirSync(join(cwd, "empty"));
    const refusals: [string, RegExp][] = [
      ["up impossible.scenario.ts --strict", /NR-PLAN-TX-RATE/],
      ["up net.scenario.ts --backend sim", /NR-CLI-OPTION: the simulated nodes of net can't stay/],
      ["up net.scenario.ts --keep", /NR-CLI-OPTION: `nomos-run up` has no option --keep/],
      ["up", /NR-CLI-ARGUMENT: <file> is missing/],
      ["down", /NR-CLI-ARGUMENT: <run> is missing/],
      ["down 20200101-000000000-aaaaaa", /NR-CLI-RUN-UNKNOWN/],
      ["down latest --out empty", /NR-CLI-RUN-UNKNOWN: there is no latest run/],
    ];
    for (const [line, says] of refusals) {
      const { code, stderr } = await ask(line.split(" "), { cwd });
      assert.match(stderr, says, line);
      assert.equal(code, 64, line);
    }
    assert.ok(!existsSync(join(cwd, ".nomos-run")));
  });
});
