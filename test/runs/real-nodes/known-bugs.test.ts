import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { keyedNode, lacksCompiler as skip } from "../../support/dev-proofs/keyed-node.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("refusal")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.5).securityParam(4))
  .oddRequestsWith((requests) => requests.routes(["POST /wallet/sign/ed25519"]))
  .withRunDuration("10s")
  .build();
`;

const RELEASE = { STAND_IN_VERSION: "0.4.4" };

function project(t: TestContext) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  const [script, cache] = [join(cwd, "script"), join(cwd, "cache")];
  const builds = join(cache, "nomos-run/builds");
  const command = async (args: readonly string[], exit: number) => {
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env: { XDG_CACHE_HOME: cache } });
    assert.equal(code, exit, stdout + stderr);
    return stdout;
  };
  return {
    cwd,
    script,
    cache,
    command,
    run: (node: string, exit: number) =>
      command(["a.scenario.ts", "--node-bin", node, "--seed", "1", ...STEADY_CLOCK], exit),
    cached: () => (existsSync(builds) ? readdirSync(builds) : []),
    probed: () =>
      readEvents(latestRun(cwd)).find((event) => event.type === "build.found")?.probes?.["refusals-are-500"],
  };
}

test("a build is probed once, and fails if a bug that its probe didn't find comes back", {
  ...MAIN_PATH,
  skip,
}, async (t) => {
  const { cwd, script, cache, command, run, probed } = project(t);
  const node = keyedNode(cwd, writeStandIn(script, { ...RELEASE, STAND_IN_CHANGE: "client-errors" }));
  await run(node, 0);
  assert.equal(probed(), "absent");

  // The executable keeps its checksum, so the run must take the earlier result, although the table lists the release.
  writeStandIn(script, RELEASE);
  rmSync(join(cwd, "starts.txt"));
  assert.match(await run(node, 1), /looks like known bug refusals-are-500/);
  assert.equal(readFileSync(join(cwd, "starts.txt"), "utf8"), `${node}\n`);

  const failed = latestRun(cwd);
  await command(["replay", failed, "--node-bin", node, "--tolerate-bug", "refusals-are-500"], 0);

  rmSync(cache, { recursive: true });
  await command(["recheck", failed], 1);
  assert.match(await run(node, 0), /known +refusals-are-500 \((?:once|\d+ times)\)/);
  assert.equal(probed(), "present");
});

test("a script's bugs stay undecided, because its checksum doesn't cover the program that it starts", async (t) => {
  const { script, run, cached, probed } = project(t);
  assert.match(await run(writeStandIn(script, { STAND_IN_CHANGE: "" }), 0), /not confirmed for this build/);
  assert.deepEqual([probed(), cached()], ["undecided", []]);
});

test("nothing is remembered of a build whose node doesn't start", { skip }, async (t) => {
  const { cwd, script, run, cached, probed } = project(t);
  const broken =
    'case "$*" in --version) exec echo logos-blockchain-node 0.3.6 ;; *--check-config) exit ;; esac; exit 101';
  writeFileSync(script, `#!/bin/sh\n${broken}\n`, { mode: 0o755 });
  await run(keyedNode(cwd, script), 3);
  assert.deepEqual([probed(), cached()], ["undecided", []]);
});
