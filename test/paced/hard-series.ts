import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { TestContext } from "node:test";
import { type Random, randomStream } from "../../lib/core/random.ts";
import { waitFor } from "../../lib/core/wait.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../support/chain-fixture.ts";
import { pauseIfThere } from "../support/pause.ts";
import { latestRun, readReport, type Started, scenario, scratch, start } from "../support/program.ts";
import { cleanListed, deputiesOf, nothingLeft, runIdBelow } from "./kill-series.ts";

/**
 * Longest time that a run lives before the test ends it. It covers the boot and the first seconds of traffic, even with
 * little CPU time.
 */
const LONGEST_LIFE_MS = 3_500;
const LONGEST_STARVED_MS = 8_000;
/** Time limit for a CPU-starved guardian to clean up after its runner. */
const SWEEP_MS = 20_000;

/** Number of nodes in a run whose nodes remove the markers by which nomos-run finds their processes. */
const NODES = 5;

/** The ways to end a run. */
type Blow = "runner" | "runner and guardian" | "Ctrl-C";
const BLOWS = ["runner", "runner and guardian", "Ctrl-C"] as const;

/**
 * Ends a run at a random moment while its guardian is stopped and continued at random. In about a third of the runs,
 * the guardian stays stopped. Checks that nothing is left, or that `ps` lists the leftovers and `clean` removes them.
 */
export async function endWithStarvedGuardian(t: TestContext, seed: string, n: number): Promise<void> {
  const random = randomStream(seed, "starved", n);
  const cwd = scratch(t);
  const run = start(t, [scenario("chaos"), "--profile", "fast", "--seed", `${seed}-${n}`], { cwd });
  const over = new AbortController();
  const starving = starve(() => guardianOf(runIdBelow(cwd)), random, over.signal);
  await systemClock.sleep(random.int(0, LONGEST_STARVED_MS));
  const blow = random.pick(BLOWS);
  const staysStopped = random.float() < 1 / 3;
  const nodes = markedProcesses(runIdBelow(cwd) ?? "none").filter((line) => line.includes(" node ")).length;
  t.diagnostic(`${blow} at ${nodes} nodes${staysStopped ? ", and the guardian stays stopped" : ""}`);
  strike(run, blow, runIdBelow(cwd));
  // Keeps the waits for the guardian's answer short.
  if (blow !== "Ctrl-C") await run.finished;
  await systemClock.sleep(random.int(0, 1_000));
  over.abort();
  const guardian = await starving;
  // Wait until the guardian has really stopped. Otherwise it might finish its cleanup before the stop signal arrives.
  const isStopped = guardian !== null && staysStopped && (await pauseIfThere(guardian));
  if (guardian !== null && !staysStopped) signal(guardian, "SIGCONT");
  await run.finished;
  const id = runIdBelow(cwd);
  if (id === undefined) return;
  const look = () => markedProcesses(id);
  if (existsSync(join(latestRun(cwd), "run.json"))) {
    holdInventory(latestRun(cwd));
    assert.deepEqual(look(), []);
  } else if (isStopped && look().length > 0) await cleanListed(t, id, { cwd });
  else await nothingLeft(id, look, SWEEP_MS);
}

/**
 * Shell commands that each try another way to hide their process from nomos-run's cleanup. `SLEEP` stands for a command
 * that sleeps.
 */
const HIDING = {
  "clears its environment": "exec env -i SLEEP",
  "leaves its folder and files": "cd /; exec env -i SLEEP </dev/null >/dev/null 2>&1",
  "has a child in another session": "setsid env -i SLEEP & exec env -i SLEEP",
  "has a child of another parent": "(cd /; setsid env -i SLEEP </dev/null >/dev/null 2>&1 &); exec env -i SLEEP",
  "uses another name": "exec -c -a 'sshd: somebody' SLEEP",
} as const;

/**
 * Ends a run at a random moment while its nodes try to hide their processes from the cleanup. In some runs, the
 * guardian's backup process is killed too. Checks that nothing is left, or that `ps` lists the leftovers and `clean`
 * removes them.
 */
