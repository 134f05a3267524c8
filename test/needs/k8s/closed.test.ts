import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import type { Binding } from "../../../lib/model/backend/binding.ts";
import { AS_ROOT, assertLoopback, STRANGER, socketsOfRun, statusOf } from "../../support/listening.ts";
import { latestRun, scenario, scratch } from "../../support/program.ts";
import { CALM, givenNamespace, INSIDE, kubectl, withKubeconfig } from "./cluster-fixture.ts";

test("a run in pods listens only on loopback here, and no other pod of its namespace can reach its nodes", {
  skip: INSIDE.skip || AS_ROOT.skip,
}, async (t) => {
  const cwd = scratch(t);
  const namespace = await givenNamespace(t);
  const env = { K8S_RUNNER_NAMESPACE: namespace };
  await kubectl(`run other -n ${namespace} --image localhost/busybox:1 --image-pull-policy Never`);
  const up = await withKubeconfig(t, cwd, ["up", scenario("smoke"), "--set", "nodes=2", ...CALM, "--json"], env);
  try {
    assert.equal(up.code, 0, up.stdout + up.stderr);
    assertLoopback(await socketsOfRun(cwd), 4);
    const { run: runId, nodes } = JSON.parse(up.stdout);
    const url = `${nodes[0].api}/mantle/status`;
    assert.deepEqual([await statusOf(url, []), await statusOf(url, [], STRANGER)], [200, 403]);

    const [node] = (JSON.parse(readFileSync(join(latestRun(cwd), "binding.json"), "utf8")) as Binding).nodes;
    await kubectl(`wait -n ${namespace} --for=condition=Ready pod/other`);
    const ports = [18_080, 18_081, 18_082, 18_083];
    const isOpen = (port: number) =>
      kubectl(`exec -n ${namespace} other -- nc -w 2 ${node?.host} ${port} -e /bin/true`).then(
        () => true,
        () => false,
      );
    assert.deepEqual(await Promise.all(ports.map(isOpen)), [false, false, false, false]);
    // This shows that the policy closed the ports, and that the probe works.
    await kubectl(`delete networkpolicy -n ${namespace} -l nomos-run.run=${runId}`);
    assert.deepEqual(await Promise.all(ports.map(isOpen)), [true, true, true, true]);
  } finally {
    await withKubeconfig(t, cwd, ["down", "latest"], env);
  }
});
