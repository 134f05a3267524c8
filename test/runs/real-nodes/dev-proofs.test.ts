import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { exploreCommand } from "../../../lib/cli/commands/explore.ts";
import { processContext } from "../../../lib/cli/context.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { Session } from "../../../lib/cli/search/session.ts";
import { cachedTestCopy, runsTestCopy } from "../../../lib/host/dev-proofs/test-copy.ts";
import { standInCheckout } from "../../support/checkout.ts";
import { keyedNode, lacksCompiler as skip } from "../../support/dev-proofs/keyed-node.ts";
import { STAND_IN } from "../../support/logos-node.ts";
import { MAIN_PATH, THOROUGH } from "../../support/marks.ts";
import { EXECUTABLE, latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const scenarioWith = (calls: string, steps = "await expect(nodes).toReachHeight(2);") => `
import { scenario } from "nomos-run";
export default scenario("short")
  .topologyWith((t) => t.networkFull().validators(1).activeSlotCoeff(0.9).securityParam(3))${calls}
  .steps(async ({ nodes, expect, snapshots }) => { ${steps} })
  .build();
`;

function project(t: TestContext, scenario = scenarioWith("")) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), scenario);
  const copies = join(cwd, "cache/nomos-run/test-copies");
  return {
    cwd,
    node: keyedNode(cwd),
    copies: () => (existsSync(copies) ? readdirSync(copies) : []),
    run: (args: readonly string[], env = {}) =>
      nomosRun(t, args, { cwd, env: { XDG_CACHE_HOME: join(cwd, "cache"), ...env } }),
    /** Returns the names of the files that nodes were started from since the last call. */
    started() {
      const paths = readFileSync(join(cwd, "starts.txt"), "utf8").trim().split("\n");
      rmSync(join(cwd, "starts.txt"));
      return [...new Set(paths.map((path) => basename(path)))];
    },
  };
}

test("--proofs dev runs a verified test copy of the node, and the verdict, the snapshot and the prune command all know that it is a copy", {
  ...MAIN_PATH,
  skip,
}, async (t) => {
  const saving = 'await expect(nodes).toReachHeight(2); await snapshots.save("chain", { to: "saved" });';
  const { cwd, node, run, copies, started } = project(t, scenarioWith("", saving));
  const original = readFileSync(node);
  const first = await run(["a.scenario.ts", "--node-bin", node, "--proofs", "dev", "--clock", "fast"]);
  assert.equal(first.code, 0, first.stdout + first.stderr);
  assert.match(first.stderr, /checking a new test copy/);
  assert.match(first.stdout, /tested +logos nodes with dev proofs/);
  const { program, proofs } = readReport(latestRun(cwd)).nodeProgram ?? {};
  assert.deepEqual([program, proofs], [node, "dev"]);
  assert.match(readFileSync(join(latestRun(cwd), "report.html"), "utf8"), /with dev proofs/);
  assert.deepEqual(readFileSync(node), original);
  assert.deepEqual(started().slice(1), copies());

  writeFileSync(join(cwd, "a.scenario.ts"), scenarioWith(""));
  const fromSnapshot = ["plan", "a.scenario.ts", "--node-bin", node, "--snapshot", "saved"];
  const second = await run(fromSnapshot);
  assert.match(second.stdout, /, with dev proofs/, second.stderr);
  assert.doesNotMatch(second.stderr, /checking/);
  assert.match(
    (await run([...fromSnapshot, "--proofs", "real"])).stderr,
    /snapshot has dev proofs, but the nodes have real/,
  );

  assert.match((await run(["prune", "--test-copies", "--dry-run"])).stdout, /^would delete /);
  assert.equal(copies().length, 1);
  await run(["prune", "--test-copies"]);
  assert.deepEqual(copies(), []);
});

