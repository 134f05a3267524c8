import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import test from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { timeServer } from "../../../lib/host/machine/time-server.ts";
import { SLOW } from "../../support/marks.ts";

/** Converts a timestamp in an NTP message to milliseconds since 1970. */
function timeAt(message: Buffer, at: number): number {
  return (message.readUInt32BE(at) - 2_208_988_800) * 1_000 + (message.readUInt32BE(at + 4) / 2 ** 32) * 1_000;
}

test("the SNTP server replies with this machine's time and ignores invalid requests", async () => {
  const [host = "", port = ""] = (await timeServer("127.0.0.1"))?.split(":") ?? [];
  assert.equal(await timeServer("127.0.0.1"), `${host}:${port}`);
  const client = createSocket("udp4");
  const request = Buffer.alloc(48);
  request[0] = (4 << 3) | 3;
  request.write("sent now", 40, "latin1");
  const before = Date.now();
  client.send("too short", Number(port), host);
  client.send(Buffer.alloc(48, (4 << 3) | 4), Number(port), host); // This packet is a server's reply, which must be ignored.
  client.send(request, Number(port), host);
  const [answer] = (await once(client, "message", { signal: AbortSignal.timeout(30_000) })) as [Buffer];
  const after = Date.now();
  client.close();
  assert.equal(answer.length, 48);
  assert.equal(answer[0], (4 << 3) | 4, "the client's version, and a server's mode");
  assert.ok((answer[1] ?? 0) > 0, "a server that was never set would be ignored");
  assert.equal(answer.toString("latin1", 24, 32), "sent now");
  for (const at of [32, 40]) {
    const told = timeAt(answer, at);
    assert.ok(told >= before && told <= after + 2, `${told} is not between ${before} and ${after}`);
  }
});

test("the SNTP server never reports a time near a slot's start, as real nodes would miss slots", SLOW, async (t) => {
  const [host = "", port = ""] = (await timeServer("127.0.0.1"))?.split(":") ?? [];
  const client = createSocket("udp4");
  t.after(() => client.close());
  const request = Buffer.alloc(48);
  request[0] = (4 << 3) | 3;
  const answers: Buffer[] = [];
  client.on("message", (answer) => answers.push(answer));
  // The requests cover a whole second.
  for (let sent = 0; sent < 10; sent++) {
    client.send(request, Number(port), host);
    await systemClock.sleep(100);
  }
  while (answers.length < 10) await once(client, "message", { signal: AbortSignal.timeout(30_000) });
  const told = answers.map((answer) => timeAt(answer, 40) % 1_000);
  assert.ok(
    told.every((ms) => ms >= 100 && ms <= 402),
    told.join(),
  );
});

test("an SNTP request that a busy node sends late doesn't set its clock ahead", async (t) => {
  const [host = "", port = ""] = (await timeServer("127.0.0.1"))?.split(":") ?? [];
  const client = createSocket("udp4");
  t.after(() => client.close());
  const request = Buffer.alloc(48);
  request[0] = (4 << 3) | 3;
  request.writeUInt32BE((Math.floor(Date.now() / 1_000) - 2 + 2_208_988_800) % 2 ** 32, 40);
  client.send(request, Number(port), host);
  const [answer] = (await once(client, "message", { signal: AbortSignal.timeout(30_000) })) as [Buffer];
  const now = Date.now();
  // This is how a real node computes its time.
  const roundTripMs = now - timeAt(request, 40) - (timeAt(answer, 40) - timeAt(answer, 32));
  const aheadMs = timeAt(answer, 40) + roundTripMs / 2 - now;
  assert.ok(aheadMs <= 2, `its clock is ${aheadMs} ms ahead`);
});
