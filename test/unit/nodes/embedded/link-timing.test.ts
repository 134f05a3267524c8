import assert from "node:assert/strict";
import test from "node:test";
import { randomStream } from "../../../../lib/core/random.ts";
import { VirtualClock } from "../../../../lib/deployers/simulation/virtual-clock.ts";
import { Outbox } from "../../../../lib/nodes/embedded/io/transport/outbox.ts";
import { Redial } from "../../../../lib/nodes/embedded/io/transport/redial.ts";

test("a node redials after 100 ms, and doubles the backoff up to 2 s", async () => {
  const clock = new VirtualClock();
  const dialled: number[] = [];
  const redial = new Redial(clock, new AbortController().signal, (peer) => {
    dialled.push(clock.now());
    redial.failed(peer, true);
  });
  redial.now("validator-1");
  await clock.drive(clock.sleep(8_000));
  assert.deepEqual(dialled, [0, 100, 300, 700, 1_500, 3_100, 5_100, 7_100]);

  redial.now("validator-1");
  await clock.drive(clock.sleep(200));
  assert.deepEqual(dialled.slice(8), [8_000, 8_100], "dialling at once resets the backoff");
});

test("a slow link delivers every frame in order, within its delay and jitter", async () => {
  const clock = new VirtualClock();
  const sentAt: number[] = [];
  const arrived: { readonly frame: number; readonly ms: number }[] = [];
  const outbox = new Outbox(clock, randomStream("jitter"), ([frame = 0]) => {
    arrived.push({ frame, ms: clock.now() - (sentAt[frame] ?? 0) });
  });
  for (let frame = 0; frame < 200; frame++) {
    sentAt.push(clock.now());
    outbox.send(Uint8Array.of(frame), { delayMs: 400, jitterMs: 300, loss: 0, blocked: false });
    await clock.drive(clock.sleep(100));
  }
  await clock.drive(clock.sleep(60_000));
  assert.deepEqual(
    arrived.map(({ frame }) => frame),
    [...sentAt.keys()],
  );
  const times = arrived.map(({ ms }) => ms);
  const [least, most] = [Math.min(...times), Math.max(...times)];
  assert.ok(least >= 400 && least < 450 && most > 650 && most <= 700, `${least} to ${most} ms`);
});
