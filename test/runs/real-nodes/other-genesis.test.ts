import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const STAND_IN = resolve(import.meta.dirname, "../../stand-in/logos-blockchain-node");

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("alone").topologyWith((t) => t.networkFull().validators(1)).withRunDuration("5s").build();
`;

/** Changes the genesis block just before the node starts. */
const WRAPPER = `#!/bin/sh
case "$*" in *--version*|*--check-config*) ;; *) /bin/sed -i.old -E 's/(voucher_cm"?: *")00/\\101/' deployment.yaml;; esac
exec ${STAND_IN} "$@"
`;

test("a node configured with a different genesis isn't reported as having stale stored state", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "alone.scenario.ts"), SCENARIO);
  writeFileSync(join(cwd, "node"), WRAPPER, { mode: 0o755 });
  const { stdout } = await nomosRun(t, ["alone.scenario.ts", "--node-bin", join(cwd, "node")], { cwd });
  assert.match(readReport(latestRun(cwd)).why, /^validator-0 started with another genesis block/);
  assert.doesNotMatch(stdout, /stored\s+state/);
});
