import assert from "node:assert/strict";
import test from "node:test";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import { foldMachineTrouble } from "../../../../lib/model/evidence/folds/machine-trouble.ts";
import { isBacklog, unexplainedMs } from "../../../../lib/model/evidence/judgement/excuses.ts";

/**
 * Returns the events of a run whose chain starts at 1 s and whose window closes at 61 s, with these events in between.
 * Times are in ms.
 */
function run(slotMs: number, ...events: readonly (readonly [t: number, type: string, data: object])[]): RunEvent[] {
  const all = [
    [1_000, "chain.scheduled", { chainStart: 1_000, slotMs }],
    ...events,
    [61_000, "window.closed", { slot: 200, height: 180 }],
  ] as const;
  return all.map(([t, type, data], seq) => ({ v: 1, seq, t, type, ...data }) as RunEvent);
}

const stalled = (t: number, ms: number, asleep = false) => [t, "machine.stalled", { ms, asleep }] as const;
const stepped = (t: number, stepMs: number) => [t, "machine.clock", { stepMs }] as const;
const waits = (from: number, seconds: number, percent: number) =>
  Array.from({ length: seconds }, (_, i) => [from + 1_000 * i, "machine.waits", { ms: 1_000, percent }] as const);

const TROUBLE: readonly [string, RunEvent[], RegExp][] = [
  ["a 5 s freeze", run(250, stalled(20_000, 5_000)), /^this machine stalled for 5s \(until 20s\)$/],
  [
    "a repeatedly recorded silence of a cluster's machine",
    run(250, ...[10_000, 11_000].map((t) => [t, "backend.away", { ms: 4_000, machines: ["spot-1"] }] as const)),
    /^the pods on the cluster's machine spot-1 didn't answer for 5s \(until 11s\)$/,
  ],
  [
    "a clock that is set on a cluster's machine",
    run(250, [14_000, "machine.clock", { stepMs: 6_000, machine: "spot-1" }]),
    /^the clock of the cluster's machine spot-1 was set forward by 6s/,
  ],
  [
    "a crowded machine of a cluster",
    run(250, [14_000, "machine.waits", { ms: 3_000, percent: 80, machine: "spot-1" }]),
    /waited 80 % of the time for a CPU \(on the cluster's machine spot-1;/,
  ],
  ["a suspend", run(2_000, stalled(20_000, 3_600_000, true)), /^this machine was asleep for 60m \(until 20s\)$/],
  [
    "a series of short freezes",
    run(250, ...[10, 20, 30, 40].map((s) => stalled(s * 1_000, 400))),
    /^this machine stalled 4 times, for 1.6s in total \(longest: 400ms\)$/,
  ],
  ["a clock that is set forward", run(250, stepped(14_000, 30_000)), /clock was set forward by 30s \(at 14s\)$/],
  ["a clock that is set back", run(2_000, stepped(14_000, -1_500)), /clock was set back by 1.5s \(at 14s\)$/],
  [
    "a clock that is corrected step by step",
    run(250, ...[2, 3, 4, 5].map((s) => stepped(s * 1_000, 100))),
    /clock was set forward by 400ms \(at 5s\)$/,
  ],
  [
    "too little CPU time",
    run(250, ...waits(10_000, 30, 80), [
      50_000,
      "machine.load",
      { cores: 2, busyPercent: 99, stolenPercent: 0, waitedPercent: 60 },
    ]),
    /^the nodes had too little CPU time: for 30s of 60s they waited 80 % .* \(this machine's 2 CPUs were 99 % busy\)$/,
  ],
  [
    "throttling by a CPU quota",
    run(250, ...waits(10_000, 30, 80), [
      50_000,
      "machine.load",
      { cores: 64, busyPercent: 3, stolenPercent: 0, waitedPercent: 60, quotaCpus: 0.5, heldBackMs: 21_000 },
    ]),
    /\(this machine's 64 CPUs were 3 % busy, a quota of 0.5 CPUs throttled the run for 21s\)$/,
  ],
  [
    "full CPU load in a run that recorded no waiting times",
    run(250, [50_000, "machine.load", { cores: 2, busyPercent: 99, stolenPercent: 0 }]),
    /^the CPUs were fully busy \(this machine's 2 CPUs were 99 % busy\)$/,
  ],
];

for (const [what, events, says] of TROUBLE) {
  test(`${what} is reported as a machine problem`, () => {
    const [first = "", ...others] = foldMachineTrouble(events);
    assert.match(first, says);
    assert.deepEqual(others, []);
  });
}

const NONE: readonly [string, RunEvent[]][] = [
  ["an uneventful run", run(250)],
  ["a single 400 ms freeze", run(250, stalled(20_000, 400))],
  ["a clock that is corrected by less than half a slot", run(2_000, stepped(14_000, 600))],
  ["a brief wait for a CPU while a node starts", run(250, ...waits(10_000, 1, 90))],
  [
    "a machine that is busy with low-priority programs",
    run(250, [50_000, "machine.load", { cores: 2, busyPercent: 99, stolenPercent: 0, waitedPercent: 4 }]),
  ],
  ["constant but moderate waiting for a CPU", run(250, ...waits(10_000, 40, 35))],
];

for (const [what, events] of NONE) {
  test(`${what} is not reported as a machine problem`, () => assert.deepEqual(foldMachineTrouble(events), []));
}

test("machine stalls are ignored before the chain's start is scheduled and after the judged window closes", () => {
  const events = run(250, stalled(20_000, 5_000));
  const [scheduled, freeze, closed] = events as [RunEvent, RunEvent, RunEvent];
  const reordered = (list: RunEvent[]) => list.map((event, seq) => ({ ...event, seq }));
  assert.deepEqual(foldMachineTrouble(reordered([freeze, scheduled, closed])), []);
  assert.deepEqual(foldMachineTrouble(reordered([scheduled, closed, freeze])), []);
});

test("CPU-starved pods excuse a node's unresponsiveness only if it began during the starvation and has ended", () => {
  const events = run(250, [14_000, "machine.waits", { ms: 1_000, percent: 80, machine: "spot-1" }]);
  assert.equal(isBacklog(events, { from: 15_000, isOpen: false }), true);
  assert.equal(isBacklog(events, { from: 15_000, isOpen: true }), false);
  assert.equal(isBacklog(events, { from: 30_000, isOpen: false }), false);
});

test("an outage of the Kubernetes API server doesn't excuse a node that was unresponsive before it", () => {
  const events = run(250, [50_000, "backend.away", { ms: 4_000 }]);
  assert.equal(unexplainedMs(events, { from: 2_000, to: 60_000 }), 41_600);
  assert.equal(unexplainedMs(events, { from: 47_000, to: 60_000 }), 0);
});
