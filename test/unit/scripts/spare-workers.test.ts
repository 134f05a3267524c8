import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate } from "node:timers/promises";
import { workWhileIdle } from "../../../scripts/lib/spare-workers.ts";

test("the test runner's extra workers stay within their limit, and finish each item that they take", async () => {
  const done: number[] = [];
  let [running, mostRunning] = [0, 0];
  const spare = { most: 2, over: new AbortController().signal, isIdle: async () => true };
  await workWhileIdle([1, 2, 3, 4, 5].values(), spare, async (item) => {
    mostRunning = Math.max(mostRunning, ++running);
    await setImmediate();
    running--;
    done.push(item);
  });
  assert.deepEqual([done, mostRunning], [[1, 2, 3, 4, 5], 2]);
});

test("the test runner's extra workers take no work on a busy machine, and end with the regular workers", async () => {
  const over = new AbortController();
  let looks = 0;
  const isIdle = async () => {
    if (++looks === 3) over.abort();
    return false;
  };
  const queue = [1].values();
  await workWhileIdle(queue, { most: 2, over: over.signal, isIdle }, async () => assert.fail());
  assert.deepEqual([[...queue], looks], [[1], 3]);
});
