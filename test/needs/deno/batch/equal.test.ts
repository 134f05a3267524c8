import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { denoAlone, UNDER_DENO, UNDER_NODE } from "../../../support/deno.ts";
import { latestRun, nomosRun, scenario, scratch } from "../../../support/program.ts";
import { variants } from "../../../support/repeats.ts";

const NAMES = variants({ usual: ["chaos", "custom-workload"], thorough: ["smoke", "partition", "transactions"] });

// The plan tests use the executable for the Node side, because it starts much faster than the sources.
for (const name of NAMES) {
  test(`Deno and Node produce the same plan for ${name}, byte for byte`, async (t) => {
    const cwd = scratch(t);
    const args = ["plan", scenario(name), "--seed", "7", "--json"];
    const ours = await nomosRun(t, args, { cwd, env: denoAlone(cwd), program: UNDER_DENO });
    const theirs = await nomosRun(t, args, { cwd });
    assert.deepEqual([ours.code, ours.stderr], [0, ""]);
    assert.equal(ours.stdout, theirs.stdout);
  });
}

for (const name of variants({ usual: ["chaos"], thorough: ["smoke"] })) {
  test(`Deno and Node record the same events for a simulated ${name}, byte for byte`, async (t) => {
    const cwd = scratch(t);
    const args = [scenario(name), "--seed", "7", "--deployer", "sim", "--out"];
    const env = denoAlone(cwd);
    const ours = await nomosRun(t, [...args, join(cwd, "deno/.nomos-run")], { cwd, env, program: UNDER_DENO });
    assert.equal(ours.code, 0, ours.stderr);
    // The events name the build, so Node must run the sources too.
    const theirs = await nomosRun(t, [...args, join(cwd, "node/.nomos-run")], { cwd, program: UNDER_NODE });
    assert.equal(theirs.code, 0, theirs.stderr);
    const events = (folder: string) => readFileSync(join(latestRun(join(cwd, folder)), "events.ndjson"), "utf8");
    const [deno, node] = [events("deno"), events("node")];
    // assert.equal would print both streams in full.
    assert.ok(deno === node, `${deno.length} and ${node.length} characters`);
    assert.ok(deno.includes('"run.ended"'));
  });
}

test("nomos-run detects a simulated workload that waits for a real timer", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "a.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("a").topologyWith((t) => t.networkFull().validators(2))
  .withWorkload({ name: "dawdle", options: {}, needs: [], async start() { await new Promise((r) => setTimeout(r, 50)); } })
  .withRunDuration("90s").build();
`,
  );
  const args = ["a.scenario.ts", "--seed", "7", "--deployer", "sim"];
  const { code, stdout } = await nomosRun(t, args, { cwd, env: denoAlone(cwd), program: UNDER_DENO });
  assert.equal(code, 3, stdout);
  assert.match(stdout, /NR-SIM-OUTSIDE in drive: the workload dawdle waits for a real timer/);
});

test("--version and the about command mention Deno", async (t) => {
  const cwd = scratch(t);
  const env = denoAlone(cwd);
  for (const word of ["--version", "about"]) {
    const { stdout } = await nomosRun(t, [word], { cwd, env, program: UNDER_DENO });
    assert.match(stdout, /linux-\w+,? Deno \d+\.\d+\.\d+$/m);
  }
});

test("Deno and Node produce the same plan for a feature file", async (t) => {
  const cwd = scratch(t);
  const feature = join(import.meta.dirname, "../../../features/money.feature#a-guest-pays-the-baker");
  const args = ["plan", feature, "--seed", "7", "--json"];
  const ours = await nomosRun(t, args, { cwd, env: denoAlone(cwd), program: UNDER_DENO });
  assert.deepEqual([ours.code, ours.stderr], [0, ""]);
  assert.equal(ours.stdout, (await nomosRun(t, args, { cwd })).stdout);
});
