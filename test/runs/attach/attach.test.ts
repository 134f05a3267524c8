import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { cleanRun } from "../../../lib/host/processes/runs.ts";
import { ask } from "../../support/ask.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

interface Up {
  readonly run: string;
  readonly folder: string;
  readonly nodes: readonly { name: string; api: string; testing: string; pid: number }[];
}

/** Flags for a very short run. The stage `settle` adds 54 slots, which are enough to judge liveness. */
const BRIEFLY = ["--profile", "fast", "--duration", "2s"];

const NETWORK = ".topologyWith((t) => t.networkStar().validators(2).executors(1)).wallets(12)";

/** Creates scenarios for one network: one deploys it, others watch it or write to it, and some must be refused. */
function folder(t: TestContext, cwd = scratch(t)): string {
  const scenario = (name: string, body: string) =>
    writeFileSync(
      join(cwd, `${name}.scenario.ts`),
      `import { scenario } from "nomos-run";\nexport default scenario("${name}")${NETWORK}${body}.withRunDuration("120s").build();\n`,
    );
  scenario("net", "");
  scenario("watch", ".expectConsensusLiveness()");
  scenario(
    "load",
    `.transactionsWith((txs) => txs.rate(1).users(10)).daWith((da) => da.channelRate(1).blobRate(1)).expectConsensusLiveness()`,
  );
  scenario(
    "chaos",
    `.enableNodeControl().chaosWith((c) => c.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))`,
  );
  scenario(
    "own",
    `.withWorkload({ name: "sly", async start(ctx) {
      const [node] = ctx.cluster.running();
      const tried = [
        node!.client.submit({} as never),
        ctx.cluster.control.kill("validator-0"),
        ctx.cluster.control.setLinks([]),
      ];
      const codes = (await Promise.allSettled(tried)).map((each) => each.status === "rejected" && each.reason.code);
      ctx.events.emit("observation", { by: "sly", data: { codes, secrets: ctx.wallets.map(({ secret }) => [...secret]),
        hex: ctx.wallets.map(({ secret }) => Buffer.from(secret).toString("hex")), raw: ctx.wallets.map(({ secret }) => ({ ...secret })) } });
    } })`,
  );
  return cwd;
}

async function up(t: TestContext, cwd: string, env?: Record<string, string>): Promise<Up> {
  const speed = env ? [] : ["--profile", "fast"];
  const line = ["up", "net.scenario.ts", ...speed, "--json"];
  const { code, stdout, stderr } = await nomosRun(t, line, { cwd, ...(env && { env }) });
  assert.equal(code, 0, stderr);
  const document = JSON.parse(stdout) as Up;
  t.after(() => cleanRun({ runId: document.run, clock: systemClock, graceMs: 0 }));
  return document;
}

const flags = ({ nodes }: Up) => nodes.flatMap(({ name, api }) => ["--node", `${name}=${api}`]);

const outcomes = (path: string) =>
  readReport(path).expectations.map(({ expectation, outcome }) => `${expectation} ${outcome}`);

