import assert from "node:assert/strict";
import test from "node:test";
import { commonestWarnings, type Logged, type Suspect } from "../../../../lib/expectations/diagnosis/warnings.ts";

function logged(node: string, message: string, times = 1): readonly Logged[] {
  return Array.from({ length: times }, (_, t) => ({
    node,
    t,
    text: `2026-01-01T00:00:00Z ${message.replaceAll("#", String(t))}`,
  }));
}

function quote(lines: readonly (readonly Logged[])[], more: Partial<Suspect> = {}) {
  const suspect = { node: "validator-1", aliases: ["10.0.0.2"], during: null, ...more };
  return commonestWarnings(lines.flat(), [suspect], 3).map(({ text, count }) => [text, count]);
}

test("a repeated log warning is quoted without the numbers that vary between its lines", () => {
  const lines = [logged("validator-0", " WARN a::b: block [#, 7] of validator-1 at height #: error 5", 3)];
  assert.deepEqual(quote(lines), [["block of validator-1 at height: error 5", 3]]);
});

test("a diagnosis doesn't quote warnings about other nodes, or log lines of other levels", () => {
  const lines = [
    logged("validator-0", " WARN net: lost validator-10", 9),
    logged("validator-0", " WARN net: lost /ip4/10.0.0.21/udp", 9),
    logged("validator-0", " INFO net: greeted validator-1", 9),
    logged("validator-2", "ERROR net: can't dial /ip4/10.0.0.2/udp", 2),
  ];
  assert.deepEqual(quote(lines), [["can't dial /ip4/10.0.0.2/udp", 2]]);
});

test("a diagnosis uses a node's warning only if the other nodes don't log it too", () => {
  const noise = ["validator-0", "validator-1", "validator-2"].map((node) => logged(node, " WARN proofs: dev mode", 50));
  assert.deepEqual(quote(noise), []);
  assert.deepEqual(quote([...noise, logged("validator-1", "ERROR db: disk full", 4)]), [["disk full", 4]]);
});

test("a diagnosis attributes to a fault only the warnings logged at the time of that fault", () => {
  const lines = [logged("validator-0", " WARN net: lost validator-1", 10)];
  assert.deepEqual(quote(lines, { during: { from: 3, to: 6 } }), [["lost validator-1", 4]]);
  assert.deepEqual(quote(lines, { during: { from: 20, to: 30 } }), []);
});
