import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { after, before } from "node:test";
import { startGuardian } from "../../../lib/host/guardian/client.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { processesOf } from "../../../lib/host/processes/processes.ts";
import { MAIN_PATH } from "../../support/marks.ts";

const root = join(import.meta.dirname, "../../..");
const executable = join(root, "dist/nomos-run");

/**
 * The record that the build writes beside the executable. It lists the code that each part loads at startup, according
 * to esbuild's metafile.
 */
interface BuildRecord {
  readonly loads: Readonly<
    Record<string, { readonly bytes: number; readonly packages: Readonly<Record<string, number>> }>
  >;
}

let lab: string;
let record: BuildRecord;
before(() => {
  const { status, stderr } = spawnSync(process.execPath, [join(root, "build.mjs")], { encoding: "utf8" });
  assert.equal(status, 0, stderr);
  record = JSON.parse(readFileSync(join(root, "dist/build.json"), "utf8"));
  lab = mkdtempSync(join(tmpdir(), "nomos-run-executable-"));
});
after(() => rmSync(lab, { recursive: true, force: true }));

/** Runs the executable in the tests' temporary folder, without this process's environment. */
function run(args: string[], env: Record<string, string> = {}, cwd = lab) {
  return spawnSync(executable, args, { cwd, env: { HOME: lab, ...env }, encoding: "utf8", timeout: 60_000 });
}

test("--version and --help print their text and nothing else", MAIN_PATH, () => {
  const version = run(["--version"]);
  assert.deepEqual([version.status, version.stderr], [0, ""]);
  assert.match(version.stdout, /^nomos-run \d+\.\d+\.\d+/);
  const help = run(["--help"]);
  assert.deepEqual([help.status, help.stderr], [0, ""]);
  assert.match(help.stdout, /nomos-run/);
});

test("a node loads less than 1 MB of code, a guardian less than 100 kB, --version less than 10 kB", MAIN_PATH, () => {
  const bytes = (part: string) => record.loads[part]?.bytes ?? Number.POSITIVE_INFINITY;
  assert.ok(bytes("node") < 1_000_000, `a node loads ${bytes("node")} bytes`);
  assert.ok(bytes("guardian") < 100_000, `a guardian loads ${bytes("guardian")} bytes`);
  assert.ok(bytes("cli") < 100_000, `the command line loads ${bytes("cli")} bytes`);
  assert.ok(bytes("version") < 10_000, `--version loads ${bytes("version")} bytes`);
  assert.deepEqual(Object.keys(record.loads["guardian"]?.packages ?? {}), ["nomos-run"]);
});

test("plan loads only the packages that it uses", () => {
  assert.deepEqual(Object.keys(record.loads["plan"]?.packages ?? {}).toSorted(), [
    "@noble/hashes",
    "canonicalize",
    "fastest-levenshtein",
    "nomos-run",
    "pure-rand",
    "valibot",
  ]);
});

test("plan loads less than 1 MB of code, and none that only a run needs", MAIN_PATH, () => {
  const bytes = record.loads["plan"]?.bytes ?? Number.POSITIVE_INFINITY;
  assert.ok(bytes < 1_000_000, `plan loads ${bytes} bytes`);
  for (const example of ["smoke", "chaos"]) {
    // A debugger is told of all scripts that the process has loaded.
    const listing = `import { writeSync } from "node:fs";
import { Session } from "node:inspector";
export { default } from ${JSON.stringify(join(root, `scenarios/${example}.scenario.ts`))};
process.on("exit", () => {
  const session = new Session();
  session.connect();
  session.on("Debugger.scriptParsed", ({ params }) => writeSync(2, params.url + "\\n"));
  session.post("Debugger.enable");
  session.disconnect();
});
`;
    writeFileSync(join(lab, "listing.scenario.ts"), listing);
    const { status, stderr } = run(["plan", "listing.scenario.ts"]);
    assert.equal(status, 0, stderr);
    assert.deepEqual(
      stderr.match(/(?<=^nomos-run:)\S+\.js$/gm)?.toSorted(),
      ["cli.js", "plan.js", "start.js"],
      example,
    );
  }
});

// Node has another size on other systems, and keeps its symbols without strip(1).
const hasUsualNode = process.platform === "linux" && process.arch === "x64" && !spawnSync("strip", ["--version"]).error;

test("the executable is smaller than 145 MB", { ...MAIN_PATH, skip: !hasUsualNode }, () => {
  const { size } = statSync(executable);
  assert.ok(size < 145e6, `the executable has ${size} bytes`);
});

test("the executable ignores the user's Node options", () => {
  const { status, stdout, stderr } = run(["--version"], { NODE_OPTIONS: "--require /no/such/file --inspect" });
  assert.deepEqual([status, stderr], [0, ""]);
  assert.match(stdout, /^nomos-run /);
});

