import assert from "node:assert/strict";
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { deputiesOf } from "../../paced/kill-series.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, EXECUTABLE, nomosRun, scenario, scratch, start } from "../../support/program.ts";
import { firstInEngine, nothingLeft, system, thingsInEngine, thingsOfKind } from "./engine-fixture.ts";
import { OwnEngine } from "./second-engine.ts";

/** Maximum delay before the kill. It spans network and container creation, readiness and the first restarts. */
const LONGEST_LIFE_MS = 8_000;
/** Time limit for the guardian to remove what its runner left. */
const SWEEP_MS = 60_000;

const OPTIONS = ["--deployer", "compose", "--profile", "fast", "--seed"];
const CHAOS = [scenario("chaos"), ...OPTIONS];
/** Two nodes are enough for a kill at a chosen moment. The run lasts until that kill. */
const SMALL = [scenario("smoke"), "--set", "nodes=2", "--duration", "5m", ...OPTIONS];

/**
 * Starts a run and kills its runner at a random moment, possibly while it creates networks. Checks that nothing is left
 * soon afterwards.
 * @returns the run's id for later checks; undefined if the runner died before it had one
 */
export async function killRunner(t: TestContext, n: number): Promise<string | undefined> {
  const cwd = scratch(t);
  const run = start(t, [...CHAOS, `kill-${n}`], { cwd });
  await systemClock.sleep(randomStream("kill-compose", n).int(500, LONGEST_LIFE_MS));
  run.child.kill("SIGKILL");
  await run.finished;
  const id = runIdBelow(cwd);
  if (id === undefined) return undefined;
  const there = await thingsInEngine(id);
  t.diagnostic(`${there.length} containers and networks in the engine at the kill`);
  await nothingLeft(id, SWEEP_MS);
  return id;
}

/** Kills the runner as soon as the engine has its first network or container. */
export async function killWhenThereIs(t: TestContext, kind: "network" | "container"): Promise<void> {
  const cwd = scratch(t);
  const run = start(t, [...SMALL, `kill-${kind}`], { cwd });
  await awaitEvent(cwd, "the run", ({ type }) => type === "run.started");
  const id = runIdBelow(cwd) ?? assert.fail("the run has no folder");
  await firstInEngine(kind, id);
  run.child.kill("SIGKILL");
  await run.finished;
  await nothingLeft(id, SWEEP_MS);
}

/**
 * Kills the runner while it builds the nodes' image in an empty engine. Nothing of the run may be left, not even a
 * partial image, and the next run must be able to build it.
 */
export async function killWhileImageIsMade(t: TestContext): Promise<void> {
  const engine = new OwnEngine(t);
  await engine.start();
  const cwd = scratch(t);
  const env = { DOCKER_HOST: engine.url };
  const program = [...engine.inside, EXECUTABLE] as const;
  const run = start(t, [...SMALL, "kill-image"], { cwd, env, program });
  const id = await waitFor({
    clock: systemClock,
    what: "a layer that is being written",
    timeoutMs: 90_000,
    intervalMs: 5,
    look: () => {
      const runId = runIdBelow(cwd);
      const layers = join(engine.dataRoot, "overlay2");
      const isWritten = existsSync(layers) && readdirSync(layers).some((name) => /^[0-9a-f]{64}$/.test(name));
      return runId !== undefined && isWritten ? { done: true, value: runId } : { done: false, seen: runId ?? "no run" };
    },
  });
  run.child.kill("SIGKILL");
  await run.finished;
  await nothingLeft(id, SWEEP_MS, env);
  assert.equal(await system("docker", ["images", "--all", "--quiet", "--filter", "reference=nomos-run-node"], env), "");
  assert.equal(await system("docker", ["images", "--all", "--quiet", "--filter", "dangling=true"], env), "");
  const built = await nomosRun(t, ["task", "build-image"], { cwd, env, program });
  assert.equal(built.code, 0, built.stdout + built.stderr);
}

/**
 * Starts a run, kills its guardian and the guardian's backup process, and then kills its runner. `ps` must list what is
 * left in the Docker Engine, and `clean` must remove it.
 */
export async function killGuardianFirst(t: TestContext, n: number): Promise<void> {
  const cwd = scratch(t);
  const run = start(t, [...SMALL, `orphan-${n}`], { cwd });
  const { id, guardian } = await waitFor({
    clock: systemClock,
    what: "a container",
    timeoutMs: 90_000,
    intervalMs: 200,
    look: async () => {
      const runId = runIdBelow(cwd);
      if (runId === undefined) return { done: false, seen: "no run" };
      const pid = markedProcesses(runId).find((line) => line.includes(" guardian --log "));
      const containers = (await thingsOfKind("container", runId)).filter((thing) =>
        /_(validator|executor)-/.test(thing),
      );
      return pid !== undefined && containers.length > 0
        ? { done: true, value: { id: runId, guardian: Number.parseInt(pid, 10) } }
        : { done: false, seen: containers.join("; ") };
    },
  });
  await systemClock.sleep(randomStream("kill-compose-guardian", n).int(0, 3_000));
  for (const pid of deputiesOf(id)) process.kill(pid, "SIGKILL");
  process.kill(guardian, "SIGKILL");
  run.child.kill("SIGKILL");
  await run.finished;
  await waitFor({
    clock: systemClock,
    what: "the killed processes to end",
    timeoutMs: 30_000,
    intervalMs: 20,
    look: () => {
      const marked = markedProcesses(id);
      return marked.length === 0 ? { done: true, value: undefined } : { done: false, seen: marked.join("; ") };
    },
  });
  const left = await thingsInEngine(id);
  assert.ok(left.length > 2, left.join("; "));

  const listed = await nomosRun(t, ["ps"], { cwd });
  assert.equal(listed.code, 0, listed.stderr);
  assert.match(listed.stdout, new RegExp(`${id}.*leftover`));
  const cleaned = await nomosRun(t, ["clean", id], { cwd });
  assert.equal(cleaned.code, 0, cleaned.stderr);
  assert.deepEqual(await thingsInEngine(id), []);
  assert.doesNotMatch((await nomosRun(t, ["ps"], { cwd })).stdout, new RegExp(id));
}

function runIdBelow(cwd: string): string | undefined {
  try {
    return readdirSync(realpathSync(join(cwd, ".nomos-run/runs")))[0];
  } catch {
    // The runner was killed before it created its run folder.
    return undefined;
  }
}