describe("attach", { concurrency: 2 }, () => {
  it("attach judges a network at given addresses without changing it", (t) =>
    undisturbed(t, async (cwd) => {
      folder(t, cwd);
      const network = await up(t, cwd);
      const before = markedProcesses(network.run);
      const logs = () =>
        network.nodes.map(
          ({ name }) => readFileSync(join(network.folder, `logs/${name}.log`), "utf8").split("\n").length,
        );
      const started = logs();
      const watch = await nomosRun(t, ["attach", "watch.scenario.ts", ...BRIEFLY, ...flags(network)], { cwd });
      assert.equal(watch.code, 0, watch.stdout + watch.stderr);
      const path = latestRun(cwd);
      assert.notEqual(path, network.folder);
      for (const name of ["agreement", "no-unexpected-exit", "liveness"]) {
        assert.ok(outcomes(path).includes(`${name} passed`), name);
      }
      const report = readReport(path);
      assert.equal(report.deployer, "attached");
      assert.deepEqual([report.inventory.created, report.inventory.removed, report.kept], [0, 0, false]);
      assert.deepEqual(markedProcesses(network.run), before, "its processes are the same");
      const none = await nomosRun(t, ["logs", "latest"], { cwd });
      assert.equal(none.code, 64);
      assert.match(none.stderr, /no node has a log in .*attached to the nodes of another run/s);
      assert.deepEqual(markedProcesses(report.runId), []);
      const seen = readEvents(path).filter((event) => event.type === "block.seen");
      assert.ok(seen.length > 20);
      // Plain HTTP confirms that the judged chain is the network's own.
      const last = seen.at(-1);
      const answer = await fetch(`${network.nodes[0]?.api}/storage/block`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(last?.block),
      });
      assert.equal(answer.status, 200);
      assert.ok(logs().every((lines, i) => lines >= (started[i] ?? 0)));

      const recheck = await nomosRun(t, ["recheck", "latest"], { cwd });
      assert.equal(recheck.code, 0, recheck.stdout);
      const replay = await nomosRun(t, ["replay", "latest"], { cwd });
      assert.equal(replay.code, 64);
      assert.match(replay.stderr, /attached/);
      // The attached run deployed no network, so `down` must only point to the other run, whose network is still up.
      const down = await nomosRun(t, ["down", path.split("/").at(-1) ?? ""], { cwd });
      const told = `${network.run} is still up; take it down with: nomos-run down ${network.run}\n`;
      assert.ok(down.stdout.endsWith(told), down.stdout);
      assert.deepEqual(markedProcesses(network.run), before);
      const byName = await nomosRun(t, ["attach", "watch.scenario.ts", "--run", "latest", "--duration", "1s"], { cwd });
      assert.equal(byName.code, 0, byName.stdout + byName.stderr);
      const latest = await nomosRun(t, ["down", "latest"], { cwd });
      assert.equal(latest.code, 0, latest.stderr);
      assert.deepEqual(markedProcesses(network.run), []);
    }));

  it("with --allow-writes, two runs in a row can send transactions from the same wallets", async (t) => {
    const cwd = folder(t);
    // Long enough slots for a busy machine.
    const env = { CONSENSUS_SLOT_TIME: "0.5" };
    const network = await up(t, cwd, env);
    const other = await nomosRun(t, ["attach", "watch.scenario.ts", "--run", network.run], { cwd });
    assert.equal(other.code, 64);
    assert.match(
      other.stderr,
      /NR-ATTACH-NETWORK: run .* deployed a different network. Slot length: 500 ms in the run, but 2000 ms in the plan/,
    );
    const readOnly = await nomosRun(t, ["attach", "load.scenario.ts", "--run", network.run], { cwd, env });
    assert.equal(readOnly.code, 64);
    assert.match(
      readOnly.stderr,
      /NR-ATTACH-WRITES\n.*transactions writes to the attached network: 1 transaction per block/,
    );
    assert.match(readOnly.stderr, /data-availability writes to the attached network/);
    assert.equal(latestRun(cwd), network.folder, "nothing was started");

    for (const round of [1, 2]) {
      const scenario = round === 1 ? "load.scenario.ts" : "again.scenario.ts";
      if (round === 2) {
        writeFileSync(
          join(cwd, scenario),
          readFileSync(join(cwd, "load.scenario.ts"), "utf8").replace(/\.daWith\(.*?blobRate\(1\)\)/, ""),
        );
      }
      const load = await nomosRun(
        t,
        ["attach", scenario, "--run", network.run, "--allow-writes", "--duration", "20s"],
        { cwd, env },
      );
      // On a busy machine a generator may fall behind, but everything that it sent must have succeeded.
      const metrics = (kind: string) =>
        readReport(latestRun(cwd)).expectations.find((each) => each.expectation === kind)?.figures ?? {};
      const { accepted, included, refused } = metrics("transaction-inclusion");
      assert.ok(Number(accepted) > 5, load.stdout + load.stderr);
      assert.deepEqual([included, refused], [accepted, 0]);
      if (round === 1) assert.ok(Number(metrics("data-availability")["readBack"]) > 5, load.stdout);
    }
    const killed = network.nodes[1];
    process.kill(killed?.pid ?? 0, "SIGKILL");
    const watch = await nomosRun(t, ["attach", "watch.scenario.ts", "--run", network.run], { cwd, env });
    assert.equal(watch.code, 3, watch.stdout);
    assert.match(watch.stdout, /NR-ATTACH-NODE.*1 of 3 addresses doesn't respond like a node.*validator-1/s);
  });

  it("attach keeps custom workloads from writing, controlling nodes or recording the user's keys", async (t) => {
    const cwd = folder(t);
    const network = await up(t, cwd);
    const secret = "5e".repeat(16) + "c3".repeat(16);
    const keys = [{ secret, note: "ab".repeat(32), value: "7" }];
    writeFileSync(join(cwd, "keys.json"), JSON.stringify(keys));
    const line = ["attach", "own.scenario.ts", ...BRIEFLY, "--keys", "keys.json", "--reporter", "json"];
    const own = await nomosRun(t, [...line, ...flags(network)], { cwd });
    const path = latestRun(cwd);
    const event = readEvents(path).find(({ type }) => type === "observation");
    assert.ok(event?.type === "observation", own.stdout + own.stderr);
    assert.deepEqual(event.data["codes"], ["NR-ATTACH-READ-ONLY", "NR-ATTACH-CONTROL", "NR-ATTACH-CONTROL"]);
    const bytes = [...Buffer.from(secret, "hex")];
    const forms = [
      secret,
      secret.toUpperCase(),
      Buffer.from(secret, "hex").toString("base64").slice(0, 40),
      bytes.join(","),
      JSON.stringify(Object.fromEntries(bytes.entries())).slice(1, -1),
    ];
    const written = readdirSync(path, { recursive: true, encoding: "utf8" })
      .map((file) => join(path, file))
      .filter((file) => statSync(file).isFile())
      .map((file) => readFileSync(file, "utf8"));
    for (const text of [...written, own.stdout, own.stderr]) {
      for (const form of forms) assert.ok(!text.includes(form), `${form} is in ${text.slice(0, 100)}`);
    }
    assert.deepEqual(event.data["hex"], ["[redacted]"]);
  });

  it("attach refuses invalid options before it contacts a node", async (t) => {
    const cwd = folder(t);
    writeFileSync(join(cwd, "secret.json"), `[{ "secret": "s3cret", "note": "x", "value": 1 }]`);
    writeFileSync(join(cwd, "broken.json"), `{ s3cret`);
    writeFileSync(
      join(cwd, "logs.scenario.ts"),
      `import { scenario } from "nomos-run";
export default scenario("logs").topologyWith((t) => t.networkStar().validators(1)).expectLog({ mustNot: /panic/ }).withRunDuration("90s").build();
`,
    );
    const all =
      "--node validator-0=http://127.0.0.1:1 --node validator-1=http://127.0.0.1:2 --node executor-0=http://127.0.0.1:3";
    const refusals: [string, RegExp][] = [
      ["attach watch.scenario.ts", /NR-CLI-OPTION: attach needs either --run or --node/],
      [`attach watch.scenario.ts --run latest ${all}`, /NR-CLI-OPTION: --run and --node can't be used together/],
      ["attach watch.scenario.ts --run latest", /NR-CLI-RUN-UNKNOWN: there is no latest run/],
      ["attach watch.scenario.ts --node validator-0", /NR-CLI-VALUE: --node validator-0 must have the form/],
      ["attach watch.scenario.ts --node validator-0=nowhere", /NR-CLI-VALUE: the address of validator-0 is not a URL/],
      [
        "attach watch.scenario.ts --node validator-0=http://h:1/?key=hunter2",
        /NR-CLI-VALUE: the address of validator-0 must be an http or https URL without a query or fragment/,
      ],
      [
        "attach watch.scenario.ts --node validator-0=http://me:hunter2@h:1",
        /NR-CLI-VALUE: the address of validator-0 must not contain a user name or password/,
      ],
      [
        "attach watch.scenario.ts --node validator-0=http://h:1 --node validator-1=http://h:1/",
        /NR-CLI-OPTION: --node validator-1 has the address of validator-0/,
      ],
      [
        "attach watch.scenario.ts --node validator-0=http://h:1 --node validator-0=http://h:2",
        /NR-CLI-OPTION: --node names validator-0 twice/,
      ],
      [
        "attach watch.scenario.ts --node validator-0=http://h:1",
        /NR-ATTACH-NETWORK: 2 of the plan's 3 nodes have no address: validator-1, executor-0/,
      ],
      [
        `attach watch.scenario.ts ${all} --node validator-2=http://h:1`,
        /NR-ATTACH-NETWORK: the plan has no node named validator-2\n.*validator-/,
      ],
      [
        `attach watch.scenario.ts ${all} --testing validator-7=1`,
        /NR-CLI-OPTION: --testing validator-7=1 names a node that has no --node address/,
      ],
      [
        `attach watch.scenario.ts ${all} --testing validator-0=99999`,
        /NR-CLI-VALUE: --testing validator-0=99999 has an invalid port/,
      ],
      [`attach chaos.scenario.ts ${all}`, /NR-PLAN-CAPABILITY\n.*a run can't control the nodes of an attached network/],
      [
        `attach load.scenario.ts ${all} --allow-writes`,
        /NR-ATTACH-WALLETS\n.*sends from 10 wallets, but there are keys for only 0/,
      ],
      [
        `attach load.scenario.ts ${all} --allow-writes`,
        /NR-ATTACH-WRITES\n.*testing port, which is unknown for validator-0, validator-1, executor-0/,
      ],
      [
        "attach logs.scenario.ts --node validator-0=http://127.0.0.1:1",
        /NR-ATTACH-EXPECTATION\n.*reads the nodes' logs/,
      ],
      [`attach load.scenario.ts ${all} --keys nothing.json`, /NR-ATTACH-KEYS: .*can't be read \(ENOENT\)/],
      [`attach load.scenario.ts ${all} --keys secret.json`, /NR-ATTACH-KEYS: .*secret of entry 1 is not 64 hex digits/],
      [`attach load.scenario.ts ${all} --keys broken.json`, /NR-ATTACH-KEYS: .*it is not JSON/],
    ];
    for (const [line, says] of refusals) {
      const { code, stderr, stdout } = await ask(line.split(" "), { cwd });
      assert.match(stderr, says, line);
      assert.doesNotMatch(stderr + stdout, /s3cret|hunter2/);
      assert.equal(code, 64, line);
    }
    assert.ok(!existsSync(join(cwd, ".nomos-run")));
  });
});
