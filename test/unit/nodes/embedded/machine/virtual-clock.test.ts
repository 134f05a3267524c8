import assert from "node:assert/strict";
import test from "node:test";
import * as fc from "fast-check";
import { EventQueue } from "../../../../../lib/core/event-queue.ts";
import { waitFor, withDeadline } from "../../../../../lib/core/wait.ts";
import { VirtualClock } from "../../../../../lib/deployers/simulation/virtual-clock.ts";
import { systemClock } from "../../../../../lib/host/machine/system-clock.ts";

test("the event queue orders events by time, then by insertion", () => {
  fc.assert(
    fc.property(fc.array(fc.nat(20)), (times) => {
      const queue = new EventQueue<[time: number, order: number]>();
      times.forEach((time, order) => queue.push(time, [time, order]));
      const out = times.map(() => queue.pop());
      const expected = times.map((time, order) => [time, order] as const).sort((a, b) => a[0] - b[0] || a[1] - b[1]);
      assert.deepEqual(out, expected);
      assert.equal(queue.pop(), undefined);
    }),
    { seed: 1 },
  );
});

test("the virtual clock runs each event at its scheduled time, and overdue events immediately", () => {
  const clock = new VirtualClock(100);
  const seen: string[] = [];
  clock.at(130, () => {
    seen.push(`b at ${clock.now()}`);
    clock.at(50, () => seen.push(`late at ${clock.now()}`));
    clock.at(140, () => seen.push(`c at ${clock.now()}`));
  });
  clock.at(110, () => seen.push(`a at ${clock.now()}`));
  clock.runUntil(135);
  assert.deepEqual(seen, ["a at 110", "b at 130", "late at 130"]);
  assert.equal(clock.now(), 135);
  clock.runUntil(140);
  assert.equal(seen.at(-1), "c at 140");
});

test("sleeps, polls and deadlines run in virtual time", async () => {
  const clock = new VirtualClock();
  let ready = false;
  clock.at(5_000, () => {
    ready = true;
  });
  const work = async () => {
    await clock.sleep(60_000);
    const started = clock.now();
    const polled = waitFor({
      clock,
      what: "the flag",
      timeoutMs: 1_000,
      intervalMs: 100,
      look: () => (ready ? { done: true, value: clock.now() } : { done: false, seen: "no flag" }),
    });
    assert.equal(await polled, started);
    await assert.rejects(
      withDeadline({ clock, what: "a sleep", timeoutMs: 2_000 }, (signal) => clock.sleep(10_000, signal)),
      /a sleep took longer than 2s/,
    );
    return clock.now();
  };
  assert.equal(await clock.drive(work(), 100_000), 62_000);
});

test("the virtual clock reports work that can never finish instead of hanging", async () => {
  const clock = new VirtualClock();
  await assert.rejects(
    clock.drive(Promise.withResolvers<void>().promise, 1_000),
    /didn't finish by 1s.*nothing is scheduled/,
  );
});

test("a virtual sleep ends when it is aborted", async () => {
  const clock = new VirtualClock();
  const abort = new AbortController();
  const sleep = clock.sleep(1_000, abort.signal);
  abort.abort(new Error("enough"));
  await assert.rejects(sleep, /enough/);
  await assert.rejects(clock.sleep(1, abort.signal), /enough/);
});

test("code resumes at the virtual time at which its sleep was aborted", async () => {
  const clock = new VirtualClock();
  const abort = new AbortController();
  clock.at(10, () => abort.abort());
  clock.at(20, () => undefined);
  const aborted = clock.sleep(1_000, abort.signal).catch(() => clock.now());
  assert.equal(await clock.drive(aborted), 10);
});

test("the virtual clock doesn't advance while real work that an event started is in progress", async () => {
  const clock = new VirtualClock();
  const done = Promise.withResolvers<number>();
  clock.at(10, () => void clock.outside(() => systemClock.sleep(5)).then(() => done.resolve(clock.now())));
  clock.at(20, () => undefined);
  assert.equal(await clock.drive(done.promise), 10);
});
