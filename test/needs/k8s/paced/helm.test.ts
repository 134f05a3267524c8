import assert from "node:assert/strict";
import test, { describe, it } from "node:test";
import { proxyPath } from "../../../../lib/deployers/kubernetes/client/resources.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { endHolder } from "../../../../lib/host/processes/runs.ts";
import { eventually } from "../../../support/eventually.ts";
import { nomosRun, readReport, scenario, scratch } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import {
  assertGone,
  FAST,
  givenNamespace,
  helm,
  kubectl,
  objectsIn,
  threeNodes,
  withKubeconfig,
} from "../cluster-fixture.ts";

test("nomos-run up creates a Helm release that works with attach, logs, down and helm", async (t) => {
  const cwd = scratch(t);
  const run = (...args: string[]) => withKubeconfig(t, cwd, args);
  const up = await run("up", scenario("smoke"), ...FAST, "--json");
  assert.equal(up.code, 0, up.stderr);
  const {
    run: runId,
    folder,
    nodes,
  } = JSON.parse(up.stdout) as { run: string; folder: string; nodes: { api: string }[] };
  const name = `nomos-run-${runId}`;
  try {
    assert.equal((await fetch(`${nodes[0]?.api}/cryptarchia/info`)).status, 200);
    assert.match((await run("ps")).stdout, new RegExp(`^${runId} +kept .*validator-0.*in the namespace ${name}`, "m"));
    const logged = async () => (await run("logs", runId, "validator-0")).stdout;
    const before = await logged();
    await undisturbed(
      t,
      async () => {
        const { code, stdout, stderr } = await run("attach", scenario("smoke"), "--run", runId);
        assert.equal(code, 0, stdout + stderr);
      },
      cwd,
    );
    // End the process that forwards the nodes' ports and collects their logs. A relay process must take over both jobs.
    assert.ok(await endHolder(runId, systemClock));
    const handedOver = await logged();
    assert.ok(handedOver.length > before.length);
    await eventually("the relay's port and log", async () => {
      assert.equal(await fetch(`${nodes[0]?.api}/cryptarchia/info`).then(({ status }) => status, String), 200);
      assert.ok((await logged()).length > handedOver.length);
    });
    const after = await logged();
    assert.ok((await kubectl(`logs -n ${name} ${name}-validator-0-0`)).includes(after.trim()));

    assert.match(await helm(`list -n ${name}`), new RegExp(`^${name}\\s.*deployed\\s+nomos-run-`, "m"));
    assert.match(await helm(`status ${name} -n ${name}`), /STATUS: deployed/);
    assert.match(await helm(`get values ${name} -n ${name}`), /scenario: smoke/);
    const manifest = await helm(`get manifest ${name} -n ${name}`);
    assert.match(manifest, /"boot.json.gz":"\[redacted\]"/);
    assert.doesNotMatch(manifest, /"data":/);
    await helm(`uninstall ${name} -n ${name} --wait`);
    await eventually("an empty namespace", async () =>
      assert.match(await objectsIn(name), /^ServiceAccount +default +\d+$/),
    );
  } finally {
    // The run folder records which kubeconfig it used.
    assert.equal((await nomosRun(t, ["down", runId], { cwd })).code, 0);
  }
  const { created, removed } = readReport(folder).inventory;
  assert.equal(removed, created);
  await assertGone(runId);
});

describe("export", { concurrency: 2 }, () => {
  for (const format of ["helm", "k8s"]) {
    it(`the files from export --${format} boot a network without a runner`, async (t) => {
      const [cwd, namespace] = [scratch(t), await givenNamespace(t)];
      await kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);
      const args = ["export", threeNodes(cwd), "--profile", "fast", `--${format}`, "files"];
      const { code, stderr } = await withKubeconfig(
        t,
        cwd,
        args,
        format === "k8s" ? { K8S_RUNNER_RELEASE: "net" } : {},
      );
      assert.equal(code, 0, stderr);
      if (format === "helm") await helm(`lint --strict ${cwd}/files`);
      await (format === "helm"
        ? helm(`install net ${cwd}/files -n ${namespace} --wait`)
        : kubectl(`apply -f ${cwd}/files -n ${namespace}`));
      const ask = async (path: string) =>
        JSON.parse(await kubectl(`get --raw ${proxyPath(namespace, "net-validator-2-0", 18_080)}${path}`));
      await eventually("a chain", async () => {
        assert.equal((await ask("/network/info")).n_peers, 2);
        assert.ok((await ask("/cryptarchia/info")).height > 0);
      });
    });
  }
});
