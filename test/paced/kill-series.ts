import assert from "node:assert/strict";
import { readdirSync, readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { randomStream } from "../../lib/core/random.ts";
import { waitFor } from "../../lib/core/wait.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../support/chain-fixture.ts";
import { nomosRun, type StartOptions, scenario, scratch, start } from "../support/program.ts";
import { Stopwatch } from "../support/stopwatch.ts";

/** Longest time before a run is killed: it covers the boot and the first seconds of traffic. */
const LONGEST_LIFE_MS = 3_500;
/** Time limit for the guardian to clean up after its runner, not counting the machine's delays. */
const SWEEP_MS = 5_000;
/** Timeout for the cleanup, including the machine's delays. */
const LONGEST_SWEEP_MS = 60_000;

type Program = Pick<StartOptions, "env" | "program">;

/** Kills the runner of a run at a random moment, possibly during the boot. 5 s later nothing is left. */
export async function killRunner(t: TestContext, n: number, program: Program = {}): Promise<void> {
  const cwd = scratch(t);
  const run = start(t, [scenario("chaos"), "--profile", "fast", "--seed", `kill-${n}`], { cwd, ...program });
  // Any five consecutive kills span the whole time range. Most come early, when the guardian and the nodes start.
  const share = ((n % 5) + randomStream("kill-runner", n).float()) / 5;
  await systemClock.sleep(share ** 2 * LONGEST_LIFE_MS);
  run.child.kill("SIGKILL");
  await run.finished;
  const id = runIdBelow(cwd);
  if (id === undefined) return;
  await nothingLeft(id, () => markedProcesses(id));
}

/**
 * Kills the guardian and the runner of a run at the same moment, and checks that nothing is left 5 s later. If the
 * guardian's backup process is killed too, `ps` must list what is left and `clean` must remove it.
 */
export async function killGuardianFirst(t: TestContext, n: number, program: Program = {}): Promise<void> {
  const cwd = scratch(t);
  const run = start(t, [scenario("chaos"), "--profile", "fast", "--seed", `orphan-${n}`], { cwd, ...program });
  const guardian = await waitFor({
    clock: systemClock,
    what: "the guardian and some nodes",
    timeoutMs: 60_000,
    intervalMs: 10,
    look: () => {
      const marked = markedProcesses(runIdBelow(cwd) ?? "none");
      const found = marked.find((line) => line.includes(" guardian --log "));
      const nodes = marked.filter((line) => line.includes(" node ")).length;
      return found && nodes > 0 ? { done: true, value: found } : { done: false, seen: marked.join("; ") };
    },
  });
  const id = runIdBelow(cwd) ?? "";
  await systemClock.sleep(randomStream("kill-guardian", n).int(0, LONGEST_LIFE_MS));
  const withDeputy = n % 2 === 0;
  if (withDeputy) for (const pid of deputiesOf(id)) process.kill(pid, "SIGKILL");
  process.kill(Number.parseInt(guardian, 10), "SIGKILL");
  run.child.kill("SIGKILL");
  await run.finished;
  if (withDeputy) {
    assert.notDeepEqual(markedProcesses(id), [], "nodes are left without their guardian");
    await cleanListed(t, id, { cwd, ...program });
  } else await nothingLeft(id, () => markedProcesses(id));
}

/** Checks that `ps` lists the run until `clean` removes it. */
export async function cleanListed(t: TestContext, id: string, options: StartOptions): Promise<void> {
  const listed = await nomosRun(t, ["ps"], options);
  assert.equal(listed.code, 0, listed.stderr);
  assert.match(listed.stdout, new RegExp(id));
  const cleaned = await nomosRun(t, ["clean", id], options);
  assert.equal(cleaned.code, 0, cleaned.stderr);
  assert.deepEqual(markedProcesses(id), []);
  assert.doesNotMatch((await nomosRun(t, ["ps"], options)).stdout, new RegExp(id));
}

/**
 * Waits until nothing of the run is left.
 * @param look lists what is left, as `pid command`
 * @param mostMs longest time for this, without the machine's delays
 */
export async function nothingLeft(id: string, look: () => readonly string[], mostMs = SWEEP_MS): Promise<void> {
  const watch = new Stopwatch();
  const took = await waitFor({
    clock: systemClock,
    what: `run ${id} to be removed`,
    timeoutMs: LONGEST_SWEEP_MS,
    intervalMs: 50,
    look: () => {
      const left = look();
      const ms = watch.read(left.map((line) => Number.parseInt(line, 10)));
      return left.length === 0 ? { done: true, value: ms } : { done: false, seen: left.join("; ") };
    },
  });
  assert.ok(took < mostMs, `run ${id} was removed after ${Math.round(took)} ms`);
}

/** The processes that would start another guardian for this run. */
export function deputiesOf(id: string): number[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/environ`, "latin1").includes(`NOMOS_RUN_DEPUTY_OF=${id}`);
      } catch {
        // The process exited after it was listed, or is a kernel thread.
        return false;
      }
    })
    .map(Number);
}

export function runIdBelow(cwd: string): string | undefined {
  try {
    return readdirSync(realpathSync(join(cwd, ".nomos-run/runs")))[0];
  } catch {
    // The run was killed before it created its folder.
    return undefined;
  }
}
