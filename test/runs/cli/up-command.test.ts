import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { findTool } from "../../../lib/host/programs/find-tool.ts";
import { ask } from "../../support/ask.ts";
import { processesWith } from "../../support/chain-fixture.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { EXECUTABLE, latestRun, readReport, scratch, start } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const GUIDE = readFileSync(join(import.meta.dirname, "../../../docs/own-tests.md"), "utf8");
const shown = (language: string) => GUIDE.split(`\`\`\`${language}\n`)[1]?.split("```")[0] ?? "";
const ONE_NODE = shown("ts")
  .replace(/networkFull.*/, "validators(1)).wallets(1).expectConsensusLiveness()")
  .replace('.wallet("carol")', "");

const WITH_CTL = { PATH: `${dirname(EXECUTABLE)}:${process.env["PATH"]}` };

function up(t: TestContext, cwd: string, words: readonly string[], scenario = ONE_NODE, env = {}) {
  writeFileSync(join(cwd, "net.scenario.ts"), scenario);
  return start(t, ["up", "net.scenario.ts", "--profile", "fast", ...words], { cwd, env: { MARK: cwd, ...env } });
}

function left(cwd: string): string[] {
  const { runId } = JSON.parse(readFileSync(join(latestRun(cwd), "binding.json"), "utf8"));
  return [...processesWith(`MARK=${cwd}`), ...processesWith(`NOMOS_RUN_ID=${runId}`)];
}

function until(what: string, holds: () => boolean): Promise<unknown> {
  const look = () => (holds() ? ({ done: true, value: null } as const) : ({ done: false, seen: "not yet" } as const));
  return waitFor({ clock: systemClock, what, timeoutMs: 120_000, intervalMs: 100, look });
}

test(
  "the example script of the guide to up makes a payment with curl",
  { ...MAIN_PATH, skip: !findTool("curl", process.env) && "there is no curl" },
  (t) =>
    undisturbed(t, async (cwd) => {
      const { code, stdout, stderr } = await up(
        t,
        cwd,
        ["--timeout", "2m", "--", "sh", "-c", shown("sh")],
        shown("ts"),
        WITH_CTL,
      ).finished;
      assert.equal(code, 0, stderr);
      assert.match(stdout, /^\{"hash":"\w{64}"\}\n\{.*"balance":10,.*\}\n$/);
      assert.match(stderr, /^PASSED {2}net/m);
      assert.equal((await ask(["recheck", "latest"], { cwd })).code, 0);
      assert.match((await ask(["replay", "latest"], { cwd })).stderr, /a command drove this run/);
    }),
);

test("concurrent payments spend different notes, and an invalid payment is refused", (t) =>
  undisturbed(t, async (cwd) => {
    const script = `const { nodes: [{ api }], wallets } = require(process.env.NOMOS_NETWORK_FILE);
const [alice, bob, numbered] = wallets.map((one) => one.publicKey);
const pay = async ([from, amount]) => (await fetch(api + "/wallet/transactions/transfer-funds", {
  method: "POST", headers: { "content-type": "application/json" },
  body: JSON.stringify({ funding_public_keys: [from], change_public_key: from, recipient_public_key: bob, amount }),
})).status;
Promise.all([[alice, 1], [alice, 2], [numbered, 100], [alice, 200001], [alice, 0], ["1".repeat(64), 1]].map(pay)).then(async (all) => {
  console.log(all.join());
  while ((await (await fetch(api + "/wallet/" + bob + "/balance")).json()).balance !== 103) await new Promise((go) => setTimeout(go, 100));
});`;
    const paying = ONE_NODE.replace(".wallets(1)", ".wallets(1).transactionsWith((txs) => txs.rate(0.1))");
    const words = ["--timeout", "2m", "--", process.execPath, "-e", script];
    const { code, stdout, stderr } = await up(t, cwd, words, paying).finished;
    assert.deepEqual([code, stdout], [0, "200,200,200,500,422,404\n"], stderr);
    assert.match(stderr, /^warning: left out, .*: transactions, transaction-inclusion, liveness$/m);
  }));

for (const [what, flags, line, exit, why] of [
  ["fails", [], "sleep 600 & exit 7", 7, /it exited with code 7/],
  ["dies of a real-time signal", [], "kill -40 $$", 168, /exited with code 168/],
  ["hangs and ignores SIGTERM", ["--timeout", "1s"], "trap '' TERM; sleep 600", 124, /it still ran after 1s/],
  [
    "succeeds after a node has died",
    [],
    `kill -9 $(sed -n 's/.*"pid"://p' "$NOMOS_NETWORK_FILE"); sleep 1`,
    1,
    /no-unexpected-exit/,
  ],
] as const) {
  test(`up exits with ${exit} if its command ${what}, and leaves nothing`, (t) =>
    undisturbed(t, async (cwd) => {
      const { code, stderr } = await up(t, cwd, [...flags, "--", "sh", "-c", line]).finished;
      assert.equal(code, exit, stderr);
      assert.match(readReport(latestRun(cwd)).why, why);
      assert.deepEqual(left(cwd), []);
    }));
}

for (const [signal, exit] of [
  ["SIGINT", 130],
  ["SIGKILL", null],
] as const) {
  test(`${signal} to up ends the command and the nodes`, async (t) => {
    const cwd = scratch(t);
    const run = up(t, cwd, ["--", "sh", "-c", "sleep 600 & touch began; wait"]);
    await until("the command to begin", () => existsSync(join(cwd, "began")));
    run.child.kill(signal);
    await until("all processes to end", () => left(cwd).length === 0);
    assert.equal((await run.finished).code, exit);
  });
}

