import assert from "node:assert/strict";
import test from "node:test";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

test("explain describes any error code, and lists them all when given none", async (t) => {
  const cwd = scratch(t);
  const { code, stdout } = await ask(["explain", "plan-tx-rate"], { cwd });
  assert.equal(code, 0);
  assert.match(
    stdout,
    /^NR-PLAN-TX-RATE: The transaction rate exceeds what the wallets can send \(exit code 64\)\n\n {2}A wallet[^]*\.\n$/,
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
