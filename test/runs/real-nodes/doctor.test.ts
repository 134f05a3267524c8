import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import type { Exchange } from "../../../lib/cli/node-doctor/examine.ts";
import type { Transport } from "../../../lib/model/node-client.ts";
import { PLAN } from "../../../lib/nodes/logos/assumptions/bench.ts";
import type { Tried } from "../../../lib/nodes/logos/assumptions/try-all.ts";
import { createLogosClient } from "../../../lib/nodes/logos/client.ts";
import { walletKeys } from "../../../lib/nodes/logos/wallets.ts";
import { REAL_NODE } from "../../support/logos-node.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { nomosRun, scratch } from "../../support/program.ts";

async function doctor(t: TestContext, env: Readonly<Record<string, string>>, program?: string) {
  const cwd = scratch(t);
  const args = ["doctor", "--node-bin", program ?? writeStandIn(join(cwd, "node"), env), "--json"];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  assert.ok(stdout.startsWith("{"), stdout + stderr);
  const saved = readFileSync(JSON.parse(stdout).file, "utf8");
  const { assumptions, exchanges }: { assumptions: Tried[]; exchanges: Exchange[] } = JSON.parse(saved);
  return { code, saved, exchanges, differing: assumptions.filter((one) => one.outcome === "differs") };
}

/** Answers as the node of a saved trial did. */
function replaying(exchanges: readonly Exchange[]): Transport {
  return {
    async request({ method, path }) {
      const { status, answer } =
        exchanges.find((one) => one.method === method && one.path === path) ?? assert.fail(path);
      return { status, text: answer };
    },
    close: async () => undefined,
  };
}

describe("doctor --node-bin", { concurrency: 3 }, () => {
  it("a node meets all assumptions, and the saved trial has no secret", async (t) => {
    const { code, differing, saved } = await doctor(t, { STAND_IN_VERSION: "0.4.0-rc.2" }, REAL_NODE);
    assert.deepEqual([code, differing], [0, []]);
    for (const { secret } of walletKeys(PLAN)) assert.ok(!saved.includes(secret));
  });

  it("a renamed field is named, and the saved trial shows it again", async (t) => {
    const { code, differing, exchanges } = await doctor(t, { STAND_IN_CHANGE: "field /cryptarchia/info height" });
    assert.deepEqual([code, differing.map(({ name }) => name)], [3, ["GET /cryptarchia/info"]]);
    assert.match(differing[0]?.how ?? "", /the field cryptarchia_info\.height is missing/);
    await assert.rejects(createLogosClient("replayed", replaying(exchanges)).info(), /cryptarchia_info\.height/);
  });

  it("another hash of transactions is named, and nothing else", async (t) => {
    const { differing } = await doctor(t, { STAND_IN_CHANGE: "transaction-id" });
    assert.deepEqual(
      differing.map(({ name }) => name),
      ["a transfer and its id"],
    );
  });
});
