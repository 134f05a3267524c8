import assert from "node:assert/strict";
import test from "node:test";
import { EventReader } from "../../../../lib/model/evidence/stream/event-reader.ts";

/** Reads these events, and returns the fields that the reader added to each. */
function added(...events: readonly object[]): object[] {
  const written = events.map((event, seq) => ({ v: 1, seq, t: 0, ...event }));
  const reader = new EventReader("events.ndjson");
  reader.take(written.map((event) => JSON.stringify(event)));
  return reader.events.map((event, i) =>
    Object.fromEntries(Object.entries(event).filter(([key]) => !Object.hasOwn(written[i] ?? {}, key))),
  );
}

const started = (handle: string) => ({ type: "node.started", node: "validator-0", start: 1, handle, by: "run" });
const ended = (why: string) => ({ type: "node.ended", node: "validator-0", start: 1, expected: false, why });
const refused = (tx: string, reason: string) => ({ type: "tx.refused", tx, node: "validator-0", reason, final: true });
const INVALID = { type: "tx.invalid", workload: "transactions", n: 1, tx: "bad", kind: "overspend" };
const FAULT = { type: "fault.started", fault: "chaos 1", kind: "wipe", target: "validator-0, validator-1" };

test("the event reader adds process and exit details to the node events of earlier builds", () => {
  assert.deepEqual(added(started("pid 47"), ended("SIGKILL, not by us"), ended("exit code 3, not by us")), [
    { process: { kind: "pid", id: "47" } },
    { signal: "SIGKILL", code: null },
    { signal: null, code: 3 },
  ]);
  assert.deepEqual(added(started("container 3f2a of pod a"), ended("SIGKILL, out of memory: its container's limit")), [
    { process: { kind: "container", id: "3f2a" } },
    { signal: "SIGKILL", code: null, cause: "memory" },
  ]);
  assert.deepEqual(added(started("start 1"), ended("SIGKILL, as asked")), [{}, {}]);
});

test("the event reader adds fault targets to old events, and whether a node answered an invalid transaction", () => {
  const refusals = [refused("bad", "500: no"), refused("bad", "NR-NODE-UNREACHABLE: down"), refused("good", "500: no")];
  assert.deepEqual(added(FAULT, INVALID, ...refusals), [
    { targets: ["validator-0", "validator-1"] },
    {},
    { answered: true },
    { answered: false },
    {},
  ]);
});

test("the event reader keeps recorded fields, even if the event's text says something else", () => {
  const events = [
    { ...started("pid 47"), process: { kind: "container", id: "3f2a" } },
    { ...ended("SIGKILL, out of memory"), signal: null, code: 1 },
    { ...FAULT, targets: ["validator-2"] },
    INVALID,
    { ...refused("bad", "NR-OWN: says the node"), answered: true },
  ].map((event, seq) => ({ v: 1, seq, t: 0, ...event }));
  const reader = new EventReader("events.ndjson");
  reader.take(events.map((event) => JSON.stringify(event)));
  assert.deepEqual(reader.events, events);
});
