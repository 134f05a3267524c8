import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { SLOW } from "../../support/marks.ts";
import { EXECUTABLE, nomosRun, scratch } from "../../support/program.ts";

const LONG = `import { scenario } from "nomos-run";
export default scenario("long").topologyWith((t) => t.networkStar().validators(1500)).withRunDuration("90s").build();
`;
/** A size that makes the output larger than a pipe's buffer. */
const MUCH = 128 * 1024;

function folderWith(t: TestContext, scenario: string): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "long.scenario.ts"), scenario);
  return cwd;
}

/** Starts a command in a folder with the scenario `long`. */
function startIn(t: TestContext, scenario: string, [command = "", ...args]: readonly string[]): ChildProcess {
  const child = spawn(command, args, { cwd: folderWith(t, scenario), stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  return child;
}

/** Reads far more slowly than the program writes. */
async function readSlowly({ stdout }: ChildProcess): Promise<string> {
  let text = "";
  for await (const chunk of stdout?.setEncoding("utf8") ?? []) {
    text += chunk;
    await systemClock.sleep(200);
  }
  return text;
}

function assertWhole(text: string): void {
  assert.ok(text.length > MUCH, `${text.length} characters don't fill a pipe`);
  assert.equal(JSON.parse(text).plan.topology.nodes.length, 1_500);
}

const PLAN = ["plan", "long.scenario.ts", "--json"];

test("no output is lost when it is piped to a slow reader", SLOW, async (t) => {
  const child = startIn(t, LONG, [EXECUTABLE, ...PLAN]);
  const ended = once(child, "close");
  assertWhole(await readSlowly(child));
  assert.equal((await ended)[0], 0);
});

/** A helper program that keeps the shared output pipe in non-blocking mode until its parent exits. */
const UNBLOCK = `process.stdout.write("\\n");
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.exit(), 20);`;

test("a slow reader gets all output even if another program has made the pipe non-blocking", async (t) => {
  const line = `"$0" -e '${UNBLOCK}' & read go; exec "$@"`;
  const child = startIn(t, LONG, ["/bin/sh", "-c", line, process.execPath, EXECUTABLE, ...PLAN]);
  const ended = once(child, "close");
  child.stdout?.once("readable", () => child.stdin?.end("go\n"));
  assertWhole(await readSlowly(child));
  assert.equal((await ended)[0], 0);
});

test(
  "a slow reader receives a scenario's own output before the plan, but not before a JSON document",
  SLOW,
  async (t) => {
    const printing = `process.stdout.write(" ".repeat(${MUCH + 1}));\n${LONG}`;
    const text = await readSlowly(startIn(t, printing, [EXECUTABLE, "plan", "long.scenario.ts"]));
    assert.equal(text.indexOf("long on "), MUCH + 1);
    assert.match(text, /\ncapabilities of /);
    const { stdout } = await nomosRun(t, PLAN, { cwd: folderWith(t, printing) });
    assert.equal(stdout.indexOf("{"), 0);
    assertWhole(stdout);
  },
);
