import test from "node:test";
import { scenario } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { FAST, passes } from "./cluster-world.ts";

/** The remaining scenarios are covered by the tests for chaos, load, node kinds and rights. */
const SHIPPED = [
  "data-availability",
  "rolling-restart",
  "late-join",
  "slow-links",
  "custom-expectation",
  "custom-workload",
  "ramp",
];

for (const name of SHIPPED) {
  test(`the ${name} scenario passes on Kubernetes`, (t) =>
    undisturbed(t, async (cwd) => void (await passes(t, cwd, [scenario(name), ...FAST]))));
}
