import assert from "node:assert/strict";
import test from "node:test";
import { undisturbed } from "../../../support/undisturbed.ts";
import { blockedNamespace } from "../blocked-namespace.ts";
import { CALM, INSIDE, kubeconfigOf, passes, threeNodes, tokenWithRights } from "../cluster-fixture.ts";

test(
  "a run with traffic and a restart uses port-forwards if the API server can't reach its pods",
  INSIDE,
  async (t) => {
    const namespace = await blockedNamespace(t);
    const token = await tokenWithRights(t, namespace, `namespace=${namespace}`);
    const calls = `.wallets(30).transactionsWith((txs) => txs.rate(1)).enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ at: "10s", targets: "validator-1" }))`;
    await undisturbed(t, async (cwd) => {
      const env = { KUBECONFIG: await kubeconfigOf(cwd, { token }), K8S_RUNNER_NAMESPACE: namespace };
      const { stdout, events } = await passes(t, cwd, [threeNodes(cwd, calls), ...CALM], env);
      assert.match(stdout, /so the run uses port-forwards/);
      const measured = events.filter((event) => event.type === "node.started" || event.type === "machine.waits");
      assert.ok(measured.every(({ machine }) => machine));
      assert.equal(typeof events.find((event) => event.type === "machine.load")?.waitedPercent, "number");
    });
  },
);
