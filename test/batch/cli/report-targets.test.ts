import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { wantsColor } from "../../../lib/report/screen.ts";
import { EXECUTABLE, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("told").topologyWith((t) => t.validators(1)).withRunDuration("30s").build();
`;

function folder(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "told.scenario.ts"), SCENARIO);
  return cwd;
}

/** Runs the scenario in a simulation. `third` is the path of the file for descriptor 3. */
function tell(cwd: string, reporters: readonly string[], third?: string) {
  const file = third === undefined ? "ignore" : openSync(join(cwd, third), "a");
  const flags = reporters.flatMap((reporter) => ["--reporter", reporter]);
  const args = ["told.scenario.ts", "--deployer", "sim", "--seed", "1", ...flags];
  const { status, stdout, stderr } = spawnSync(EXECUTABLE, args, {
    cwd,
    stdio: ["ignore", "pipe", "pipe", file],
    encoding: "utf8",
  });
  if (typeof file === "number") closeSync(file);
  return { status, stdout, stderr };
}

const typeOfLast = (lines: string) => (JSON.parse(lines.trimEnd().split("\n").at(-1) ?? "") as { type: string }).type;

test("the run command writes reports to stdout, stderr, inherited file descriptors and named pipes", async (t) => {
  const cwd = folder(t);
  execFileSync("mkfifo", [join(cwd, "pipe")]);
  const reader = spawn("sh", ["-c", "sleep 0.5; cat pipe"], { cwd, stdio: ["ignore", "pipe", "inherit"] });
  writeFileSync(join(cwd, "third"), "before\n");
  const first = tell(cwd, ["json=/dev/stderr", "json=/dev/fd/3", "junit=pipe"], "third");
  assert.equal(first.status, 0, first.stderr);
  assert.equal(typeOfLast(first.stderr), "result");
  assert.match(first.stdout, /\nPASSED {2}told, /);
  const third = readFileSync(join(cwd, "third"), "utf8");
  assert.ok(third.startsWith('before\n{"v":1,'));
  assert.equal(typeOfLast(third), "result");
  assert.match(await text(reader.stdout), /^<\?xml [^]*<\/testsuites>\n$/);

  for (const output of ["json=/dev/stdout", "json=-"]) {
    const { stdout } = tell(cwd, [output]);
    for (const line of stdout.trimEnd().split("\n")) assert.doesNotThrow(() => JSON.parse(line), line);
  }
});

test("the run command refuses an unusable report file before the run, and reports a failed write after it", (t) => {
  const cwd = folder(t);
  const refused = (reporter: string, said: RegExp) => {
    const { stderr, stdout } = tell(cwd, [reporter]);
    assert.match(stderr, said);
    assert.equal(stdout, "");
  };
  refused(
    "json=told.scenario.ts",
    /^error NR-CLI-VALUE: --reporter json=told\.scenario\.ts: the file already exists\n/,
  );
  refused("json=.", /^error NR-CLI-VALUE: --reporter json=.*: it is a folder\n/);
  refused("json=/dev/fd/77", /^error NR-CLI-VALUE: --reporter json=\/dev\/fd\/77: file descriptor 77 is not open\n/);
  refused(`json=${"x".repeat(300)}`, /^error NR-CLI-VALUE: the file name ".*xxx\.\.\." is too long\n/);
  refused("json=told.scenario.ts/x/y", /^error NR-CLI-VALUE: .*told\.scenario\.ts is a file\n/);
  if (!existsSync("/dev/full")) return;
  const { status, stdout, stderr } = tell(cwd, ["json=/dev/full"]);
  assert.match(stdout, /\nPASSED {2}told, /);
  assert.match(stderr, /^error NR-HOST-DISK-FULL: the disk is full: \/dev\/full /);
  assert.equal(status, 3);
});

test("NO_COLOR, FORCE_COLOR and TERM control colours in the conventional way", () => {
  for (const [env, onTerminal, elsewhere] of [
    [{}, true, false],
    [{ NO_COLOR: "1", FORCE_COLOR: "1" }, false, false],
    [{ NO_COLOR: "", FORCE_COLOR: "" }, true, false],
    [{ FORCE_COLOR: "0" }, false, false],
    [{ FORCE_COLOR: "false" }, false, false],
    [{ FORCE_COLOR: "1", TERM: "dumb" }, true, true],
    [{ FORCE_COLOR: "true" }, true, true],
    [{ TERM: "dumb" }, false, false],
  ] as const) {
    assert.deepEqual([wantsColor(env, true), wantsColor(env, false)], [onTerminal, elsewhere], JSON.stringify(env));
  }
});

/** Gives a program a terminal. */
const SCRIPT = "/usr/bin/script";
const hasScript = process.platform === "linux" && existsSync(SCRIPT);

test("a dumb terminal gets neither panel nor colours, and FORCE_COLOR=0 turns colours off", {
  skip: !hasScript && "has no script(1) of Linux",
}, (t) => {
  const cwd = folder(t);
  const onTerminal = (variables: Record<string, string>) =>
    spawnSync(SCRIPT, ["-qec", `${EXECUTABLE} told.scenario.ts --backend sim`, "/dev/null"], {
      cwd,
      env: { ...process.env, NO_COLOR: "", FORCE_COLOR: "", TERM: "xterm", ...variables },
      encoding: "utf8",
    }).stdout;
  const colours = (said: string) => said.split("\u001b[").filter((after) => /^\d+m/.test(after)).length;
  assert.ok(colours(onTerminal({})) > 0);
  assert.equal(colours(onTerminal({ FORCE_COLOR: "0" })), 0);
  const dumb = onTerminal({ TERM: "dumb" });
  assert.match(dumb, /PASSED {2}told/);
  assert.ok(!dumb.includes("\u001b"));
});
