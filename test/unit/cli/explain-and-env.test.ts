import assert from "node:assert/strict";
import test from "node:test";
import { builtTexts } from "../../../lib/scenario/loader/declarations.ts";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

test("explain describes any error code, and lists them all when given none", async (t) => {
  const cwd = scratch(t);
  const { code, stdout } = await ask(["explain", "plan-tx-rate"], { cwd });
  assert.equal(code, 0);
  assert.match(
    stdout,
    /^NR-PLAN-TX-RATE: The transaction rate exceeds what the wallets can send \(exit code 64\)\n\n {2}A wallet.*\.\n\n {2}More: .*\n$/,
  );
  const short = await ask(["explain", "NR-PLAN-NO-NODES"], { cwd });
  assert.match(short.stdout, /^NR-PLAN-NO-NODES: The network has no nodes \(exit code 64\)\n\n {2}The error's message/);
  assert.match((await ask(["explain", "chain-rules (price-off-rule): too high"], { cwd })).stdout, /^price-off-rule: /);
  const all = await ask(["explain"], { cwd });
  assert.match(
    all.stdout,
    /^NR-CHAIN-BLOB-INCONSISTENT {2,}A blob's shares don't form a valid codeword \(exit code 3\)\n/,
  );
});

test("env shows each value and its source, and which variables are invalid or have no effect", async (t) => {
  const env = {
    LOGOS_BLOCKCHAIN_DEMO_VALIDATORS: "3",
    NOMOS_RUN_PROFILE: "quick",
    NOMOS_GRAFANA_URL: "https://me:secret@grafana/x",
    RUST_LOG: "debug",
  };
  const { code, stdout } = await ask(["env", "--json"], { cwd: scratch(t), env });
  assert.equal(code, 0);
  const { read, notRead } = JSON.parse(stdout) as {
    read: { name: string; value: string | null; from: string }[];
    notRead: { name: string; set: boolean; fate: string }[];
  };
  const row = (name: string) => read.find((each) => each.name === name);
  assert.deepEqual(
    [row("NOMOS_DEMO_VALIDATORS")?.value, row("NOMOS_DEMO_VALIDATORS")?.from],
    ["3", "LOGOS_BLOCKCHAIN_DEMO_VALIDATORS"],
  );
  assert.deepEqual([row("CONSENSUS_SLOT_TIME")?.value, row("CONSENSUS_SLOT_TIME")?.from], [null, "default"]);
  assert.equal(row("NOMOS_RUN_PROFILE")?.from, "refused: must be default or fast");
  assert.equal(row("NOMOS_GRAFANA_URL")?.value, "https://***@grafana/x");
  assert.deepEqual(
    notRead.map(({ name, set, fate }) => [name, set, fate]),
    [["RUST_LOG", true, "replaced"]],
  );

  const all = await ask(["env", "--all"], { cwd: scratch(t), env });
  assert.match(all.stdout, /\nK8S_RUNNER_NODE_HOST +no +dropped: The runner reaches pods through the API server/);
});

test("explain points to the section that describes a variable of an app's test or of a CI job", async (t) => {
  const cwd = scratch(t);
  for (const [name, text] of [
    ["NOMOS_CONTROL", /The URL of the control API.*\n\n {2}More: nomos-run docs own-tests#run-a-test-command\n/],
    ["nomos_api", /^NOMOS_API: [^]*first node's HTTP API/],
    ["NOMOS_WALLET_BOB", /The public key of each wallet/],
    ["NOMOS_API_EXECUTOR_7", /The URL of each node and service/],
    ["NOMOS_SEARCH_BUDGET", /How long the nightly search takes[^]*More: nomos-run docs ci#/],
    ["NOMOS_RUN_DEPLOYER", /^NOMOS_RUN_BACKEND: [^]*former name `NOMOS_RUN_DEPLOYER`/],
    ["LOGOS_BLOCKCHAIN_LOG_LEVEL", /^NOMOS_LOG_LEVEL: /],
  ] as const)
    assert.match((await ask(["explain", name], { cwd })).stdout, text);
  for (const name of ["NOMOS_CONTRO", "NOMOS_RUN_NOTHING", "the", ".*", ""])
    assert.equal((await ask(["explain", name], { cwd })).code, 64, name);
  assert.match((await ask(["explain", "NOMOS_CONTRL"], { cwd })).stderr, /Did you mean NOMOS_CONTROL\?/);
});

test("explain knows each variable and error code in the manual, and names a section that mentions it", async (t) => {
  const cwd = scratch(t);
  const texts = [...builtTexts("manual.br", "the manual")].filter(([path]) => /^docs\/.*\.md$/.test(path));
  const names = new Set(texts.flatMap(([, text]) => text.match(/\b(NOMOS_\w+|NR(-[A-Z]+)+)\b/g) ?? []));
  assert.ok(names.has("NR-SIM-OUTSIDE") && names.has("NOMOS_NODE_BUILD"));
  for (const name of names) {
    const { stdout } = await ask(["explain", name], { cwd });
    const [, section = "no section"] = /More: nomos-run docs (\S+)/.exec(stdout) ?? [];
    const printed = await ask(["docs", section], { cwd });
    const family = /^NOMOS_(API|WALLET)_/.exec(name)?.[0];
    assert.ok(printed.stdout.includes(family ?? name) && printed.stderr === "", `${name}: ${section}`);
  }
});

test("explain takes a name that was pasted with punctuation, quotes or brackets", async (t) => {
  const explain = (name: string) => ask(["explain", name], { cwd: scratch(t) });
  for (const [name, pasted] of [
    ["NR-SIM-STANDSTILL", "NR-SIM-STANDSTILL."],
    ["NR-SIM-STANDSTILL", " [NR-SIM-STANDSTILL]: "],
    ["block.seen", "“block.seen”,"],
    ["price-off-rule", "`chain-rules (price-off-rule)`"],
    ["NOMOS_API", "$NOMOS_API"],
    ["events", "'events'"],
  ] as const)
    assert.deepEqual(await explain(pasted), await explain(name));
});

test("env points to explain when it is given a name", async (t) => {
  const { code, stderr } = await ask(["env", "NOMOS_API"], { cwd: scratch(t) });
  assert.equal(code, 64);
  assert.match(stderr, /`nomos-run explain NOMOS_API`/);
});
