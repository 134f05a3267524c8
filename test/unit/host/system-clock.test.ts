import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { statSync } from "node:fs";
import test from "node:test";
import { systemClock, wallNow } from "../../../lib/host/machine/system-clock.ts";
import { scratch } from "../../support/program.ts";

test("a sleep on the system clock never ends early", async () => {
  for (const ms of [0, 0.3, 1, 2.5, 10]) {
    const begun = systemClock.now();
    await systemClock.sleep(ms);
    assert.ok(systemClock.now() - begun >= ms, `${ms} ms`);
  }
});

test("a thousand simultaneous sleeps take as long as one", async () => {
  const longer = systemClock.sleep(1_000).then(() => "one longer sleep");
  const all = Promise.all(Array.from({ length: 1_000 }, () => systemClock.sleep(50))).then(() => "a thousand");
  // Timers fire in order, even if the machine stalls.
  assert.equal(await Promise.race([all, longer]), "a thousand");
});

test("an aborted sleep rejects immediately with the signal's reason and removes its listener", async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const reason = new Error("enough");
  const begun = systemClock.now();
  const sleeping = systemClock.sleep(60_000, signal);
  controller.abort(reason);
  await assert.rejects(sleeping, reason);
  await assert.rejects(systemClock.sleep(60_000, signal), reason);
  assert.ok(systemClock.now() - begun < 5_000);

  const patient = new AbortController();
  await systemClock.sleep(1, patient.signal);
  assert.equal(getEventListeners(patient.signal, "abort").length, 0);
});

test("a sleep longer than the maximum timer isn't cut short", async () => {
  const controller = new AbortController();
  const sleeping = systemClock.sleep(2 ** 40, controller.signal);
  const first = await Promise.race([sleeping.then(() => "woke"), systemClock.sleep(20).then(() => "still asleep")]);
  assert.equal(first, "still asleep");
  controller.abort(new Error("enough"));
  await assert.rejects(sleeping, /enough/);
});

test("wall time is in milliseconds since 1970", (t) => {
  assert.ok(Math.abs(wallNow() - statSync(scratch(t)).mtimeMs) < 60_000);
});
