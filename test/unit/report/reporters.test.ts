import assert from "node:assert/strict";
import test from "node:test";
import { stripVTControlCharacters } from "node:util";
import { CodedError } from "../../../lib/core/errors.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { createReporter } from "../../../lib/report/create.ts";
import { renderError } from "../../../lib/report/error-text.ts";
import type { RunHeader } from "../../../lib/report/reporter.ts";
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
[   2.000s] restarting validator-1 (restart-0)
[   4.000s] validator-2 ended unexpectedly: SIGKILL, not by us
[   5.000s] warning: the network is slow
[   6.000s] error NR-RUN-STAGE in heal: stage heal failed (Look.)

  x no-unexpected-exit: 1 node ended although nobody asked it to
    - validator-2, start 1: SIGKILL, not by us
    - more 0
    - more 1
    … 4 more: nomos-run why /tmp/runs/run-1-2

  x error NR-RUN-STAGE in heal: stage heal failed
    Look.

  + 1 passed  liveness

  blocks
  90

  tested  embedded nodes
  folder  /tmp/runs/run-1-2
  again   --seed s33d

FAILED  conformance, 90s: no-unexpected-exit failed
  next    nomos-run why /tmp/runs/run-1-2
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
  assert.match(live, /^drive {2}2\d\.\ds of at most 70\.0s$/m);
  assert.match(live, /^ {2}transactions 1 sent, 1 accepted, 1 in blocks, …$/m);
  assert.match(live, /4\.0s {2}validator-2 ended unexpectedly/);

  reporter.end(report);
  const end = screen.text();
  assert.ok(end.lastIndexOf(`${ESCAPE}[?25h`) > end.lastIndexOf(`${ESCAPE}[?25l`), "the cursor is shown again");
  assert.match(end, /FAILED {2}conformance/);
});

/**
 * Starts a reporter for a run whose stage `drive` takes a minute and whose stage `settle` takes 20 s. `after` returns
 * what the reporter writes until a given time.
 */
function driving(name: "tty" | "plain", more: Partial<RunHeader["plan"]> = {}, verbose = false) {
  const plan = { ...header.plan, durationMs: 60_000, consensus: { ...header.plan.consensus, slotMs: 1_000 }, ...more };
  const [screen, clock] = [paper(), new VirtualClock()];
  const reporter = createReporter(name, { ...header, plan, forecast: report.forecast, verbose }, screen, clock);
  reporter.event(event(0, "stage.started", { stage: "drive", deadlineMs: 90_000 }));
  return async (untilMs: number, ...events: readonly RunEvent[]) => {
    const before = screen.text().length;
    for (const one of events) reporter.event(one);
    await clock.drive(clock.sleep(untilMs - (events.at(-1)?.t ?? 0)), 1e9);
    return stripVTControlCharacters(screen.text().slice(before));
  };
}

test("progress shows the time that is left for the whole run", async () => {
  const after = driving("tty");
  assert.match(await after(10_100), /^drive {3}#{3}\.{21} {2}about 1m10s left$/m);
  const settling = event(61_000, "stage.started", { stage: "settle", deadlineMs: 100_000 });
  assert.match(await after(71_400, settling), /^settle {2}#{21}\.{3} {2}about 10s left$/m);
  assert.match(await driving("plain")(10_100), /drive: about 1m10s left; /);
});

test("the progress display shows the current step instead of the remaining time, and the plain log has one line for each step", async () => {
  const workloads = [{ kind: "steps", name: "steps", options: {}, custom: false }];
  const events = [
    event(0, "step.started", { step: 1, title: "restart validator-1", nodes: ["validator-1"] }),
    event(0, "fault.planned", { fault: "restart-0", kind: "restart", target: "validator-1", at: 0, inStep: true }),
    ...story.filter(({ t }) => t >= 2_000 && t <= 2_700),
    event(2_700, "step.ended", { step: 1, outcome: "passed", ms: 2_700 }),
    event(2_700, "step.started", { step: 2, title: "wait for height 9", nodes: [], withinMs: 30_000 }),
  ];
  const panel = await driving("tty", { workloads })(8_000, ...events);
  assert.match(panel, /^step 2, 5s of at most 30s: wait for height 9$/m);
  assert.doesNotMatch(panel, /left/);
  const waiting = event(3_700, "step.waiting", { step: 2, seen: "validator-1 is at height 4", withinMs: 40_000 });
  for (const reporter of ["tty", "plain"] as const) {
    const shown = await driving(reporter, { workloads })(13_800, ...events, waiting);
    assert.match(shown, /of at most 40s: wait for height 9[;\s]+last seen:? +validator-1 is at height 4/);
  }
  assert.equal(
    await driving("plain", { workloads })(8_000, ...events),
    "[   2.700s] step 1: restart validator-1 (2.7s)\n",
  );
});

test("--verbose tells what each node did during a fault", async () => {
  assert.equal(
    await driving("plain", {}, true)(3_000, ...story.filter(({ t }) => t >= 2_000 && t <= 2_700)),
    `[   2.000s] fault restart-0: restart validator-1
[   2.050s] validator-1 ended: exit code 0, as asked
[   2.060s] validator-1 started again (start 2, pid 9)
[   2.100s] fault restart-0 took effect: pid 1 became pid 9
[   2.700s] fault restart-0 healed: it answers, and its tip moved
`,
  );
});

test("reporters use colours only when they are enabled", async () => {
  const isStyled = (text: string) => /\[\d+m/.test(text.replaceAll(ESCAPE, ""));
  assert.ok(!isStyled(await replayTo("tty", paper({ color: false }))));
  assert.ok(!isStyled(await replayTo("plain", paper({ color: false }))));
  assert.ok(isStyled(await replayTo("tty", paper({ color: true }))));
});

test("nomos-run renders an error with its code, location and hint, and its stack only with --debug", () => {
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
