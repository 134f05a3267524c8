import assert from "node:assert/strict";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { EXECUTABLE, latestRun, nomosRun, readReport, scenario, scratch } from "../../support/program.ts";

const SHOW_CURSOR = "\u001b[?25h";
const PROGRAM = ["python3", join(import.meta.dirname, "on-terminal.py"), "100", "35", EXECUTABLE] as const;

/** Simulates a scenario on a terminal of 100 x 35, and returns the lines that follow the live panel. */
async function finalBlock(t: TestContext, cwd: string, ...flags: readonly string[]) {
  const args = ["it.scenario.ts", "--deployer", "sim", ...flags];
  const { code, stdout } = await nomosRun(t, args, { cwd, program: PROGRAM, env: { TERM: "xterm", CI: "" } });
  assert.ok(stdout.includes(SHOW_CURSOR), stdout);
  const text = stripVTControlCharacters(stdout.slice(stdout.lastIndexOf(SHOW_CURSOR))).replaceAll("\r", "");
  return { code, text, lines: text.trimEnd().split("\n"), screen: linesLeftBy(stdout) };
}

function assertGlance({ text, lines, screen }: Awaited<ReturnType<typeof finalBlock>>, most: number): void {
  assert.ok(lines.length <= most, text);
  // The output must fit a screen of 35 lines, together with the typed command and the next prompt.
  assert.ok(screen.length < 35, screen.join("\n"));
  for (const line of screen) assert.ok(line.length <= 100, line);
  assert.doesNotMatch(screen.join("\n"), /warning|error |doesn't answer|\(transactions \d/);
  assert.doesNotMatch(text, /[a-z][A-Z]/);
  assert.doesNotMatch(text, /[0-9a-f]{13}/);
  for (const heading of ["blocks", "throughput", "p50 latency", "p95 latency", "p99 latency", "recovery time"]) {
    assert.ok(text.includes(`  ${heading}`), heading);
  }
}

const TWO_CAUSES = `import { leaders, minority, scenario } from "nomos-run";
export default scenario("red")
  .topologyWith((t) => t.networkStar().validators(5).securityParam(20))
  .wallets(60).transactionsWith((txs) => txs.rate(5)).enableNodeControl()
  .chaosWith((c) => c.kill({ at: "15s", for: "12s", targets: "validator-0" })
    .partition({ at: "55s", for: "16s", targets: minority() }).pause({ at: "1m35s", for: "6s", targets: leaders() }))
  .expectConsensusLiveness().expectConvergence()
  .expect("transaction-inclusion", { p95: "6s" })
  .expectThreshold("transaction-inclusion.inclusionP99Ms < 8s")
  .withRunDuration("2m10s").build();
`;

const ASSERTION = `import assert from "node:assert/strict";
import { scenario } from "nomos-run";
export default scenario("asserts").topologyWith((t) => t.validators(3))
  .withWorkload({ name: "count", async start(ctx) {
    await ctx.clock.sleep(5_000, ctx.signal);
    assert.deepEqual({ up: ctx.cluster.running().length, ok: true }, { up: 4, ok: true });
  } })
  .withExpectation({ name: "own", judge() {
    assert.deepEqual([1, 2], [1, 3]);
  } })
  .withRunDuration("20s").build();
`;

const TALKING = `import { scenario } from "nomos-run";
const talking = (name) => scenario(name).topologyWith((t) => t.validators(2)).withRunDuration("20s")
  .withWorkload({ name: "talk", async start(ctx) {
    console.log("said on stdout");
    await ctx.clock.sleep(1_000, ctx.signal);
    console.error("said on stderr");
    process.stdout.write("said without an end");
  } }).build();
export const first = talking("first");
export const second = talking("second");
`;

/**
 * Returns the lines that a terminal shows in the end. This function handles only the escape sequences that move the
 * cursor up or erase text.
 */
function linesLeftBy(written: string): readonly string[] {
  const lines = [""];
  let row = 0;
  for (const [token, count, command] of written.matchAll(/\p{Cc}\[([\d;?]*)([A-Za-z])|[^\r]/gu)) {
    if (command === "A") row = Math.max(0, row - Number(count));
    else if (command === "K") lines[row] = "";
    else if (command === "J") lines.splice(row, lines.length, "");
    else if (token === "\n") lines[++row] ??= "";
    else if (!command) lines[row] += token;
  }
  return lines;
}

describe("a live panel on a terminal", { concurrency: 2 }, () => {
  for (const [what, file, runs] of [
    ["one run", "it.scenario.ts#first", 1],
    ["a suite", "it.scenario.ts", 2],
  ] as const) {
    it(`the live panel erases itself, but keeps the endpoints and the scenario's own output of ${what}`, async (t) => {
      const cwd = scratch(t);
      writeFileSync(join(cwd, "it.scenario.ts"), TALKING);
      const env = { TERM: "xterm", CI: "", TESTNET_PRINT_ENDPOINTS: "1" };
      const { code, stdout } = await nomosRun(t, [file, "--deployer", "sim", "--seed", "1"], {
        cwd,
        program: PROGRAM,
        env,
      });
      const lines = linesLeftBy(stdout);
      const screen = lines.join("\n");
      assert.equal(code, 0, screen);
      for (const start of [
        "TESTNET_ENDPOINTS",
        "TESTNET_PPROF validator_1",
        "said on stdout",
        "said on stderr",
        "said without an end",
      ])
        assert.equal(lines.filter((line) => line.startsWith(start)).length, runs, `${start} in\n${screen}`);
      assert.doesNotMatch(screen, /of 2 up| to go$/m);
    });
  }
});

describe("the verdict on a terminal of 100 x 35", { concurrency: 2 }, () => {
  it("a chaos run that passed fits the screen without a warning, and its verdict names each expectation", async (t) => {
    const cwd = scratch(t);
    copyFileSync(scenario("chaos"), join(cwd, "it.scenario.ts"));
    const block = await finalBlock(t, cwd, "--seed", "glance");
    assert.equal(block.code, 0, block.text);
    assertGlance(block, 20);
    const { expectations, runId } = readReport(latestRun(cwd));
    for (const { expectation } of expectations) assert.match(block.text, new RegExp(` ${expectation}[, \n]`));
    assert.match(block.text, /^ {2}\+ liveness +\d+ blocks/m);
    assert.match(block.lines.at(-2) ?? "", /^PASSED {2}chaos, /);
    assert.equal(block.lines.at(-1), `  next    nomos-run report ${runId} --open`);
  });

  it("the output of a run with two failures fits the screen, and begins with the limits that were exceeded", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "it.scenario.ts"), TWO_CAUSES);
    const block = await finalBlock(t, cwd, "--seed", "g");
    assert.equal(block.code, 1, block.text);
    assertGlance(block, 32);
    assert.match(block.text, /^\n {2}x transaction-inclusion: p95 latency was [\d.]+s, limit 6s\n {4}- \S/);
    assert.equal(block.lines.filter((line) => line.startsWith("  + ")).length, 1, block.text);
    assert.match(block.text, /^ {2}x thresholds: p99 latency was [\d.]+s, limit 8s\n {4}- \S/m);
    assert.match(block.lines.at(-2) ?? "", /^FAILED {2}red, [\d.]+s: transaction-inclusion and thresholds failed$/);
    assert.equal(block.lines.at(-1), `  next    nomos-run why ${readReport(latestRun(cwd)).runId}`);
  });

  it("the verdict shows a failed assertion as a red row, a diff and a code frame, and so does a recheck", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "it.scenario.ts"), ASSERTION);
    const { code, text, lines } = await finalBlock(t, cwd, "--out", "elsewhere");
    assert.equal(code, 1, text);
    assert.ok(lines.length <= 32, text);
    assert.doesNotMatch(text, /[0-9a-f]{13}/, "the drawn seed is short");
    assert.match(text, /^ {2}x workload count failed: Expected values to be/m);
    // The last command works as it is printed, although the run isn't in the default folder.
    const [, , , run = ""] = (lines.at(-1) ?? "").trim().split(/ +/);
    const again = await nomosRun(t, ["recheck", run, "--verbose"], { cwd });
    for (const shown of [text, again.stdout]) {
      assert.match(shown, /^ {4}\+ {3}up: 3,?\n/m);
      assert.match(shown, /^ {4}- {3}up: 4,?\n/m);
      assert.match(shown, /^ {4}at it\.scenario\.ts:6:12\n(.*\n)* {4}> +6 \| +assert\.deepEqual\(\{ up.*\n +\| +\^$/m);
      assert.match(shown, /^ {4}at it\.scenario\.ts:9:12$/m);
    }
  });
});
