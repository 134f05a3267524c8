import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

/** The original run passed. Once its event stream is truncated, no command may show it as passed. */
const PASSED = join(import.meta.dirname, "d27e257/sim-additions");
const STREAM = readFileSync(join(PASSED, "events.ndjson"), "utf8");

/** Returns a copy of the run with this event stream, and a function that runs a command on it. */
function copyWith(t: TestContext, stream: string | null, { hasReport = false } = {}) {
  const cwd = scratch(t);
  cpSync(PASSED, join(cwd, "run"), { recursive: true });
  if (!hasReport) rmSync(join(cwd, "run/run.json"));
  if (stream === null) rmSync(join(cwd, "run/events.ndjson"));
  else writeFileSync(join(cwd, "run/events.ndjson"), stream);
  return (command: string, ...args: string[]) => ask([command, "./run", ...args], { cwd });
}

async function assertCutOff(command: ReturnType<typeof copyWith>, stream: string): Promise<void> {
  const why = await command("why");
  assert.deepEqual([why.code, why.stderr], [0, ""]);
  // If no event is missing, the run lacks only run.json, and is called incomplete instead of cut off.
  const state = stream === STREAM ? "INCOMPLETE" : "CUT OFF";
  assert.match(why.stdout, new RegExp(`^${state} {2}additions, run \\S+\\n {2}\\S`));
  assert.doesNotMatch(why.stdout, /passed|never reached the chain/i);
  assert.equal(JSON.parse((await command("why", "--json")).stdout).verdict, "cut off");

  const page = readFileSync((await command("report")).stdout.trim(), "utf8");
  assert.match(page, /<title>additions: cut off<\/title>/);
  assert.doesNotMatch(page, /"(outcome|verdict)":"passed"/);

  const exported = await command("export", "--json");
  assert.match(exported.stderr, /^warning: the tables are incomplete: /);
  const { verdict, transactions } = JSON.parse(exported.stdout);
  const whole = stream.split("\n").slice(0, -1);
  assert.deepEqual([verdict, transactions.length], ["cut off", whole.filter((l) => l.includes('"tx.planned"')).length]);
}

test("the commands why, report and export open a run whose events are truncated at any point, and never show it as passed", async (t) => {
  const types = new Set([...STREAM.matchAll(/"type":"[\w.]+"/g)].map(([type]) => type));
  // Truncate the stream inside the line after the first event of each type, and at two places within the stage `drive`.
  const ends = [...types].map((type) => STREAM.indexOf("\n", STREAM.indexOf(type)) + 20);
  for (const end of [0, 10, ...ends, STREAM.length >> 1, STREAM.indexOf("\n", STREAM.length >> 2) + 1]) {
    const stream = STREAM.slice(0, end);
    await assertCutOff(copyWith(t, stream), stream);
  }
});

test("a run counts as cut off if it has no events, or has a report but truncated events", async (t) => {
  await assertCutOff(copyWith(t, null), "");
  const half = STREAM.slice(0, STREAM.length >> 1);
  await assertCutOff(copyWith(t, half, { hasReport: true }), half);
});

test("the why command names the stage in which a run was cut off, and still traces its nodes", async (t) => {
  const command = copyWith(t, STREAM.slice(0, STREAM.length >> 1));
  assert.match(
    (await command("why")).stdout,
    /the run was cut off in the stage drive, at [\d.]+s, so it has no verdict/,
  );
  const { stdout, stderr } = await command("why", "validator-1");
  assert.match(stdout, /^node validator-1\n/);
  assert.match(stderr, /^warning: the run was cut off/);
});

test("a damaged line within the stream of a cut-off run is still refused", async (t) => {
  const { code, stderr } = await copyWith(t, STREAM.slice(0, 20_000).replace('"seq":5,', '"seq":5'))("why");
  assert.equal(code, 3);
  assert.match(stderr, /^error NR-EVIDENCE-LINE: line 6 /);
});