test("the executable loads a scenario in any folder, with enums, packages and a package.json of type commonjs", () => {
  const folder = join(lab, "elsewhere");
  mkdirSync(join(folder, "node_modules/names"), { recursive: true });
  writeFileSync(join(folder, "package.json"), '{"type":"commonjs"}');
  writeFileSync(join(folder, "node_modules/names/package.json"), '{"name":"names","type":"module","exports":"./i.js"}');
  writeFileSync(join(folder, "node_modules/names/i.js"), 'export const name = await Promise.resolve("far");');
  writeFileSync(join(folder, "count.ts"), "export enum Count { Three = 3 }");
  writeFileSync(
    join(folder, "away.scenario.ts"),
    `import { scenario, type WrittenPlan } from "nomos-run";
import { name } from "names";
import { Count } from "./count";
const plan: WrittenPlan = scenario(name)
  .topologyWith((t) => t.networkStar().validators(Count.Three))
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
export default plan;
`,
  );
  // The second run loads the scenario from the cache that the first run wrote.
  for (let i = 0; i < 2; i++) {
    const { status, stdout, stderr } = run(["plan", "elsewhere/away.scenario.ts", "--json"]);
    assert.deepEqual([status, stderr], [0, ""]);
    assert.match(stdout, /"name": "far"/);
  }
  const { status, stdout, stderr } = run(["plan", "elsewhere/awa.scenario.ts"]);
  assert.equal(status, 64);
  assert.equal(stdout, "");
  assert.match(stderr, /NR-HOST-SCENARIO-FILE: there is no file elsewhere\/awa\.scenario\.ts/);
  assert.match(stderr, /Did you mean away\.scenario\.ts in .*elsewhere\?/);
});

test("the executable starts itself as a guardian, which starts and removes nodes", async () => {
  const runId = `test-executable-${process.pid}`;
  const guardian = await startGuardian({
    runId,
    clock: systemClock,
    logFile: join(lab, "guardian.log"),
    cwd: lab,
    self: (args) => ({ command: executable, args }),
  });
  const node = await guardian.spawn({
    name: "validator-0",
    command: executable,
    args: ["node", "--config", "no-such-file.json"],
    cwd: lab,
    env: {},
    logFile: join(lab, "validator-0.log"),
  });
  const { code } = await node.exited;
  assert.equal(code, 64, "a node refuses a configuration that isn't there");
  assert.match(readFileSync(join(lab, "validator-0.log"), "utf8"), /NR-NODE-CONFIG/);
  const sleeper = { name: "b", command: "/bin/sleep", args: ["600"], cwd: lab, env: {}, logFile: join(lab, "b.log") };
  await guardian.spawn(sleeper);
  assert.deepEqual((await guardian.stop()).left, []);
  assert.deepEqual(processesOf(runId), []);
});

test("a guardian uses less than 20 MiB of private memory", { skip: process.platform !== "linux" }, async () => {
  const guardian = await startGuardian({
    runId: `test-executable-memory-${process.pid}`,
    clock: systemClock,
    logFile: join(lab, "memory.log"),
    cwd: lab,
    self: (args) => ({ command: executable, args }),
  });
  const rollup = readFileSync(`/proc/${guardian.pid}/smaps_rollup`, "utf8");
  const mebibytes = Number(/Private_Dirty:\s+(\d+)/.exec(rollup)?.[1]) / 1_024;
  await guardian.stop();
  assert.ok(mebibytes < 20, `Private_Dirty ${mebibytes.toFixed(1)} MiB`);
});

test("the executable runs as a renamed copy in any folder, without the checkout", () => {
  const copy = join(lab, "renamed");
  copyFileSync(executable, copy);
  const { status, stdout } = spawnSync(copy, ["--version"], { cwd: "/", env: {}, encoding: "utf8" });
  assert.equal(status, 0);
  assert.match(stdout, /^nomos-run /);
});

test("the build does nothing when nothing has changed", () => {
  const before = statSync(executable).mtimeMs;
  const { status, stderr } = spawnSync(process.execPath, [join(root, "build.mjs")], { encoding: "utf8" });
  assert.deepEqual([status, stderr], [0, ""]);
  assert.equal(statSync(executable).mtimeMs, before);
});

test("the executable exits cleanly when the reader closes the pipe early", async () => {
  writeFileSync(join(lab, "long.scenario.ts"), planOf("validators(1500)"));
  for (const args of ["--help", "plan long.scenario.ts --json"]) {
    const line = `{ "${executable}" ${args}; echo "ended with $?" >&2; } | head -1`;
    const child = spawn("/bin/sh", ["-c", line], { cwd: lab, stdio: ["ignore", "pipe", "pipe"] });
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
    assert.notEqual(out, "");
    assert.equal(err, "ended with 0\n");
  }
});

test("plan doesn't load Node's slow built-in modules", () => {
  const heavy = ["crypto", "net", "perf_hooks", "stream", "tty"];
  // Use getBuiltinModule, because an `import` of a built-in module would load other built-in modules too.
  const watch = `const { writeSync } = process.getBuiltinModule("node:fs");
process.on("exit", () => writeSync(2, process.moduleLoadList.join("\\n")));
`;
  writeFileSync(join(lab, "watching.scenario.ts"), watch + planOf("validators(2)"));
  // The first time, it compiles the scenario.
  for (let i = 0; i < 2; i++) {
    const { status, stderr } = run(["plan", "watching.scenario.ts"]);
    assert.equal(status, 0);
    const loaded = stderr.split("\n");
    assert.ok(loaded.includes("NativeModule fs"), stderr);
    assert.deepEqual(
      heavy.filter((name) => loaded.includes(`NativeModule ${name}`)),
      [],
    );
  }
});

/** Returns a scenario file with this topology. */
function planOf(nodes: string): string {
  return `import { scenario } from "nomos-run";
export default scenario("many").topologyWith((t) => t.networkStar().${nodes}).withRunDuration("90s").build();
`;
}

async function text(stream: AsyncIterable<Buffer>): Promise<string> {
  let all = "";
  for await (const chunk of stream) all += chunk.toString();
  return all;
}