test("a wrapper script is refused with --proofs dev, but only gets a warning if an environment variable asks for dev proofs", {
  skip,
}, async (t) => {
  const { cwd, run } = project(t);
  const refused = await run(["a.scenario.ts", "--node-bin", STAND_IN, "--proofs", "dev"]);
  assert.equal(refused.code, 64);
  assert.match(refused.stderr, /NR-NODE-PROOFS[^]*is\s+a\s+script/);
  assert.equal(existsSync(join(cwd, ".nomos-run/latest")), false);
  const warned = await run(["plan", "a.scenario.ts", "--node-bin", STAND_IN], { POL_PROOF_DEV_MODE: "true" });
  assert.equal(warned.code, 0);
  assert.match(warned.stdout, /dev proofs can't be used/);
  assert.doesNotMatch(warned.stdout, /with dev proofs/);
});

test("a node made by the test-copy task is recognised as using dev proofs, and can't share a network with real proofs", {
  skip,
}, async (t) => {
  const { cwd, node, run } = project(t);
  assert.equal((await run(["task", "test-copy", `from=${node}`, "to=mine"])).code, 0);
  const given = ["plan", "a.scenario.ts", "--node-bin", "./mine"];
  assert.match((await run(given)).stdout, /, with dev proofs/);
  assert.match((await run([...given, "--proofs", "real"])).stderr, /is a test copy/);
  writeFileSync(join(cwd, "a.scenario.ts"), scenarioWith('.program("new").program("old")'));
  const mixed = await run(["plan", "a.scenario.ts", "--node-bin", "new=./mine", "--node-bin", `old=${STAND_IN}`]);
  assert.match(mixed.stderr, /a network has one kind of proofs/);
  assert.match((await run(["task", "test-copy", `from=${STAND_IN}`, "to=other"])).stderr, /is a script/);
});

test("a comparison is refused if one build is a test copy with dev proofs and the other build can't have dev proofs", {
  skip,
}, async (t) => {
  const { node, run } = project(t);
  await run(["task", "test-copy", `from=${node}`, "to=mine"]);
  for (const [own, old] of [
    ["./mine", STAND_IN],
    [STAND_IN, "./mine"],
  ] as const) {
    const { code, stderr } = await run(["explore", "--node-bin", own, "--against", old, "--budget", "1s"]);
    assert.match(stderr, /NR-NODE-PROOFS[^]*is\s+a\s+script[^]*is\s+a\s+test\s+copy/);
    assert.equal(code, 64);
  }
});

test("a test copy isn't blamed for a flaw that the unchanged executable has too", { skip }, async (t) => {
  const planWith = async (flawed: string) => {
    const { cwd, run } = project(t);
    const script = `#!/bin/sh
tail -n 1 ${cwd}/starts.txt 2>/dev/null | grep -q ${flawed} && export STAND_IN_CHANGE="field /cryptarchia/info tip"
exec ${STAND_IN} "$@"
`;
    writeFileSync(join(cwd, "flawed"), script, { mode: 0o755 });
    return await run(["plan", "a.scenario.ts", "--node-bin", keyedNode(cwd, join(cwd, "flawed")), "--proofs", "dev"]);
  };
  const both = await planWith("logos-blockchain-node");
  assert.match(both.stdout, /, with dev proofs/, both.stderr);
  assert.match((await planWith("test-copy")).stderr, /has\s+a\s+test\s+copy\s+that\s+doesn't\s+work/);
});

test("the test-copy task never replaces the executable that it copies", { skip }, async (t) => {
  const { node, run } = project(t);
  const original = readFileSync(node);
  const { stderr } = await run(["task", "test-copy", `from=${node}`, `to=${basename(node)}`, "--force"]);
  assert.match(stderr, /would replace its original/);
  assert.ok(readFileSync(node).equals(original));
});

test("a script that calls nomos-run isn't mistaken for a test copy of a node", async (t) => {
  const script = join(scratch(t), "node");
  writeFileSync(script, `#!/bin/sh\n${EXECUTABLE} task setup-node\nexec ${STAND_IN} "$@"\n`, { mode: 0o755 });
  assert.equal(await runsTestCopy(script), false);
});

test("prune keeps a test copy that is running, because its node may have to restart", { skip }, async (t) => {
  const { cwd, run, copies } = project(t);
  const copy = join(cwd, "cache/nomos-run/test-copies", `logos-blockchain-node-test-copy-${"0".repeat(32)}`);
  mkdirSync(dirname(copy), { recursive: true });
  copyFileSync("/bin/sh", copy);
  const running = spawn(copy, { argv0: "sh" });
  t.after(() => running.kill());
  await once(running, "spawn");
  assert.match((await run(["prune", "--test-copies"])).stdout, /^kept .*still uses it/);
  assert.equal(copies().length, 1);
});

test("prune keeps the test copy of a run whose nodes are all stopped, but deletes an unused copy in another cache", {
  skip,
}, async (t) => {
  const { cwd, node, run, copies } = project(t);
  const held = await cachedTestCopy(node, join(cwd, "cache/nomos-run"), async () => undefined);
  assert.match((await run(["prune", "--test-copies"])).stdout, /^kept .*still uses it/);
  assert.equal(copies().length, 1);
  cpSync(dirname(held), join(cwd, "other/nomos-run/test-copies"), { recursive: true });
  assert.match((await run(["prune", "--test-copies"], { XDG_CACHE_HOME: join(cwd, "other") })).stdout, /^deleted /);
});

test("only an explicit true value of POL_PROOF_DEV_MODE turns dev proofs on, and a false value overrides the project file", {
  skip,
}, async (t) => {
  const { cwd, run } = project(t);
  const asks = async (value: string) => {
    const { stdout, stderr } = await run(["plan", "a.scenario.ts", "--node-bin", STAND_IN], {
      POL_PROOF_DEV_MODE: value,
    });
    return /dev proofs can't be used/.test(stdout + stderr);
  };
  assert.deepEqual(await Promise.all(["TRUE", "1", "FALSE", "off"].map(asks)), [true, true, false, false]);
  writeFileSync(join(cwd, "nomos.config.ts"), 'export default { proofs: "dev" };');
  assert.equal(await asks("false"), false);
});

test("export refuses --proofs dev if it can't provide dev proofs, and says so if the exported nodes have them", {
  skip,
}, async (t) => {
  const { cwd, node, run } = project(t);
  const exported = (...flags: string[]) => run(["export", "a.scenario.ts", "--compose", "net", ...flags]);
  assert.match((await exported("--node-bin", STAND_IN, "--proofs", "dev")).stderr, /NR-NODE-PROOFS/);
  assert.equal(existsSync(join(cwd, "net")), false);
  await run(["task", "test-copy", `from=${node}`, "to=mine"]);
  const { code, stderr } = await exported("--node-bin", "./mine");
  assert.match(stderr, /the exported nodes have dev proofs/);
  assert.equal(code, 0);
  const archives = globSync(join(cwd, "net/**/root.tar"));
  assert.deepEqual(
    archives.map((path) => statSync(path).mode & 0o777),
    [0o600],
  );
});

test("the plan output says that a scenario's named node programs use dev proofs", { skip }, async (t) => {
  const { node, run } = project(t, scenarioWith('.program("new")'));
  const { stdout } = await run(["plan", "a.scenario.ts", "--node-bin", `new=${node}`, "--proofs", "dev"]);
  assert.match(stdout, /with dev proofs/);
});

test("a scenario that needs real proofs keeps them even if the project file asks for dev proofs", {
  skip,
}, async (t) => {
  const { cwd, run } = project(t, scenarioWith(".realProofs()"));
  writeFileSync(join(cwd, "nomos.config.ts"), 'export default { proofs: "dev" };');
  const plan = ["plan", "a.scenario.ts", "--node-bin", STAND_IN];
  const kept = await run(plan);
  assert.equal(kept.code, 0, kept.stderr);
  writeFileSync(join(cwd, "a.scenario.ts"), scenarioWith(""));
  assert.match((await run(plan)).stderr, /NR-NODE-PROOFS/);
});

test("a node built in a checkout gets dev proofs, also with user-supplied configuration files", {
  skip,
  ...THOROUGH,
}, async (t) => {
  const { cwd, run } = project(t);
  const built = join(standInCheckout(t), "target/debug");
  renameSync(join(built, "logos-blockchain-node"), join(built, "script"));
  const node = keyedNode(built, join(built, "script"));
  const first = await run(["a.scenario.ts", "--node-source", join(built, "../.."), "--proofs", "dev"]);
  assert.match(first.stdout, /tested +logos nodes with dev proofs/, first.stderr);

  await run(["prune", "--test-copies"]);
  const left = join(latestRun(cwd), "nodes/validator-0");
  mkdirSync(join(cwd, "files"));
  copyFileSync(join(left, "deployment.yaml"), join(cwd, "files/deployment.yaml"));
  copyFileSync(join(left, "user.yaml"), join(cwd, "files/node-1.yaml"));
  const second = await run(["plan", "a.scenario.ts", "--node-files", "files", "--node-bin", node, "--proofs", "dev"]);
  assert.match(second.stdout, /, with dev proofs/, second.stderr);
});

test("attach and replay detect that a run used dev proofs, even if its plan didn't ask for them", {
  skip,
  ...THOROUGH,
}, async (t) => {
  const { cwd, node, run } = project(t, scenarioWith("", "await expect(nodes).toReachHeight(1);"));
  await run(["task", "test-copy", `from=${node}`, "to=mine"]);
  const kept = await run(["a.scenario.ts", "--node-bin", "./mine", "--keep"]);
  const id = basename(latestRun(cwd));
  try {
    const attached = await run(["attach", "a.scenario.ts", "--run", id]);
    assert.match(attached.stdout + attached.stderr, /the nodes of run \S+ have dev proofs/, kept.stderr);
  } finally {
    await run(["down", id]);
  }
  const replayed = await run(["replay", id, "--node-bin", STAND_IN]);
  assert.match(replayed.stderr, /NR-NODE-PROOFS/);
});

test(
  "in a search with dev proofs, a scenario that ran with real proofs is recorded as needing real proofs",
  THOROUGH,
  async (t) => {
    const context = { ...processContext(), folder: scratch(t) };
    const args = readArguments({ ...exploreCommand, name: "explore", parameters: "", summary: "" }, []);
    await using session = new Session(
      { flags: ["--node-bin", STAND_IN], original: null, proofs: "dev" },
      args,
      context,
    );
    writeFileSync(join(context.folder, "a.scenario.ts"), scenarioWith("", "await expect(nodes).toReachHeight(1);"));
    const { run, why } = await session.workers.run({ type: "file", file: "a.scenario.ts", round: 1 }, t.signal);
    assert.equal(run?.document.proofs, "real", why);
  },
);

test("a search uses dev proofs by default, and reproduces its finding with the unmodified executable", {
  skip,
  ...THOROUGH,
}, async (t) => {
  const failing = "await expect(nodes).toReachHeight(1); expect(1).toBe(2);";
  const { cwd, node, run, copies, started } = project(t, scenarioWith('.withRunDuration("40s")', failing));
  const search = ["explore", "a.scenario.ts", "--node-bin", node, "--trials", "1", "--jobs", "1", "--json"];
  const { stdout, stderr } = await run([...search, "--shrink-budget", "4m"]);
  const { proofs, failures } = JSON.parse(stdout);
  assert.equal(proofs, "dev", stderr);
  assert.match(failures[0].command, / --proofs dev/);
  const page = readFileSync(join(cwd, failures[0].page), "utf8");
  assert.match(page, /- Proofs: dev; it also fails with the unchanged executable/);
  assert.deepEqual(started().slice(1), [...copies(), basename(node)]);
});
