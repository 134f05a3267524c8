import assert from "node:assert/strict";
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { waitFor } from "../../lib/core/wait.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { awaitEvent, latestRun, readReport, type Started, scratch, start } from "../support/program.ts";
import { timeOf } from "../support/stopwatch.ts";

/** The program must exit within this time after Ctrl-C, not counting the machine's delays. */
const HEARD_MS = 2_000;

const HEAD = `import { writeFileSync } from "node:fs";
import { scenario } from "nomos-run";
const small = () => scenario("small").topologyWith((t) => t.networkStar().validators(2)).wallets(10).withRunDuration("60s");
const begun = () => writeFileSync("begun", "");
`;

function folderWith(t: TestContext, rest: string): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), `${HEAD}${rest}`);
  return cwd;
}

async function appears(path: string): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: path,
    timeoutMs: 60_000,
    intervalMs: 10,
    look: () => (existsSync(path) ? { done: true, value: undefined } : { done: false, seen: "nothing" }),
  });
}

/** Waits until a program has opened a file. */
async function opens({ pid }: Started, path: string): Promise<void> {
  const folder = `/proc/${pid}/fd`;
  await waitFor({
    clock: systemClock,
    what: `the program to open ${path}`,
    timeoutMs: 60_000,
    intervalMs: 5,
    look: () => {
      const open = readdirSync(folder).map((fd) => readLink(join(folder, fd)));
      return open.includes(path) ? { done: true, value: undefined } : { done: false, seen: open.join(", ") };
    },
  });
}

/** Returns a symlink's target, or null if the link is gone. */
function readLink(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    // The program closed the file after it was listed.
    return null;
  }
}

/** Interrupts a program as Ctrl-C does. Resolves with the exit code that a shell shows. */
async function interrupted({ pid, finished }: Started, what: string): Promise<number | null> {
  assert.ok(existsSync(`/proc/${pid}`), `${what} has already ended`);
  process.kill(pid, "SIGINT");
  const took = await timeOf(pid, finished);
  const { code, signal, stdout, stderr } = await finished;
  assert.ok(took < HEARD_MS, `${what}: it ended ${Math.round(took)} ms after Ctrl-C\n${stdout}${stderr}`);
  return signal === "SIGINT" ? 130 : code;
}

test("Ctrl-C works while a scenario's own code delays its loading", async (t) => {
  const cwd = folderWith(t, "begun();\nwhile (true) {}\n");
  const run = start(t, ["a.scenario.ts"], { cwd });
  await appears(join(cwd, "begun"));
  assert.equal(await interrupted(run, "loading"), 130);
});

test("Ctrl-C works while thousands of plans are resolved", async (t) => {
  const cwd = folderWith(t, "export default small().build();\nbegun();\n");
  const values = Array.from({ length: 20_000 }, (_, i) => i + 10).join(",");
  const run = start(t, ["a.scenario.ts", "--matrix", `wallets.count=${values}`], { cwd });
  await appears(join(cwd, "begun"));
  await systemClock.sleep(300);
  assert.equal(await interrupted(run, "planning"), 130);
  assert.ok(!existsSync(join(cwd, ".nomos-run")), "no run had begun");
});

test("Ctrl-C works while recheck reads a million events", async (t) => {
  const cwd = scratch(t);
  const folder = join(cwd, "run");
  cpSync(join(import.meta.dirname, "../batch/released/5ceec8b/sim-fail"), folder, { recursive: true });
  const path = join(folder, "events.ndjson");
  const [first = ""] = readFileSync(path, "utf8").split("\n");
  truncateSync(path, 0);
  const stream = openSync(path, "a");
  writeSync(stream, `${first}\n`);
  for (let seq = 1; seq < 1_000_000; seq += 10_000) {
    const lines = Array.from(
      { length: 10_000 },
      (_, i) => `{"v":1,"seq":${seq + i},"t":9,"type":"warning","text":"x"}\n`,
    );
    writeSync(stream, lines.join(""));
  }
  closeSync(stream);
  const run = start(t, ["recheck", "./run"], { cwd });
  await opens(run, path);
  assert.equal(await interrupted(run, "reading"), 130);
});

test("Ctrl-C works while a bundle is packed", async (t) => {
  const cwd = folderWith(t, "export default small().build();\nbegun();\n");
  mkdirSync(join(cwd, "data"));
  for (const name of ["a", "b", "c", "d"]) {
    writeFileSync(join(cwd, "data", name), "");
    truncateSync(join(cwd, "data", name), 1_000_000_000);
  }
  const run = start(t, ["bundle", "a.scenario.ts", "--asset", "data"], { cwd, env: { TMPDIR: cwd } });
  await appears(join(cwd, "begun"));
  await systemClock.sleep(300);
  assert.equal(await interrupted(run, "packing"), 130);
  assert.ok(!existsSync(join(cwd, "a.scenario.tgz")), "no archive that isn't whole");
});

test("Ctrl-C works during the tasks of a run, and during a task on its own", async (t) => {
  const cwd = folderWith(
    t,
    `import { task } from "nomos-run";
export const slow = task("slow", {
  description: "takes its time",
  outputs: { none: "none" },
  run: async ({ $ }) => {
    begun();
    await $\`sleep 600\`;
  },
});
export default small().setup(slow).build();
`,
  );
  for (const command of [["a.scenario.ts"], ["task", "slow", "--file", "a.scenario.ts"]]) {
    const run = start(t, command, { cwd });
    await appears(join(cwd, "begun"));
    assert.equal(await interrupted(run, command.join(" ")), 130);
    rmSync(join(cwd, "begun"));
  }
  assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
});

test("Ctrl-C works in a simulation of a whole day", async (t) => {
  const cwd = folderWith(t, 'export default small().withRunDuration("24h").build();\n');
  const run = start(t, ["a.scenario.ts", "--deployer", "sim"], { cwd });
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  await systemClock.sleep(300);
  assert.equal(await interrupted(run, "simulating"), 130);
  assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
});

test("Ctrl-C works while 400,000 wallets are made", async (t) => {
  const cwd = folderWith(t, "export default small().wallets(400_000).build();\n");
  const run = start(t, ["a.scenario.ts"], { cwd });
  await awaitEvent(cwd, "the work to begin", (event) => event.type === "stage.ended" && event.stage === "preflight");
  await systemClock.sleep(2_000);
  assert.equal(await interrupted(run, "making wallets"), 130);
  assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
});
