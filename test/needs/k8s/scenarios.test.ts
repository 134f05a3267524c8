import test from "node:test";
import { scenario } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { FAST, passes } from "./cluster-world.ts";

// The tests for chaos, partitions, node kinds and rights use the other capabilities. scripts/soak runs the rest.
test("the slow-links scenario passes on Kubernetes", (t) =>
  undisturbed(t, async (cwd) => void (await passes(t, cwd, [scenario("slow-links"), ...FAST]))));
