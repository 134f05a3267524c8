import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, readdirSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { pause } from "../../../support/pause.ts";
import {
  awaitEvent,
  EXECUTABLE,
  type Finished,
  latestRun,
  nomosRun,
  readEvents,
  readReport,
  scenario,
  scratch,
  start,
} from "../../../support/program.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";
import { docker, nothingLeft, SOON_GONE_MS, thingsInEngine } from "../engine-fixture.ts";
import { OwnEngine } from "../second-engine.ts";

const SMOKE = [scenario("smoke"), "--deployer", "compose", "--profile", "fast", "--seed", "refused"];
/** Time limit from the start of the reserve stage to the error. */
const AT_ONCE_MS = 1_000;

/** Checks that the run fails immediately with this code and creates nothing. */
async function failsAtOnce(cwd: string, run: () => Promise<Finished>, expected: string): Promise<void> {
  await takesLessThan(AT_ONCE_MS, async () => {
    const { code, stdout, stderr } = await run();
    assert.equal(code, 3, stdout + stderr);
    const report = readReport(latestRun(cwd));
    assert.equal(report.errors[0]?.code, expected, JSON.stringify(report.errors));
    assert.equal(report.inventory.created, 0);
    return report.stages.find(({ stage }) => stage === "reserve")?.ms ?? Number.POSITIVE_INFINITY;
  });
}

test("a run fails immediately if there is no Docker Engine", async (t) => {
  const cwd = scratch(t);
  const env = { DOCKER_HOST: `unix://${join(cwd, "nobody.sock")}` };
  await failsAtOnce(cwd, () => nomosRun(t, SMOKE, { cwd, env }), "NR-DOCKER-ABSENT");
});

test("a run fails immediately if the user can't access the Docker socket", async (t) => {
  const cwd = scratch(t);
  chmodSync(cwd, 0o777);
  const socket = join(cwd, "root.sock");
  const engine = createServer().listen(socket);
  t.after(() => engine.close());
  await once(engine, "listening");
  chmodSync(socket, 0o600);
  const program = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", EXECUTABLE] as const;
  const env = { DOCKER_HOST: `unix://${socket}`, HOME: cwd };
  await failsAtOnce(cwd, () => nomosRun(t, SMOKE, { cwd, env, program }), "NR-DOCKER-RIGHTS");
});

/** Starts an engine with a disk of this size. */
async function smallEngine(t: TestContext, megabytes: number): Promise<OwnEngine> {
  const engine = new OwnEngine(t);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${megabytes}m`, "tmpfs", engine.dataRoot]);
  await engine.start();
  return engine;
}

test("the compose backend reports a full disk on the Docker host and cleans up the run", async (t) => {
  // This disk is too small for the node's image.
  const engine = await smallEngine(t, 60);
  const cwd = scratch(t);
  const env = { DOCKER_HOST: engine.url };
  const { code, stdout, stderr } = await nomosRun(t, SMOKE, { cwd, env, program: [...engine.inside, EXECUTABLE] });
  assert.equal(code, 3, stdout + stderr);
  const report = readReport(latestRun(cwd));
  assert.equal(report.errors[0]?.code, "NR-DOCKER-DISK-FULL", JSON.stringify(report.errors));
  assert.equal(report.inventory.created, report.inventory.removed);
  await nothingLeft(report.runId, SOON_GONE_MS, env);
});

test("the compose backend reports the port number if another program takes a published port before the node starts", async (t) => {
  const cwd = scratch(t);
  const run = start(t, SMOKE, { cwd });
  const isPeers = (name: string) => name.endsWith("_peers");
  const made = await awaitEvent(cwd, "a network", (event) => event.type === "inventory.created" && isPeers(event.name));
  // The run must not publish the port before the other program takes it.
  await pause(run.pid);
  assert.ok(made.type === "inventory.created");
  const subnet = await docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", made.name);
  // Derive the run's first published port from its subnet. Each pair of Docker networks has 512 ports, and the peers'
  // network has the even third octet.
  const port = 20_096 + 256 * Number(/^198\.19\.(\d+)\.0\/24$/.exec(subnet)?.[1]);
  const stranger = createServer().listen(port, "127.0.0.1");
  await once(stranger, "listening");
  process.kill(run.pid, "SIGCONT");
  const { code, stdout, stderr } = await run.finished;
  stranger.close();
  assert.equal(code, 3, stdout + stderr);
  const report = readReport(latestRun(cwd));
  assert.equal(report.errors[0]?.code, "NR-DOCKER-PORT", JSON.stringify(report.errors));
  assert.match(report.errors[0]?.message ?? "", new RegExp(String(port)));
  assert.equal(report.inventory.created, report.inventory.removed);
  await nothingLeft(report.runId, SOON_GONE_MS);
});

test("the compose backend isolates two concurrent runs in the same engine", async (t) => {
  const cwd = scratch(t);
  const small = (seed: string) => [...SMOKE.slice(0, -1), seed, "--set", "nodes=2", "--duration", "2s"];
  const ends = await Promise.all(["one", "other"].map((seed) => nomosRun(t, small(seed), { cwd })));
  // Two runs on a small machine may be too slow and thus inconclusive, which doesn't matter here.
  for (const { code, stdout, stderr } of ends) assert.ok(code === 0 || code === 2, stdout + stderr);
  const runs = readdirSync(join(cwd, ".nomos-run/runs"));
  assert.equal(runs.length, 2);
  for (const id of runs) {
    const { inventory } = readReport(join(cwd, ".nomos-run/runs", id));
    assert.equal(inventory.created, inventory.removed);
    assert.deepEqual(await thingsInEngine(id), []);
  }
  const [first = [], second = []] = runs.map((id) =>
    readEvents(join(cwd, ".nomos-run/runs", id)).flatMap((event) => (event.type === "block.seen" ? [event.block] : [])),
  );
  assert.ok(first.length > 0 && second.length > 0);
  assert.deepEqual(
    first.filter((block) => second.includes(block)),
    [],
    "each run sees only its own nodes' blocks",
  );
});

test("the compose backend reports that the run folder's disk is full and removes the containers", async (t) => {
  const cwd = scratch(t);
  const small = join(cwd, "small");
  mkdirSync(small);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=400k", "tmpfs", small]);
  try {
    const args = [scenario("transactions"), ...SMOKE.slice(1), "--out", small];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 3, stdout + stderr);
    assert.match(stdout + stderr, /NR-HOST-DISK-FULL/);
    const [id = ""] = readdirSync(join(small, "runs"));
    await nothingLeft(id, SOON_GONE_MS);
  } finally {
    execFileSync("umount", [small]);
  }
});