test("up refuses a missing command and wrong flags before anything starts", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "net.scenario.ts"), ONE_NODE);
  for (const [line, message] of [
    ["--", /the command after -- is missing/],
    ["-- nonesuch --help", /"nonesuch" is not on the PATH/],
    [`-- ${cwd}`, /is no executable file/],
    ["--json -- true", /--json can't be used with a command/],
    ["--timeout 5s", /--timeout limits a command/],
    ["--timeout soon -- true", /from 1s to 168h/],
  ] as const) {
    const { code, stderr } = await ask(["up", "net.scenario.ts", ...line.split(" ")], { cwd });
    assert.equal(code, 64, stderr);
    assert.match(stderr, message);
  }
  assert.ok(!existsSync(join(cwd, ".nomos-run")));
});

test("up warns and leaves an environment variable unset if two wallets would share its name", async (t) => {
  const twins = ONE_NODE.replace(".wallets(1)", '.wallet("a-b").wallet("a_b")');
  const { stdout, stderr } = await up(t, scratch(t), ["--", "sh", "-c", 'echo "[$NOMOS_WALLET_A_B]"'], twins).finished;
  assert.equal(stdout, "[]\n", stderr);
  assert.match(stderr, /^warning: NOMOS_WALLET_A_B isn't set, because it would stand for a-b and a_b$/m);
});

test("Ctrl-Z suspends both up and its command, and Ctrl-C gives the command one SIGINT and time to clean up", async (t) => {
  const cwd = scratch(t);
  const script = "trap 'sleep 0.5 && echo tidy; exit' INT; echo $$ > pid; sleep 600 & : > began; wait";
  const run = up(t, cwd, ["--", "sh", "-c", script]);
  await until("the command to begin", () => existsSync(join(cwd, "began")));
  const isStopped = (pid: unknown) => readFileSync(`/proc/${Number(pid)}/stat`, "utf8").includes(") T ");
  const pids = [readFileSync(join(cwd, "pid"), "utf8"), run.child.pid];
  if (process.platform === "linux") {
    run.child.kill("SIGTSTP");
    await until("both to stop", () => pids.every(isStopped));
    run.child.kill("SIGCONT");
    await until("both to go on", () => !pids.some(isStopped));
  }
  run.child.kill("SIGINT");
  const { code, stdout } = await run.finished;
  assert.deepEqual([code, stdout], [130, "tidy\n"]);
});

test("up's command gets the caller's variables and signals, and reaches the nodes while it cleans up", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "defaults.sh"), "export SUITE=smoke");
  const script = `const { SUITE, SHLVL, NOMOS_API, no_proxy, NO_PROXY } = process.env;
console.log(SUITE, SHLVL, [no_proxy, NO_PROXY].join(" ").replaceAll(new URL(NOMOS_API).hostname, "NODE"));
for (const name of ["SIGQUIT", "SIGWINCH", "SIGUSR2"]) process.on(name, () => fs.writeFileSync(name, ""));
const alive = setInterval(() => {}, 1000);
process.on("SIGINT", () => setTimeout(async () => {
  clearInterval(alive);
  console.log(String((await fetch(NOMOS_API + "/cryptarchia/info")).status));
}, 1000));
fs.writeFileSync("began", "");`;
  const proxy = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  t.after(() => proxy.close());
  await once(proxy, "listening");
  const http_proxy = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = { BASH_ENV: join(cwd, "defaults.sh"), SUITE: "full", SHLVL: "7", http_proxy, NO_PROXY: "localhost" };
  const run = up(t, cwd, ["--", process.execPath, "-e", script], ONE_NODE, env);
  await until("the command to begin", () => existsSync(join(cwd, "began")));
  for (const name of ["SIGQUIT", "SIGWINCH", "SIGUSR2"] as const) {
    run.child.kill(name);
    await until(`the command to get ${name}`, () => existsSync(join(cwd, name)));
  }
  run.child.kill("SIGINT");
  const { code, stdout, stderr } = await run.finished;
  assert.deepEqual([code, stdout], [130, "full 7 localhost,NODE,127.0.0.1 localhost,NODE,127.0.0.1\n200\n"], stderr);
});

test("commands in scenario steps get a no_proxy variable for the nodes, and up without a command tells the user to set it", async (t) => {
  const cwd = scratch(t);
  const env = { https_proxy: "http://127.0.0.1:1", no_proxy: "localhost" };
  const { stdout, stderr } = await up(t, cwd, ["--json"], ONE_NODE, env).finished;
  const { run, nodes } = JSON.parse(stdout);
  await start(t, ["down", run], { cwd }).finished;
  assert.ok(stderr.includes(`no_proxy=localhost,${new URL(nodes[0].api).hostname}`), stderr);
  const steps = `.steps(async ({ ctx, expect }) =>
    expect((await ctx.$\`printenv no_proxy\`).stdout).toContain(ctx.cluster.nodes()[0].bound.host)).build()`;
  writeFileSync(
    join(cwd, "steps.scenario.ts"),
    ONE_NODE.replace(".expectConsensusLiveness()", "").replace(".build()", () => steps),
  );
  const ran = await start(t, ["steps.scenario.ts", "--profile", "fast"], { cwd, env }).finished;
  assert.match(ran.stdout, /^ {2}\+ steps /m);
});