export async function endWithHidingNodes(t: TestContext, seed: string, n: number): Promise<void> {
  const random = randomStream(seed, "hiding", n);
  const cwd = scratch(t);
  const ways = Object.entries(HIDING);
  const [way = "", script = ""] = ways[n % ways.length] ?? [];
  // This unique number stays in each node's command line, however the node hides.
  const seconds = `1000000.${String(random.int(1, 1e9)).padStart(10, "0")}`;
  writeFileSync(join(cwd, "hiding.scenario.ts"), hidingScenario(script.replaceAll("SLEEP", `/bin/sleep ${seconds}`)));
  const run = start(t, ["hiding.scenario.ts"], { cwd });
  const look = () => commandsWith(seconds);
  await waitFor({
    clock: systemClock,
    what: "the nodes",
    timeoutMs: 60_000,
    intervalMs: 10,
    look: () => (look().length >= NODES ? { done: true, value: undefined } : { done: false, seen: look().join("; ") }),
  });
  await systemClock.sleep(random.int(0, LONGEST_LIFE_MS));
  const blow = random.pick(BLOWS);
  const id = runIdBelow(cwd);
  const isOrphaned = blow === "runner and guardian" && random.float() < 1 / 2;
  t.diagnostic(`a node that ${way}; ${blow}${isOrphaned ? " and deputy" : ""}, ${look().length} processes`);
  if (isOrphaned && id !== undefined) for (const pid of deputiesOf(id)) signal(pid, "SIGKILL");
  strike(run, blow, id);
  await run.finished;
  if (id === undefined) return;
  if (isOrphaned && look().length > 0) {
    await cleanListed(t, id, { cwd });
    assert.deepEqual(look(), []);
  } else if (blow === "Ctrl-C") {
    assert.deepEqual(look(), []);
    holdInventory(latestRun(cwd));
  } else await nothingLeft(id, () => [...look(), ...markedProcesses(id)], SWEEP_MS);
}

function hidingScenario(script: string): string {
  return `import { nodeKind, scenario } from "nomos-run";
const hiding = nodeKind({
  name: "hiding",
  capabilities: ["node.restart"],
  render: () => ({ files: [], program: "/bin/bash", args: ["-c", ${JSON.stringify(script)}], env: { PATH: "/usr/bin:/bin" } }),
  connect: () => null,
  lacks: async () => null,
});
export default scenario("hiding").topologyWith((t) => t.nodes(${NODES})).withNodeKind(hiding).enableNodeControl()
  .chaosWith((c) => c.restart({ at: "1s", targets: "validator-1" })).withRunDuration("30s").build();
`;
}

function strike(run: Started, blow: Blow, id: string | undefined): void {
  if (blow === "Ctrl-C") return void run.child.kill("SIGINT");
  const guardian = blow === "runner" ? null : guardianOf(id);
  if (guardian !== null) signal(guardian, "SIGKILL");
  run.child.kill("SIGKILL");
}

/** Stops and continues a process until the signal aborts. @returns the process, if there was one */
async function starve(find: () => number | null, random: Random, over: AbortSignal): Promise<number | null> {
  let pid = find();
  while (!over.aborted) {
    pid ??= find();
    if (pid !== null) signal(pid, "SIGSTOP");
    await systemClock.sleep(random.int(10, 600));
    if (pid !== null) signal(pid, "SIGCONT");
    await systemClock.sleep(random.int(0, 100));
  }
  return pid;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The process has already exited.
  }
}

function guardianOf(id: string | undefined): number | null {
  const found = id === undefined ? undefined : markedProcesses(id).find((line) => line.includes(" guardian --log "));
  return found === undefined ? null : Number.parseInt(found, 10);
}

/** Checks that the inventory has everything that the guardian started, and that nothing in it is left. */
function holdInventory(folder: string): void {
  const { inventory } = readReport(folder);
  assert.equal(inventory.created, inventory.removed, JSON.stringify(inventory.items));
  const known = new Set(inventory.items.map(({ id }) => /^pid \d+/.exec(id)?.[0]));
  const path = join(folder, "guardian.log");
  // The run may have been interrupted before it had a guardian.
  const log = existsSync(path) ? readFileSync(path, "utf8") : "";
  const started = Array.from(log.matchAll(/ started \((pid \d+)\)$/gm), ([, pid]) => pid);
  assert.deepEqual(
    started.filter((pid) => !known.has(pid)),
    [],
    `${basename(folder)}: started, and not in the inventory`,
  );
}

function commandsWith(text: string): string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const command = readFileSync(`/proc/${pid}/cmdline`, "latin1").replaceAll("\0", " ");
        return command.includes(text) ? [`${pid} ${command}`] : [];
      } catch {
        // The process exited after it was listed.
        return [];
      }
    });
}
