import assert from "node:assert/strict";
import test from "node:test";
import { withCluster } from "../cluster/cluster.ts";
import { FAST, ON_K8S, passes } from "../needs/k8s/cluster-fixture.ts";
import { scenario } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

/** The tests in test/needs/k8s run the other shipped scenarios. */
const SHIPPED = [
  "data-availability",
  "rolling-restart",
  "late-join",
  "slow-links",
  "custom-expectation",
  "custom-workload",
  "ramp",
  "sustained-load",
  "find-limit",
];

test("the shipped scenarios pass on Kubernetes", (all) =>
  withCluster(async () => {
    await all.test("chaos, at its full duration", (t) =>
      undisturbed(t, async (cwd) => {
        const { events } = await passes(t, cwd, [scenario("chaos"), ...ON_K8S]);
        assert.ok(events.filter(({ type }) => type === "fault.healed").length >= 4);
      }),
    );
    for (const name of SHIPPED) {
      await all.test(name, (t) =>
        undisturbed(t, async (cwd) => void (await passes(t, cwd, [scenario(name), ...FAST]))),
      );
    }
  }));
