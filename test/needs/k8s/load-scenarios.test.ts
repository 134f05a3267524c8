import test from "node:test";
import { scenario } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { FAST, passes } from "./cluster-world.ts";

for (const name of ["sustained-load", "find-limit"]) {
  test(`the ${name} scenario passes on Kubernetes`, (t) =>
    undisturbed(t, async (cwd) => void (await passes(t, cwd, [scenario(name), ...FAST]))));
}
