import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { nomosRun, scratch } from "../../support/program.ts";

/** Breaks a function of Node that the run needs, as a new version of Node may. */
const BROKEN_NODE = `import { generateKeyPairSync } from "node:crypto";
import { scenario } from "nomos-run";
Object.getPrototypeOf(generateKeyPairSync("ed25519").privateKey).export = function refusesKeys() {
  throw new TypeError("no such key");
};
export default scenario("broken").topologyWith((t) => t.validators(2)).withRunDuration("90s").build();
`;

test("--debug shows the stack of an error inside a run, also in a child process", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "broken.scenario.ts"), BROKEN_NODE);
  const run = (...flags: string[]) => nomosRun(t, ["broken.scenario.ts", "--deployer", "sim", ...flags], { cwd });
  const plain = await run();
  assert.equal(plain.code, 3);
  assert.match(plain.stdout, /error NR-RUN-OWN-CODE in \w+: the scenario's code threw: no such key/);
  assert.doesNotMatch(plain.stdout + plain.stderr, /refusesKeys/);
  for (const flags of [[], ["--repeat", "2", "--jobs", "2"]]) {
    const { code, stderr } = await run("--debug", ...flags);
    assert.equal(code, 3);
    assert.match(stderr, /stack of the run's TypeError:\n\s+at \S*refusesKeys/);
    // --debug must not print the error's message, because only the process that runs the scenario knows which secrets
    // to hide in it.
    assert.doesNotMatch(stderr, /no such key/);
  }
});
