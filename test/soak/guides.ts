/** Runs the guides' commands that the regular tests have to leave out. `scripts/soak real-guides` runs this. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { quote } from "zx";
import { CLUSTER_ENV, hasCluster, IS_TEST_CLUSTER, TEST_CLUSTER, withCluster } from "../cluster/cluster.ts";
import { engineAnswers } from "../support/docker-engine.ts";
import { followGuide } from "../support/guides/follow.ts";
import { actionsOf, GUIDES, type Need, needsOf } from "../support/guides/read.ts";
import { nomosRun, scenario, scratch } from "../support/program.ts";

const NODE = process.env["NOMOS_RUN_TEST_NODE"] ?? "";
const CHECKOUT = process.env["LOGOS_BLOCKCHAIN_CHECKOUT"] ?? "";

const IS_AVAILABLE: Readonly<Record<Need, () => boolean>> = {
  docker: engineAnswers,
  cluster: hasCluster,
  node: () => NODE !== "",
  checkout: () => CHECKOUT !== "",
  minutes: () => true,
};

/** Puts the node and its checkout at the paths that the guides assume. */
function provideFiles(cwd: string, has: readonly Need[]): void {
  if (has.includes("node")) {
    symlinkSync(NODE, join(cwd, "logos-blockchain-node"));
    // Each wrapper script contains its own name in a shell comment. The scripts therefore have different checksums, and
    // count as two builds.
    for (const name of ["node-old", "node-new"]) {
      writeFileSync(join(cwd, name), `#!/bin/bash\n# ${name}\nexec ${quote(NODE)} "$@"\n`, { mode: 0o755 });
    }
  }
  if (has.includes("checkout")) {
    // The guides build and bisect, which must not change the developer's own checkout.
    execFileSync("git", ["clone", "--quiet", "--shared", CHECKOUT, "logos-blockchain"], { cwd });
    copyFileSync(scenario("steps/late-joiner"), join(cwd, "bug.scenario.ts"));
  }
}

type Variables = Readonly<Record<string, string>>;

/** Starts a local node in place of somebody else's, if the page attaches to such a node. */
async function withForeignNode(
  t: TestContext,
  page: string,
  work: (env: Variables) => Promise<unknown>,
): Promise<void> {
  const file = "testnet.scenario.ts";
  const testnet = actionsOf(page).find((action) => action.kind === "save" && action.file === file);
  if (!testnet) return void (await work({}));
  const cwd = scratch(t);
  writeFileSync(join(cwd, file), testnet.text);
  const { code, stdout, stderr } = await nomosRun(t, ["up", file, "--node-bin", NODE, "--json"], { cwd });
  assert.equal(code, 0, stderr);
  const { nodes } = JSON.parse(stdout) as { nodes: [{ api: string }] };
  try {
    await work({ NODE_URL: nodes[0].api });
  } finally {
    await nomosRun(t, ["down", "latest"], { cwd });
  }
}

for (const page of GUIDES.filter((page) => needsOf(page).length > 0)) {
  test(`all commands of ${page} work as printed`, async (t) => {
    const has = needsOf(page).filter((need) => IS_AVAILABLE[need]());
    const lacking = needsOf(page).filter((need) => !has.includes(need));
    // Report the page's code blocks that can't run here as a skipped test, so that the page doesn't look fully tested.
    // Its other blocks still run.
    if (lacking.length > 0) await t.test(`the blocks that need ${lacking.join(", ")}`, { skip: true });
    if (has.length === 0) return t.skip();
    const cwd = scratch(t);
    provideFiles(cwd, has);
    const follow = (base: Variables) =>
      withForeignNode(t, page, (env) => followGuide(t, page, { cwd, has, env: { ...base, ...env } }));
    if (!has.includes("cluster")) return await follow({});
    // The task load-image falls back to ctr, which takes its socket from this variable.
    const socket = IS_TEST_CLUSTER && { CONTAINERD_ADDRESS: join(TEST_CLUSTER.state, "containerd.sock") };
    await withCluster(() => follow({ ...CLUSTER_ENV, ...socket }));
  });
}
