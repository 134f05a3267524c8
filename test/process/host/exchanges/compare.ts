import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { randomStream } from "../../../../lib/core/random.ts";
import { Gate } from "../../../../lib/host/relay/gate.ts";

const GATE = "127.0.8.2";

function drawExchange(index: number) {
  const random = randomStream("exchanges", index);
  const turn = () => [random.int(0, 1), random.int(1, random.pick([10, 5_000, 300_000]))];
  return {
    turns: Array.from({ length: random.int(1, 3) }, turn),
    leaver: random.int(0, 1),
    other: random.pick(["listens", "half-closes", "uploads", "is unread"]),
    // A reset drops what the sender's kernel still has, so these bytes must fit into the receiver's window.
    lastBytes: random.pick([0, random.int(1, 100), random.int(1, 20_000)]),
    ending: random.pick(["close", "reset", "half-close"]),
  };
}

/**
 * Checks that random TCP exchanges have the same outcome through the relay's proxy, without faults, as on a direct
 * connection.
 */
export async function compareExchanges(): Promise<void> {
  const exchanges = Array.from({ length: 150 }, (_, index) => drawExchange(index));
  const script = join(import.meta.dirname, "exchanges.py");
  const player = spawn("python3", [script], { stdio: ["pipe", "pipe", "inherit"], timeout: 120_000 });
  const lines = createInterface({ input: player.stdout })[Symbol.asyncIterator]();
  const port = Number((await lines.next()).value);
  const gate = new Gate({ target: { host: "127.0.0.1", port }, isFaulty: () => false, linesTo: () => null });
  try {
    await gate.listen({ host: GATE, port });
    player.stdin.end(`${JSON.stringify([GATE, exchanges])}\n`);
    const outcomes: [unknown, unknown][] = JSON.parse((await lines.next()).value ?? "[]");
    const differences = exchanges.flatMap((exchange, index) => {
      const [direct, gated] = outcomes[index]?.map((outcome) => JSON.stringify(outcome)) ?? assert.fail("no outcome");
      return direct === gated ? [] : [`${JSON.stringify(exchange)} gives ${gated} instead of ${direct}`];
    });
    assert.ok(differences.length === 0, differences.join("\n"));
  } finally {
    gate.close();
    player.kill();
  }
}
