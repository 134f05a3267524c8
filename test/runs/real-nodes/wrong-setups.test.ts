import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { LOGOS_NODE } from "../../support/logos-node.ts";
import { THOROUGH } from "../../support/marks.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/** Runs a scenario with one node, and returns why the verdict is what it is. */
async function whyOf(
  t: TestContext,
  cwd: string,
  program: string,
  flags: readonly string[],
  state = "./state",
): Promise<string> {
  writeFileSync(
    join(cwd, "alone.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("alone")
  .topologyWith((t) => t.networkFull().validators(1).activeSlotCoeff(0.9).securityParam(2)
    .nodeConfigPatch(0, { state: { base_folder: ${JSON.stringify(state)} } }))
  .withRunDuration("5s")
  .build();
`,
  );
  await nomosRun(t, ["alone.scenario.ts", "--node-bin", program, ...flags], { cwd });
  // On a busy machine, the verdict can be inconclusive instead of an error. The reason is the same.
  return readReport(latestRun(cwd)).why;
}

/** Writes a program that passes --version and --check-config on to the node, and otherwise runs these lines. */
function program(folder: string, asNode: string): string {
  const path = join(folder, "node");
  const questions = `case "$*" in *--version*|*--check-config*) exec ${LOGOS_NODE} "$@";; esac`;
  writeFileSync(path, `#!/bin/sh\n${questions}\n${asNode}\n`, { mode: 0o755 });
  return path;
}

/** Takes the node's API port before the node can bind it. */
const TAKE_PORT = `
const [, host, port] = /"listen_address": "(.*):(\\d+)"/.exec(require("node:fs").readFileSync("user.yaml", "utf8"));
require("node:net").createServer().listen(port, host, () => require("node:fs").writeFileSync("taken", ""));
`;

// A run waits a minute for a node that doesn't answer, which the fast clock skips.
describe("real nodes with a wrong setup", { concurrency: 3 }, () => {
  it("a run reports a node that has the state of another network", async (t) => {
    const cwd = scratch(t);
    const state = join(cwd, "kept");
    mkdirSync(state);
    assert.doesNotMatch(await whyOf(t, cwd, LOGOS_NODE, [], state), /validator-0/);
    assert.match(await whyOf(t, cwd, LOGOS_NODE, [], state), /^validator-0 continues the chain of another network/);
  });

  it("a run reports that another program has taken a node's API port", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "take-port.cjs"), TAKE_PORT);
    const quicker = `"${process.execPath}" ${cwd}/take-port.cjs & until [ -e taken ]; do sleep 0.1; done; exec ${LOGOS_NODE} "$@"`;
    const why = await whyOf(t, cwd, program(cwd, quicker), STEADY_CLOCK);
    assert.match(why, /gave up waiting for validator-0 to be ready/);
    assert.match(why, /the last errors in its log:(\n.*)+Failed to bind to address \S+: Address already in use/);
  });

  it("a run reports a node that never answers", THOROUGH, async (t) => {
    const cwd = scratch(t);
    const why = await whyOf(t, cwd, program(cwd, "exec sleep 600"), STEADY_CLOCK);
    assert.match(why, /gave up waiting for validator-0 to be ready after \S+; last seen: can't reach validator-0/);
  });
});
