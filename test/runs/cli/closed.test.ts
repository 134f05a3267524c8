import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { apiUrlOf, type Binding } from "../../../lib/model/backend/binding.ts";
import { freePort } from "../../support/free-port.ts";
import { AS_ROOT, assertLoopback, STRANGER, socketsOfRun, statusOf } from "../../support/listening.ts";
import { STAND_IN } from "../../support/logos-node.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { awaitEvent, latestRun, readReport, scratch, start } from "../../support/program.ts";

/** Starts a long run with every kind of listener, and resolves when its nodes are ready. */
async function running(t: TestContext, calls: string, ...flags: string[]) {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("closed")
  .topologyWith((t) => t.networkFull().validators(2))
  .enableNodeControl()
  .withRunDuration("300s")${calls}
  .build();`;
  writeFileSync(join(cwd, "closed.scenario.ts"), source);
  const outlets = ["--ui", "--metrics-port", String(await freePort())];
  const run = start(t, ["closed.scenario.ts", ...outlets, ...flags], { cwd, env: { CI: "1" } });
  await Promise.race([
    awaitEvent(cwd, "the baseline", (event) => event.type === "stage.started" && event.stage === "baseline"),
    run.finished.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
  ]);
  const { nodes } = JSON.parse(readFileSync(join(latestRun(cwd), "binding.json"), "utf8")) as Binding;
  return { cwd, run, node: nodes[0] ?? assert.fail("no node") };
}

test("a run of embedded nodes listens only on loopback, where other users can only read", {
  ...AS_ROOT,
  ...MAIN_PATH,
}, async (t) => {
  const service = `.service("idle", { program: "sh", args: ["-c", "echo up; exec sleep 600"], ready: { log: "up" } })
  .chaosWith((chaos) => chaos.partition({ at: "200s", for: "5s", targets: "idle" }))`;
  const { cwd, run, node } = await running(t, service);
  assertLoopback(await socketsOfRun(cwd), 8);

  const api = apiUrlOf(node);
  const gate = apiUrlOf({ ...node, host: node.gate ?? assert.fail("no proxy for the service") });
  const calls: readonly (readonly [url: string, body: unknown, owner: number, stranger: number])[] = [
    [`${api}/metrics`, undefined, 200, 200],
    [`${api}/mantle/status`, [], 200, 403],
    [`${api}/wallet/transactions/transfer-funds`, {}, 422, 403],
    [`http://${node.host}:${node.testingPort}/test/links`, {}, 200, 403],
    [`${gate}/mantle/status`, [], 200, 0],
  ];
  for (const [url, body, ...expected] of calls) {
    assert.deepEqual([await statusOf(url, body), await statusOf(url, body, STRANGER)], expected, url);
  }
  run.child.kill("SIGINT");
  assert.equal((await run.finished).code, 130);
});

test("a run of real nodes listens only on loopback, and ends if another user connects", AS_ROOT, async (t) => {
  const relayed = `.chaosWith((chaos) =>
    chaos.delay({ at: "200s", for: "5s", delay: "50ms" }).clockOffset({ at: "220s", for: "5s", offset: "1s", targets: "validator-0" }))`;
  const { cwd, run, node } = await running(t, relayed, "--node-bin", STAND_IN);
  assertLoopback(await socketsOfRun(cwd), 10);

  const stranger = spawn("bash", ["-c", `exec sleep 120 <>/dev/tcp/${node.host}/${node.apiPort}`], STRANGER);
  t.after(() => stranger.kill());
  const { code, stdout } = await run.finished;
  assert.match(stdout, /NR-RUN-STRANGER.*the user with the id 65534 has connected to the API of validator-0/);
  assert.deepEqual([code, readReport(latestRun(cwd)).verdict], [3, "error"]);
});
