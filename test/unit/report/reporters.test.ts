import assert from "node:assert/strict";
import test from "node:test";
import { stripVTControlCharacters } from "node:util";
import { CodedError } from "../../../lib/core/errors.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { createReporter } from "../../../lib/report/create.ts";
import { renderError } from "../../../lib/report/error-text.ts";
import { event, header, paper, report, story } from "./fixture.ts";

const ESCAPE = "\u001b";

/** Replays the events to a reporter with their original timing, waits, and then ends with the report. */
async function replayTo(
  name: "tty" | "plain" | "json",
  screen: ReturnType<typeof paper>,
  silenceMs = 0,
): Promise<string> {
  const clock = new VirtualClock();
  const reporter = createReporter(name, header, screen, clock);
  for (const event of story) {
    clock.runUntil(event.t);
    reporter.event(event);
  }
  await clock.drive(clock.sleep(silenceMs), 1e9);
  reporter.end(report);
  return screen.text();
}

test("the plain reporter prints a line for each notable event, then the verdict", async () => {
  assert.equal(
    await replayTo("plain", paper()),
    `[   0.000s] stand-in nodes; run run-1, seed s33d
[   0.013s] reserve: done after 13ms
[   1.500s] the judged window opens at slot 2, height 1
[   2.000s] fault restart-0: restart validator-1
[   2.050s] validator-1 ended: exit code 0, as asked
[   2.060s] validator-1 started again (start 2, pid 9)
[   2.100s] fault restart-0 took effect: pid 1 became pid 9
[   2.700s] fault restart-0 healed: it answers, and its tip moved
[   4.000s] validator-2 ended unexpectedly: SIGKILL, not by us
[   5.000s] warning: the network is slow
[   6.000s] error NR-RUN-STAGE in heal: stage heal failed (Look.)

FAILED  conformance, 90s
  no-unexpected-exit: validator-2 ended

  + liveness            90 blocks in 100 slots, at least 70 were needed
      blocks 90, slots 100, power 0.988; limits minimumBlocks 70, falseAlarm 1.0e-6
  x no-unexpected-exit  1 node ended although nobody asked it to
      ended 1; limits ended 0
      - validator-2, start 1: SIGKILL, not by us
      - more 0
      - more 1
      - more 2
      - more 3
      ... 2 more in run.json

  error NR-RUN-STAGE in heal: stage heal failed
    Look.

  tested      reference nodes
  resources   6 created, 6 removed
  evidence    /tmp/runs/run-1-2
  look closer nomos-run why run-1-2 [ID]; nomos-run logs run-1-2 [NODE]
  again       --seed s33d
`,
  );
});

test("the plain reporter prints a status line every ten seconds, even without events", async () => {
  const text = await replayTo("plain", paper(), 25_000);
  const statusLines = text.split("\n").filter((line) => line.includes("s] drive: "));
  assert.deepEqual(statusLines, [
    "[  10.000s] drive: 2 of 3 nodes up; height 2, LIB 0, slot 35; transactions 1 sent, 1 accepted, 1 in blocks, 0 refused; faults 1 of 1 started, 1 took effect, 1 healed",
    "[  20.000s] drive: 2 of 3 nodes up; height 2, LIB 0, slot 75; transactions 1 sent, 1 accepted, 1 in blocks, 0 refused; faults 1 of 1 started, 1 took effect, 1 healed",
    "[  30.000s] drive: 2 of 3 nodes up; height 2, LIB 0, slot 115; transactions 1 sent, 1 accepted, 1 in blocks, 0 refused; faults 1 of 1 started, 1 took effect, 1 healed",
  ]);
});

test("the JSON reporter prints one object per line, with the result last", async () => {
  const lines = (await replayTo("json", paper())).trimEnd().split("\n");
  const parsed = lines.map((line) => JSON.parse(line) as { type: string });
  assert.deepEqual(parsed.slice(0, -1), story);
  assert.deepEqual(parsed.at(-1), { type: "result", ...report });
});

test("the tty reporter redraws at least every two seconds and stays within the terminal's width", async () => {
  const screen = paper({ columns: 50 });
  const clock = new VirtualClock();
  const reporter = createReporter("tty", header, screen, clock);
  for (const event of story) {
    clock.runUntil(event.t);
    reporter.event(event);
  }
  for (let second = 0; second < 10; second++) {
    const before = screen.text().length;
    await clock.drive(clock.sleep(2_000), 1e9);
    assert.ok(screen.text().length > before, `silent in second ${second}`);
  }
  const live = stripVTControlCharacters(screen.text()).replaceAll("\r", "");
  for (const line of live.split("\n")) assert.ok(line.length < 50, line);
  assert.match(live, /^drive {2}2\d\.\ds of 1\.0s {2}#{24}$/m);
  assert.match(live, /^ {2}transactions 1 sent, 1 accepted, 1 in blocks, …$/m);
  assert.match(live, /4\.0s {2}validator-2 ended unexpectedly/);

  reporter.end(report);
  const end = screen.text();
  assert.ok(end.lastIndexOf(`${ESCAPE}[?25h`) > end.lastIndexOf(`${ESCAPE}[?25l`), "the cursor is shown again");
  assert.match(end, /FAILED {2}conformance/);
});

test("reporters use colours only when they are enabled", async () => {
  const isStyled = (text: string) => /\[\d+m/.test(text.replaceAll(ESCAPE, ""));
  assert.ok(!isStyled(await replayTo("tty", paper({ color: false }))));
  assert.ok(!isStyled(await replayTo("plain", paper({ color: false }))));
  assert.ok(isStyled(await replayTo("tty", paper({ color: true }))));
});

test("renders an error with its code, location and hint, and its stack only with --debug", () => {
  const cause = new Error("the cause");
  const error = new CodedError("NR-CORE-DURATION", "it is no duration", { at: "x.ts:3", hint: "Write 5s.", cause });
  assert.equal(
    renderError(error, { debug: false }),
    "error NR-CORE-DURATION: it is no duration\n  at x.ts:3\n  Write 5s.\n",
  );
  const full = renderError(error, { debug: true });
  assert.match(full, /reporters\.test\.ts/);
  assert.match(full, /caused by:\nError: the cause/);
  assert.equal(
    renderError(new TypeError("x is not a function"), { debug: false }),
    "error NR-CORE-INTERNAL: x is not a function\n  This is a bug in nomos-run. --debug shows where it comes from.\n",
  );
});

test("reporters escape text from scenarios, and shell-quote the seed", async () => {
  const screen = paper();
  const reporter = createReporter("plain", header, screen, new VirtualClock());
  const wild = `${ESCAPE}[2J it's $(odd)`;
  reporter.event(event(5_000, "warning", { text: wild }));
  const [judged] = report.expectations;
  assert.ok(judged);
  reporter.end({ ...report, seed: "it's $(odd)", expectations: [{ ...judged, summary: wild, findings: [wild] }] });
  assert.ok(!screen.text().includes(ESCAPE));
  assert.match(screen.text(), /warning: \\x1b\[2J it's \$\(odd\)/);
  assert.ok(screen.text().includes("--seed 'it'\\''s $(odd)'\n"), screen.text());
});
