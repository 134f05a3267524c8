import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { foldMachineTrouble } from "../../../../lib/model/evidence/folds/machine-trouble.ts";
import { clusterScript } from "../../../cluster/cluster.ts";
import { awaitEvent, latestRun, readEvents, readReport, scratch } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { assertGone, CALM, INSIDE, kubectl, ON_K8S, passes, threeNodes, withKubeconfig } from "../cluster-fixture.ts";

test("a run doesn't blame the nodes if the Kubernetes API server hangs", INSIDE, async (t) => {
  const cwd = scratch(t);
  const running = withKubeconfig(t, cwd, [threeNodes(cwd), ...CALM]);
  await awaitEvent(cwd, "the drive", ({ type }) => type === "window.opened");
  await clusterScript("inside", "pkill", "-STOP", "kube-apiserver");
  try {
    await awaitEvent(cwd, "the report of the API server's outage", ({ type }) => type === "backend.away", 10_000);
  } finally {
    await clusterScript("inside", "pkill", "-CONT", "kube-apiserver");
    await running;
  }
  assert.match(readReport(latestRun(cwd)).verdict, /^(passed|inconclusive)$/);
  assert.match(foldMachineTrouble(readEvents(latestRun(cwd))).join(), /the cluster's API server didn't answer for \d/);
});

test("a run ends with an error when the machine that hosts a pod becomes unreachable", INSIDE, async (t) => {
  const cwd = scratch(t);
  const running = withKubeconfig(t, cwd, [threeNodes(cwd, '.withRunDuration("100s")'), ...ON_K8S]);
  await awaitEvent(cwd, "the drive", ({ type }) => type === "window.opened");
  await clusterScript("inside", "pkill", "-STOP", "kubelet");
  try {
    // The cluster waits 50 s for an unresponsive machine.
    await awaitEvent(cwd, "the error", ({ type }) => type === "error", 90_000);
  } finally {
    await clusterScript("inside", "pkill", "-CONT", "kubelet");
    await running;
    await kubectl("wait --for=condition=Ready node --all --timeout=60s");
  }
  const { code, stdout } = await running;
  assert.match(stdout, /NR-K8S-MACHINE.*the cluster has lost the machine that runs validator-\d/);
  assert.equal(code, 3);
  await assertGone(basename(latestRun(cwd)));
});

// This test comes last, since the cluster takes up to two minutes to recover from it.
test("a run survives a restart of the Kubernetes API server without a gap in the logs", INSIDE, (t) =>
  undisturbed(t, async (cwd) => {
    const calls = `.enableNodeControl().withRunDuration("280s").chaosWith((chaos) => chaos.restart({ at: "200s", targets: "validator-1" }))`;
    const restarting = async () => {
      await awaitEvent(cwd, "the drive", ({ type }) => type === "window.opened");
      // Pause the script that restarts the API server, so that the outage is noticeable on fast machines too.
      await clusterScript(
        "inside",
        "sh",
        "-c",
        "p=$(ps -o ppid= -C kube-apiserver); kill -STOP $p; pkill -KILL kube-apiserver; sleep 8; kill -CONT $p",
      );
      await awaitEvent(cwd, "the fault", ({ type }) => type === "fault.healed");
      const name = `nomos-run-${basename(latestRun(cwd))}`;
      return await kubectl(`logs -n ${name} ${name}-validator-0-0`);
    };
    const [{ events, folder }, ofCluster] = await Promise.all([
      passes(t, cwd, [threeNodes(cwd, calls), ...CALM]),
      restarting(),
    ]);
    assert.ok(events.some(({ type }) => type === "backend.away"));
    const expected = ofCluster.replace(/^\[nomos-run\].*\n/, "");
    assert.equal(readFileSync(join(folder, "logs/validator-0.log"), "utf8").slice(0, expected.length), expected);
  }),
);
