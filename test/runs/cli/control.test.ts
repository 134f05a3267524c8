import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import test, { describe, it } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { endHolder, listRuns } from "../../../lib/host/processes/runs.ts";
import { MAX_BODY_BYTES, type NetworkStatus } from "../../../lib/model/control-calls.ts";
import { foldFaults } from "../../../lib/model/evidence/folds/faults.ts";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { ask } from "../../support/ask.ts";
import { markedProcesses, processesWith } from "../../support/chain-fixture.ts";
import { held, network, withCommand } from "../../support/controlled-network.ts";
import { eventually } from "../../support/eventually.ts";
import { MAIN_PATH, SLOW } from "../../support/marks.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

/** An attached run waits until its blocks are final. */
const quicklyFinal = (more = "") => network(more, 3).replace("securityParam(100)", "securityParam(12)");
const SLOW_CHAIN = network().replace('"500ms"', '"5s"').replace("0.5", "0.2").replace("100)", "10)");

function filesWith(folder: string, text: string): string[] {
  const files = globSync("**", { cwd: folder }).filter((name) => statSync(join(folder, name)).isFile());
  return files.filter((name) => readFileSync(join(folder, name), "latin1").includes(text));
}

test("the control API of a running network accepts calls only from the network's owner", MAIN_PATH, async (t) => {
  const { cwd, run, folder, up, url, ctl, post, status } = await held(t, quicklyFinal());
  const secret = new URL(url).pathname.slice(1);
  const calls = () => foldSteps(readEvents(folder));

  await t.test("an invalid control API call gets a 4xx status with an error code, and changes nothing", async () => {
    const pay = { from: "alice", to: "bob", amount: 1 };
    for (const [path, body, expected] of [
      ["/nodes/validator-9/stop", "", "404 UNKNOWN"],
      ["/nodes/%E0%A4%A/stop", "", "404 UNKNOWN"],
      ["/nodes/__proto__/kill", "", "404 UNKNOWN"],
      ["/nodes/validator-1/explode", "", "404 UNKNOWN"],
      ["/status", "", "404 UNKNOWN"],
      ["/nodes/validator-1/start", "", "409 STATE"],
      ["/nodes/validator-1/resume", "", "409 STATE"],
      ["/nodes/validator-1/stop", "process.exit()", "400 REQUEST"],
      ["/nodes/validator-1/stop", "[]", "400 REQUEST"],
      ["/nodes/validator-1/stop", '{"__proto__":1}', "400 REQUEST"],
      ["/nodes/validator-1/stop", " ".repeat(MAX_BODY_BYTES + 1), "413 SIZE"],
      ["/links/cut", { nodes: [] }, "400 REQUEST"],
      ["/links/cut", { nodes: ["validator-0", "nobody"] }, "404 UNKNOWN"],
      ["/links/cut", { nodes: ["validator-0", "validator-1", "validator-2"] }, "400 REQUEST"],
      ["/links/slow", { nodes: ["validator-0"], delay: "soon" }, "400 REQUEST"],
      ["/links/partition", { targets: "nobody" }, "404 UNKNOWN"],
      ["/links/partition", { targets: [1] }, "400 REQUEST"],
      ["/links/delay", { targets: "validator-0" }, "400 REQUEST"],
      ["/mine", { blocks: 0 }, "400 REQUEST"],
      ["/mine", { on: "nobody" }, "404 UNKNOWN"],
      ["/reorg", { transaction: "0".repeat(64) }, "404 UNKNOWN"],
      ["/wait", { height: 1, on: 2 }, "400 REQUEST"],
      ["/skip", { duration: "1s", on: "validator-0" }, "400 REQUEST"],
      ["/pay", { ...pay, amount: 1.5 }, "400 REQUEST"],
      ["/pay", { ...pay, from: "mallory" }, "404 UNKNOWN"],
      ["/pay", { ...pay, amount: 100_001 }, "409 STATE"],
      ["/pay", { ...pay, replaces: "0".repeat(64) }, "404 UNKNOWN"],
      ["/wait", {}, "400 REQUEST"],
      ["/skip", { duration: "1h" }, "409 STATE"],
    ] as const) {
      const { status, error } = await post(path, body);
      assert.match(error?.hint ?? "", /\w/, path);
      assert.equal(
        `${status} ${error?.code.replace("NR-CONTROL-", "")}`,
        expected,
        `${path} ${JSON.stringify(body).slice(0, 80)}`,
      );
    }
    assert.match((await ctl("skip 1h")).stderr, /--clock fast/);
    assert.deepEqual(calls(), []);
  });

  await t.test("the control API denies requests that have a wrong secret or come from a web page", async () => {
    const stop = "/nodes/validator-1/stop";
    for (const [base, headers] of [
      [new URL(url).origin, {}],
      [url.replace(secret, "0".repeat(secret.length)), {}],
      [url, { origin: "http://localhost:3000" }],
      [url, { "sec-fetch-site": "cross-site" }],
      [url, { host: "rebound.test" }],
    ] as const) {
      const [response] = await once(request(base + stop, { method: "POST", headers, agent: false }).end(), "response");
      assert.equal(response.resume().statusCode, 403);
    }
    assert.equal(statSync(join(folder, "control.url")).mode & 0o777, 0o600);
    assert.deepEqual(calls(), []);
  });

  await t.test("every route of the OpenAPI description exists", async () => {
    const { paths } = (await (await fetch(`${url}/openapi.json`)).json()) as { paths: Record<string, object> };
    const posts = Object.keys(paths).filter((path) => "post" in (paths[path] ?? {}));
    assert.ok(posts.length >= 12);
    for (const path of posts) assert.equal((await post(path.replace("{name}", "validator-0"), "?")).status, 400, path);
  });

  await t.test("concurrent control API calls run one after another", async () => {
    const answers = await Promise.all([1, 2, 3].map(() => post("/nodes/validator-1/stop")));
    assert.deepEqual(
      answers.map(({ status }) => status).sort((a, b) => a - b),
      [200, 409, 409],
    );
  });

  await t.test("a control API client that disconnects cancels its wait, but not its change", async () => {
    const hangUp = new AbortController();
    const gone = [
      post("/wait", { height: 1e6, on: ["validator-0"] }, hangUp.signal),
      post("/nodes/validator-1/start", "", hangUp.signal),
    ];
    await eventually("both calls to begin", () => assert.equal(calls().length, 3));
    hangUp.abort();
    await Promise.allSettled(gone);
    await eventually("both calls to end", () =>
      assert.deepEqual(
        calls()
          .map(({ title, ended }) => `${title}: ${ended?.outcome}`)
          .sort(),
        [
          "expect validator-0 to reach height 1000000: cancelled",
          "start validator-1: passed",
          "stop validator-1: passed",
        ],
      ),
    );
    assert.equal((await post("/wait", { height: 1e6, within: "100ms" })).status, 504);
  });

  await t.test("a wait in the control API applies to the nodes that are currently running", SLOW, async () => {
    const height = ((await status()).nodes[0]?.height ?? 0) + 4;
    const begun = calls().length + 2;
    const waits = [{ height }, { height: 1e6, on: ["validator-1"] }].map((body) =>
      post("/wait", { ...body, within: "1m" }),
    );
    await eventually("both waits to begin", () => assert.equal(calls().length, begun));
    await post("/nodes/validator-1/stop");
    const answers = await Promise.all(waits);
    await post("/nodes/validator-1/start");
    assert.deepEqual(
      answers.map(({ status }) => status),
      [200, 409],
    );
    const reasons = calls().map(({ ended }) => ended?.failure?.seen);
    assert.ok(reasons.includes("can't wait for validator-1, because it is stopped"));
  });

  await t.test("the control API immediately refuses a payment that can't be made", async () => {
    const pay = { from: "alice", to: "bob", amount: 7 };
    const cut = async () => (await post("/links/cut", { nodes: ["validator-2"] })).status;
    assert.deepEqual([await cut(), await cut()], [200, 409]);
    const transaction = (await ctl("pay alice bob 7 --via validator-2")).stdout.trim();
    const [second, same] = [await post("/pay", pay), await post("/pay", { ...pay, replaces: transaction })];
    await post("/nodes/validator-2/stop");
    assert.equal((await post("/links/heal")).status, 200);
    assert.deepEqual([second.status, same.status], [409, 400]);
  });

  await t.test("a payment that waits for change is cancelled if its control API client disconnects", async () => {
    const hangUp = new AbortController();
    // The payment that reserves the wallet's note is known only to the stopped node.
    const gone = post("/pay", { from: "alice", to: "bob", amount: 8 }, hangUp.signal);
    const waiting = () => calls().find(({ title }) => title.includes("free notes"));
    await eventually("the payment to wait", () => assert.ok(waiting()));
    hangUp.abort();
    await Promise.allSettled([gone]);
    await eventually("it to end", () => assert.equal(waiting()?.ended?.failure?.seen, "the client hung up"));
    assert.equal((await post("/nodes/validator-2/start")).status, 200);
    assert.ok(!calls().some(({ title }) => title.includes("pay 8")));
  });

  await t.test("a node stopped while cut off restarts with working links if they were healed meanwhile", async () => {
    const api = (await status()).nodes[2]?.api;
    const peers = async () => ((await (await fetch(`${api}/network/info`)).json()) as { n_peers: number }).n_peers;
    await eventually("its peers", async () => assert.equal(await peers(), 2));
  });

  await t.test("a run's records can be read while its control API is in use", async () => {
    const rechecked = await nomosRun(t, ["recheck", run], { cwd });
    assert.equal(rechecked.code, 0, rechecked.stderr);
    assert.equal(JSON.parse((await nomosRun(t, ["why", run, "--json"], { cwd })).stdout).verdict, "passed");
  });

  await t.test(
    "attach --run injects faults, tolerates the control API's, and uses the network's profile",
    SLOW,
    async () => {
      const steps = `.allowFaults("partition").steps(async ({ nodes: [, b, c], faults, expect, sleep }) => {
      const call = (path, body) => fetch(process.env.CONTROL + path, { method: "POST", body });
      await b.restart();
      await faults.partition({ targets: [c], for: "1s" });
      await call("/nodes/validator-0/restart");
      await call("/links/slow", '{"nodes": ["validator-0"], "delay": "21ms"}');
      await call("/nodes/validator-2/pause");
      await sleep("2s");
      await call("/nodes/validator-2/resume");
      await call("/links/heal");
      await expect(b).toAdvance(1);
      await b.stop();
    })`;
      writeFileSync(join(cwd, "faults.scenario.ts"), quicklyFinal(steps));
      const attach = ["attach", "faults.scenario.ts", "--run", run, "--profile"];
      assert.match((await nomosRun(t, [...attach, "fast"], { cwd })).stderr, /--profile differs from the network's/);
      await undisturbed(
        t,
        async () => {
          await ctl("start validator-1");
          const line = [...attach, readReport(folder).profile];
          const { code, stdout, stderr } = await nomosRun(t, line, { cwd, env: { CONTROL: url } });
          assert.equal(code, 0, stdout + stderr);
        },
        cwd,
      );
      const changes = readEvents(latestRun(cwd)).flatMap((event) => {
        if (event.type === "node.ended") return `${event.node} ${event.expected ? "stopped" : "died"}`;
        if (event.type === "node.paused") return `${event.node} ${event.paused ? "paused" : "resumed"}`;
        return event.type === "links.set" && event.conditions[0]?.delayMs === 21 ? "slowed" : [];
      });
      assert.deepEqual(changes.sort(), [
        "slowed",
        "validator-0 stopped",
        "validator-1 stopped",
        "validator-1 stopped",
        "validator-2 paused",
        "validator-2 resumed",
      ]);
      const { nodes, links } = await status();
      assert.deepEqual([nodes.map(({ state }) => state), links], [["running", "stopped", "running"], []]);
    },
  );

  assert.equal((await nomosRun(t, ["down", run], { cwd })).code, 0);
  assert.deepEqual(filesWith(folder, secret), []);
  assert.ok(!(up.stdout + up.stderr).includes(secret));
  assert.match((await ask(["ctl", "status"], { cwd, env: { NOMOS_CONTROL: url } })).stderr, /NR-CONTROL-ENDED/);
  assert.equal((await nomosRun(t, ["recheck", run], { cwd })).code, 0);
});

test("a payment that waits for the change of an earlier payment is sent through another node if its own node stops", async (t) => {
  const { folder, ctl, post } = await held(t, network("", 3));
  const pay = { from: "alice", to: "bob" };
  // The payment that reserves the wallet's note is known only to a stopped node.
  await post("/links/cut", { nodes: ["validator-2"] });
  const lost = (await ctl("pay alice bob 7 --via validator-2")).stdout.trim();
  await post("/nodes/validator-2/stop");
  await post("/links/heal");
  const waiting = post("/pay", { ...pay, amount: 8 });
  await eventually("the payment to wait", () =>
    assert.ok(foldSteps(readEvents(folder)).some(({ title }) => title.includes("free notes"))),
  );
  await post("/nodes/validator-0/stop");
  assert.equal((await post("/pay", { ...pay, amount: 9, replaces: lost })).status, 200);
  assert.equal((await waiting).status, 200);
});

test(
  "the control API of a running network with a service accepts calls until the runner process ends",
  MAIN_PATH,
  async (t) => {
    const service = '.service("app", { program: "sh", input: "echo hello\\n", ready: { log: "hello" } })';
    const { cwd, run, up, url, post } = await held(t, network(service));

    await t.test("ctl --run follows a link to the run's folder", async () => {
      assert.equal((await ask(["ctl", "url", "--run", ".nomos-run/latest"], { cwd })).stdout, `${url}\n`);
    });

    await t.test("a refused shift of a service's clock doesn't break later cuts", async () => {
      const shift = await post("/backend/nodes/app/act", { act: { clockOffsetMs: 5 } });
      const cut = await post("/links/cut", { nodes: ["validator-1"] });
      assert.deepEqual([shift.status, cut.status], [404, 200]);
    });

    await t.test("a runner that leaves its network first ends the cuts and pauses of the control API", async () => {
      assert.equal((await post("/nodes/validator-1/pause")).status, 200);
      assert.ok(await endHolder(run, systemClock));
      const { api } = JSON.parse(up.stdout).nodes[1];
      await eventually("the node to have its peer", async () => {
        const answer = await fetch(`${api}/network/info`, { signal: AbortSignal.timeout(2_000) });
        assert.equal(((await answer.json()) as { n_peers: number }).n_peers, 1);
      });
    });
  },
);

test("ctl refuses a wrong command line before it looks for a network", async (t) => {
  for (const [line, says] of [
    ["stpo validator-0", /no call "stpo".*stop/s],
    ["stop", /NODE is missing/],
    ["clockOffset validator-0", /Only a scenario injects this fault/],
    ["heal validator-0", /doesn't take "validator-0"/],
    ["stop validator-0 --final", /has no option --final/],
    ["status --run 19700101", /NR-CONTROL-NETWORK/],
  ] as const) {
    const { code, stderr } = await ask(["ctl", ...line.split(" ")], { cwd: scratch(t) });
    assert.match(stderr, says);
    assert.equal(code, 64);
  }
});

describe("a network that up starts for a command", { concurrency: 2 }, () => {
  it("with up -- COMMAND, faults that are still active when the command exits are healed, and don't fail the run", (t) =>
    undisturbed(t, async (cwd) => {
      const line = "ctl kill validator-2; ctl delay 20ms validator-0; ctl partition validator-1; ctl pause validator-1";
      const { code, stderr } = await withCommand(t, cwd, line, network("", 3)).finished;
      assert.equal(code, 0, stderr);
      const faults = foldFaults(readEvents(latestRun(cwd)));
      assert.deepEqual(
        faults.map(({ kind, state }) => `${kind} ${state}`),
        ["delay healed", "partition healed"],
      );
    }));

  it("if the command in up -- COMMAND fails, the report has its last output, without the control API's secret", (t) =>
    undisturbed(t, async (cwd) => {
      const line = 'echo "expected $((5 + 5)), got 0"; echo "$NOMOS_CONTROL" > /dev/stderr; exit 1';
      const { code, stdout, stderr } = await withCommand(t, cwd, line, network("", 1), "--seed", "7").finished;
      assert.deepEqual([code, stdout], [1, "expected 10, got 0\n"]);
      assert.match(stderr, /^ {2}again +nomos-run up net.scenario.ts --seed 7 -- sh -c 'set -e/m);
      const folder = latestRun(cwd);
      // `up` exits with its command's code, so only the verdict shows whether the machine disturbed the run.
      assert.equal(readReport(folder).verdict, "failed", stderr);
      assert.match(stderr, /^FAILED .*: the command failed/m);
      assert.doesNotMatch(stderr, /step 1/);
      assert.deepEqual(filesWith(folder, "expected 10, got 0").sort(), ["events.ndjson", "report.html", "run.json"]);
      assert.deepEqual(filesWith(folder, /^http:\S+\/(\w{48})$/m.exec(stderr)?.[1] ?? assert.fail(stderr)), []);
      assert.deepEqual(filesWith(folder, "5 + 5"), [], "the command's arguments may have secrets");
    }));

  it(
    "ctl skip moves the nodes' clocks, but the command in up -- COMMAND keeps real time",
    { skip: process.platform !== "linux" },
    (t) =>
      undisturbed(t, async (cwd) => {
        const line = `ctl status --json > before; sleep 1; ctl status --json > calm
        ctl skip 3m & ctl skip 3m; wait; ctl status --json > skipped
        paid=$(ctl pay alice bob 10); ctl skip $paid; ctl status --json > after; date +%s > date
        ctl skip ${"0".repeat(64)} 2> unknown || ctl pay alice bob 11 --replaces $paid 2> final || ctl skip epoch 2> epoch || true`;
        const { code, stderr } = await withCommand(t, cwd, line, SLOW_CHAIN, "--clock", "fast", "--timeout", "5m")
          .finished;
        assert.equal(code, 0, stderr);
        const read = (name: string) => JSON.parse(readFileSync(join(cwd, name), "utf8"));
        const [before, calm, after] = ["before", "calm", "after"].map(read) as [
          NetworkStatus,
          NetworkStatus,
          NetworkStatus,
        ];
        const ms = ({ time }: NetworkStatus) => Date.parse(time);
        const realMs = statSync(join(cwd, "calm")).mtimeMs - statSync(join(cwd, "net.scenario.ts")).mtimeMs;
        assert.ok(ms(calm) - ms(before) >= 1_000 && ms(calm) - ms(before) < realMs);
        assert.ok(ms(read("skipped")) - ms(calm) >= 360_000, "skips at the same time add up");
        assert.match(readFileSync(join(cwd, "unknown"), "utf8"), /NR-CONTROL-UNKNOWN/);
        assert.match(readFileSync(join(cwd, "final"), "utf8"), /NR-CONTROL-STATE.* is final/);
        assert.match(readFileSync(join(cwd, "epoch"), "utf8"), /NR-CONTROL-STATE.*no epochs.*duration/s);
        assert.ok(after.nodes.every(({ finalHeight }) => (finalHeight ?? 0) > (calm.nodes[0]?.height ?? 0)));
        assert.ok(read("date") * 1_000 <= Date.now());
      }),
  );

  it(
    "on the fast clock, ctl mines blocks and reverts a payment with a reorganisation",
    { skip: process.platform !== "linux" },
    (t) =>
      undisturbed(t, async (cwd) => {
        const line = `bob() { curl -s "$NOMOS_API_VALIDATOR_1/wallet/$NOMOS_WALLET_BOB/balance" | grep -o '"balance":[0-9]*' || echo none; }
        ctl mine 4 --json > mined; ctl wait $(ctl pay alice bob 5) --on validator-1
        paid=$(ctl pay alice bob 30 --via validator-1 --reversible); bob
        ctl sleep 1h 2> refused || true
        ctl reorg $paid > /dev/null; bob`;
        const scenario = SLOW_CHAIN.replace("Param(10)", "Param(20)");
        const { code, stdout, stderr } = await withCommand(t, cwd, line, scenario, "--clock", "fast").finished;
        assert.deepEqual([code, stdout], [0, '"balance":35\n"balance":5\n'], stderr);
        const { nodes } = JSON.parse(readFileSync(join(cwd, "mined"), "utf8")) as NetworkStatus;
        assert.ok(nodes.every(({ height }) => (height ?? 0) >= 5));
        assert.match(readFileSync(join(cwd, "refused"), "utf8"), /NR-CONTROL-STATE: can't skip 1h.*for good/);
      }),
  );

  it("the command in up -- COMMAND isn't stopped when a check fails", {
    skip: process.platform !== "linux",
  }, async (t) => {
    const line = `kill -9 $(sed -n 's/.*"pid"://p' "$NOMOS_NETWORK_FILE" | head -1); ctl skip 3m; echo summary`;
    const { code, stdout, stderr } = await withCommand(t, scratch(t), line, SLOW_CHAIN, "--clock", "fast").finished;
    assert.deepEqual([code, stdout], [1, "summary\n"], stderr);
    assert.match(stderr, /^FAILED .*no-unexpected-exit/m);
  });

  for (const victim of ["runner", "command"]) {
    it(`nothing is left after SIGKILL of the ${victim} in the middle of a control API call`, async (t) => {
      const cwd = scratch(t);
      const run = withCommand(t, cwd, "echo $$ > pid; ctl pause validator-1; ctl wait 1000000");
      await awaitEvent(cwd, "the wait", (event) => event.type === "step.started" && event.title.includes("height"));
      process.kill(victim === "runner" ? run.pid : Number(readFileSync(join(cwd, "pid"), "utf8")), "SIGKILL");
      assert.equal((await run.finished).code, victim === "runner" ? null : 137);
      const folder = latestRun(cwd);
      const { runId } = JSON.parse(readFileSync(join(folder, "binding.json"), "utf8"));
      await eventually("all to end", () =>
        assert.deepEqual([...markedProcesses(runId), ...processesWith(`MARK=${cwd}`)], []),
      );
      assert.ok(!existsSync(join(folder, "control.url")));
    });
  }

  it("a network started by up keeps running if its runner ends with an error", {
    skip: process.platform !== "linux",
  }, async (t) => {
    const service = '.service("app", { program: "sh", input: "echo hello\\n", ready: { log: "hello" } })';
    const { run, folder, up } = await held(t, network(service, 1));
    const now = () => listRuns().find(({ runId }) => runId === run);
    process.kill(now()?.processes.find(({ node }) => node === "link relay")?.pid ?? assert.fail(), "SIGKILL");
    await eventually("the runner to end", () => assert.ok(!now()?.runner));
    assert.equal(now()?.state, "kept");
    assert.ok(process.kill(JSON.parse(up.stdout).nodes[0].pid, 0));
    const { kept, errors } = readReport(folder);
    assert.deepEqual([kept, errors.map(({ code }) => code)], [true, ["NR-HOST-RELAY"]]);
  });

  it("ctl defaults to the current folder's network, and SIGKILL of that network's runner leaves nothing behind", async (t) => {
    const [{ cwd, run, folder, url }] = await Promise.all([held(t, network("", 1)), held(t, network("", 1))]);
    assert.equal((await ask(["ctl", "url"], { cwd })).stdout, `${url}\n`);
    process.kill(listRuns().find(({ runId }) => runId === run)?.runner?.pid ?? assert.fail(), "SIGKILL");
    await eventually("all to end", () => assert.deepEqual(markedProcesses(run), []));
    assert.ok(!existsSync(join(folder, "control.url")));
  });
});
