import test from "node:test";
import { withCluster } from "../cluster/cluster.ts";
import { FAST, passes } from "../needs/k8s/cluster-world.ts";
import { scenario } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

/** The tests in test/needs/k8s run the other shipped scenarios, which use every capability that these use. */
const SHIPPED = [
  "data-availability",
  "rolling-restart",
  "late-join",
  "custom-expectation",
  "custom-workload",
  "ramp",
  "sustained-load",
  "find-limit",
];

test("the shipped scenarios pass on Kubernetes", (all) =>
  withCluster(async () => {
    for (const name of SHIPPED) {
      await all.test(name, (t) =>
        undisturbed(t, async (cwd) => void (await passes(t, cwd, [scenario(name), ...FAST]))),
      );
    }
  }));
