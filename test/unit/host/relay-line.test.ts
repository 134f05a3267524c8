import assert from "node:assert/strict";
import test from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { Line } from "../../../lib/host/relay/line.ts";
import type { LinkCondition } from "../../../lib/model/conditions.ts";

const under = (effect: Partial<LinkCondition>) => ({ from: "a", to: "b", delayMs: 0, jitterMs: 0, loss: 0, ...effect });

/** Creates a line in virtual time. Its packets take 1,000 bytes with their headers, and carry their numbers. */
function lineUnder(effect: Partial<LinkCondition>) {
  const clock = new VirtualClock();
  const arrived: { readonly number: number; readonly at: number }[] = [];
  const line = new Line(clock, randomStream("line"), (packet) => {
    arrived.push({ number: Buffer.from(packet).readUInt16BE(), at: clock.now() });
  });
  line.set(under(effect));
  let sent = 0;
  const send = (count: number) => {
    for (let i = 0; i < count; i++) {
      const packet = Buffer.alloc(972);
      packet.writeUInt16BE(sent++);
      line.carry(packet);
    }
  };
  return { line, arrived, send, wait: (ms: number) => clock.drive(clock.sleep(ms)) };
}

test("a link delay with jitter delays every packet within its limits, and keeps their order", async () => {
  const { line, arrived, send, wait } = lineUnder({ delayMs: 300, jitterMs: 100 });
  send(50);
  await wait(1_000);
  assert.deepEqual(
    arrived.map(({ number }) => number),
    Array.from({ length: 50 }, (_, i) => i),
  );
  assert.ok(arrived.every(({ at }) => at >= 300 && at <= 400));
  assert.ok((arrived.at(-1)?.at ?? 0) > 380, "the jitter has an effect");
  assert.deepEqual(line.counts()[0]?.held, { packets: 50, shortestMs: arrived[0]?.at });
});

test("packets don't overtake delayed ones when the delay ends", async () => {
  const { line, arrived, send, wait } = lineUnder({ delayMs: 300 });
  send(1);
  line.set(undefined);
  send(1);
  await wait(1_000);
  assert.deepEqual(arrived, [
    { number: 0, at: 300 },
    { number: 1, at: 300 },
  ]);
  assert.deepEqual(line.counts(), []);
});

test("a lossy link drops the configured share of packets, and counts them", async () => {
  const { line, arrived, send, wait } = lineUnder({ loss: 0.2 });
  send(2_000);
  await wait(1);
  assert.ok(Math.abs(arrived.length - 1_600) < 80, `${arrived.length} arrived`);
  assert.deepEqual(line.counts(), [{ peer: "b", way: "out", seen: 2_000, dropped: 2_000 - arrived.length }]);
});

test("cutting a link also drops the packets in flight", async () => {
  const { line, arrived, send, wait } = lineUnder({ delayMs: 300 });
  send(3);
  line.set(under({ delayMs: 300, loss: 1 }));
  send(2);
  await wait(1_000);
  assert.deepEqual(arrived, []);
  assert.deepEqual(line.counts(), [{ peer: "b", way: "out", seen: 2, dropped: 2 }]);
});

test("a bandwidth-limited link spaces its packets, and drops those that would wait for more than a second", async () => {
  const { line, arrived, send, wait } = lineUnder({ bandwidthKbit: 16 });
  send(5);
  await wait(5_000);
  assert.deepEqual(
    arrived.map(({ at }) => at),
    [500, 1_000, 1_500],
  );
  const narrow = { peer: "b", way: "out", seen: 5, dropped: 2, line: { kbit: 16, bytes: 3_000, waited: 2 } };
  assert.deepEqual(line.counts()[1], narrow);
});

test("a link's packet counters are reset only when that link's own conditions change", () => {
  const { line, send } = lineUnder({ loss: 1 });
  send(2);
  line.set(under({ loss: 1 }));
  assert.equal(line.counts()[0]?.dropped, 2);
  line.set(under({ loss: 0.5 }));
  assert.equal(line.counts()[0]?.dropped, 0);
});

test("a relayed stream loses no data: packet loss delays it, and a bandwidth limit paces it", async () => {
  const crossing = async (effect: Partial<LinkCondition>) => {
    const clock = new VirtualClock();
    const line = new Line(clock, randomStream("line"), () => undefined);
    line.set(under(effect));
    const sendAll = async () => {
      for (let i = 0; i < 99; i++) await line.send(Buffer.alloc(972));
      await (await line.send(Buffer.alloc(972))).arrived;
    };
    await clock.drive(sendAll());
    return { ms: clock.now(), counts: line.counts() };
  };
  assert.equal((await crossing({ bandwidthKbit: 80 })).ms, 10_000);
  assert.equal((await crossing({ delayMs: 300 })).ms, 300);
  const { ms, counts } = await crossing({ loss: 0.3 });
  const { seen = 0, dropped = 0 } = counts[0] ?? {};
  assert.equal(seen - dropped, 100);
  assert.ok(dropped > 20 && ms >= 200 * dropped, `${dropped} losses took ${ms} ms`);
});
