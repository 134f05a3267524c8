import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { EXECUTABLE, nomosRun, scratch } from "../support/program.ts";

test("a comparison ends with an error if a build is replaced meanwhile", async (t) => {
  const cwd = scratch(t);
  for (const name of ["old", "mine"])
    writeFileSync(join(cwd, name), `#!/bin/sh\nexec "${EXECUTABLE}" "$@"\n`, { mode: 0o755 });
  const source = `import { appendFileSync } from "node:fs";
import { scenario } from "nomos-run";
export default scenario("a").topologyWith((t) => t.validators(1).slotDuration("100ms").securityParam(4))
  .withWorkload({ name: "compiler", start: async () => appendFileSync("old", "#") })
  .withRunDuration("1s").exploreWith({ nodes: 1, faultCount: 0 }).build();`;
  writeFileSync(join(cwd, "a.scenario.ts"), source);
  // The second shard tests no upgrade. It runs one trial, which is then repeated on the old build.
  const shard = ["--trials", "2", "--shard", "2/2"];
  const flags = ["--node-bin", "./mine", "--against", "./old", ...shard, "--jobs", "1", "--shrink-budget", "0s"];
  const { code, stdout, stderr } = await nomosRun(t, ["explore", "a.scenario.ts", ...flags, "--json"], { cwd });
  assert.equal(code, 3, stdout + stderr);
  assert.match(JSON.parse(stdout).why, /the old build, \S*old, was replaced/);
});
