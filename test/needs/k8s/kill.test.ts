import assert from "node:assert/strict";
import { basename } from "node:path";
import type { TestContext } from "node:test";
import { describe, it } from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV } from "../../cluster/cluster.ts";
import { markedProcesses, processesWith } from "../../support/chain-fixture.ts";
import { eventually } from "../../support/eventually.ts";
import { THOROUGH } from "../../support/marks.ts";
import { latestRun, readReport, scratch, start } from "../../support/program.ts";
import { repeats } from "../../support/repeats.ts";
import { assertGone, givenNamespace, kubectl, ON_K8S, threeNodes, withKubeconfig } from "./cluster-fixture.ts";
import { limitContainers } from "./cluster-rules.ts";

/** Four kills cover every combination of namespace and storage. */
const KILLS = Number(process.env["NOMOS_RUN_TEST_KILLS"] ?? repeats({ usual: 4, thorough: 6 }));
const SEED = process.env["NOMOS_RUN_TEST_SEED"] ?? "k8s-kills";

async function begun(t: TestContext, until: string, flags: string[] = [], env: Record<string, string> = {}) {
  const cwd = scratch(t);
  const runner = start(t, [threeNodes(cwd), ...ON_K8S, ...flags], { cwd, env: { ...CLUSTER_ENV, ...env } });
  // The events of a Job reach the run folder only at its end.
  let printed = "";
  runner.child.stdout?.on("data", (text: string) => (printed += text));
  await eventually(until, () => assert.ok(printed.includes(until), printed));
  return { ...runner, cwd, runId: basename(latestRun(cwd)) };
}

describe("killed runners", { concurrency: 3 }, () => {
  for (let n = 0; n < KILLS; n++) {
    it(`a runner killed at a random moment leaves nothing in the cluster (attempt ${n})`, async (t) => {
      const env = n % 2 === 0 ? {} : { K8S_RUNNER_NAMESPACE: await givenNamespace(t) };
      const { child, runId } = await begun(
        t,
        "preflight: done",
        n % 3 === 0 ? ["--set", "kubernetes.storageMiB=64"] : [],
        env,
      );
      // Most objects are created in the first second.
      await systemClock.sleep(10_000 * randomStream(SEED, "kill", String(n)).float() ** 2);
      child.kill("SIGKILL");
      await eventually("the guardian's end", () => assert.deepEqual(markedProcesses(runId), []));
      await assertGone(runId);
    });
  }
});

describe("other ways for a run to end", { concurrency: 2 }, () => {
  it(
    "a Job outlives its client, ends at its deadline, and can be followed from another folder",
    THOROUGH,
    async (t) => {
      const namespace = await givenNamespace(t);
      await limitContainers(namespace);
      const flags = ["--in-cluster", "--set", "kubernetes.runner.deadlineMs=15s"];
      const { child, runId } = await begun(t, "preflight: done", flags, { K8S_RUNNER_NAMESPACE: namespace });
      child.kill("SIGKILL");
      const elsewhere = scratch(t);
      const { stdout, stderr } = await withKubeconfig(t, elsewhere, ["follow", runId]);
      assert.match(stdout + stderr, /the Job interrupts the run at its deadline of 15s/);
      assert.equal(readReport(latestRun(elsewhere)).verdict, "interrupted");
      await assertGone(runId);
    },
  );

  it("Ctrl-C interrupts an --in-cluster run, whose run folder is still downloaded", async (t) => {
    const { child, runId, finished, cwd } = await begun(t, "deploy: done", ["--in-cluster"]);
    child.kill("SIGINT");
    assert.equal((await finished).code, 130);
    assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
    await assertGone(runId);
  });

  it("a run ends with an error if someone else deletes one of its pods", async (t) => {
    const { runId, finished } = await begun(t, "ready: done");
    await kubectl(`delete pod -n nomos-run-${runId} nomos-run-${runId}-validator-1-0 --wait=false`);
    const { code, stdout } = await finished;
    assert.match(stdout, /NR-K8S-REMOVED.*ended the pod of validator-1/);
    assert.equal(code, 3);
    await assertGone(runId);
  });

  it("clean removes another machine's run only after its Lease has expired", async (t) => {
    const { pid, runId, cwd } = await begun(t, "deploy: done");
    const pids = [pid, ...processesWith(`=${runId}`).map((line) => Number.parseInt(line, 10))];
    for (const signal of ["SIGSTOP", "SIGKILL"]) for (const each of pids) process.kill(each, signal);
    const name = `nomos-run-${runId}`;
    const change = (spec: object) =>
      kubectl(`patch lease ${name} -n ${name} --type merge -p ${JSON.stringify({ spec })}`);
    const state = async () =>
      new RegExp(`^${runId} +(\\w+)`, "m").exec((await withKubeconfig(t, cwd, ["ps"])).stdout)?.[1];
    assert.equal(await state(), "leftover");
    await change({ holderIdentity: "" });
    assert.equal(await state(), "leftover", "an empty holder means that the Lease was released");
    await change({ holderIdentity: "laptop/0" });
    assert.equal(await state(), "elsewhere");
    assert.match((await withKubeconfig(t, cwd, ["clean", runId])).stderr, /NR-CLI-RUN-ALIVE.*started on laptop/);
    await change({ renewTime: "2020-01-01T00:00:00.000000Z" });
    assert.equal(await state(), "leftover");
    assert.match(
      (await withKubeconfig(t, scratch(t), ["clean", runId])).stdout,
      /removed (\d+) of \1 Kubernetes objects/,
    );
    await assertGone(runId);
  });
});
