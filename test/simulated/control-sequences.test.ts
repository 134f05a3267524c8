import assert from "node:assert/strict";
import test from "node:test";
import { type Random, randomStream } from "../../lib/core/random.ts";
import type { CallName } from "../../lib/model/control-calls.ts";
import { SLOW } from "../support/marks.ts";
import { repeats } from "../support/repeats.ts";
import { type Client, simulateControl } from "../support/simulated-control.ts";

const CALLS = 14;
const REFUSALS = /^NR-CONTROL-(REQUEST|UNKNOWN|STATE|FAILED)$/;

/** Draws a call. Most name a node in the state that they need, so that few are refused. */
async function drawCall(random: Random, { call }: Client, paid: readonly string[]): Promise<[CallName, unknown]> {
  const { nodes } = await call("status");
  const having = (state: string) => {
    const fitting = nodes.filter((node) => node.state === state);
    return random.pick(fitting.length > 0 ? fitting : nodes).name;
  };
  const node = having("running");
  const some = [...new Set([node, ...(random.int(1, 3) === 1 ? [having("running")] : [])])];
  const on = random.int(0, 1) === 0 ? { on: some } : {};
  const transaction = paid.at(-1);
  const height = Math.max(...nodes.map((one) => one.height ?? 0)) + random.int(1, 30);
  const pay = { from: "alice", to: "bob", amount: random.int(1, 999), via: node };
  const ofPayment: [CallName, unknown][] = [
    ["reorg", { transaction, to: "carol" }],
    ["reorg", { transaction }],
    ["wait", { transaction, final: random.int(0, 1) === 1, ...on }],
    ["skip", { transaction }],
  ];
  return random.pick<[CallName, unknown]>([
    [random.pick(["stop", "kill"] as const), node],
    ["pause", node],
    ["restart", node],
    ["start", having("stopped")],
    ["resume", having("paused")],
    ["partition", { targets: some }],
    ["partition", { targets: node }],
    ["delay", { targets: some, delay: random.pick(["100ms", "1900ms"]) }],
    ["heal", {}],
    ["pay", pay],
    ["pay", { ...pay, reversible: true }],
    ["mine", { blocks: random.int(1, 25), ...on }],
    ["wait", { height, final: random.int(1, 4) === 1, ...on }],
    ["skip", { duration: random.pick(["10s", "1m", "5m"]) }],
    ...(transaction === undefined ? [] : ofPayment),
  ]);
}

test("no sequence of control calls ends with a verdict that blames a healthy node", SLOW, async () => {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < repeats({ usual: 16, thorough: 300 }); seed++) {
    const random = randomStream("control-sequences", seed);
    const network = {
      seed: String(seed),
      layout: random.pick(["full", "full", "star", "chain"] as const),
      nodes: random.int(2, 4),
      k: random.pick([10, 15]),
      f: random.pick([0.2, 0.4, 0.5]),
    };
    // A user's slow test lets time pass between its control calls, which the control API can't prevent.
    const idles = seed % 3 === 0;
    const log: string[] = [];
    const { report } = await simulateControl(network, async (client) => {
      const paid: string[] = [];
      for (let i = 0; i < CALLS; i++) {
        const [name, body] = await drawCall(random, client, paid);
        const answer = await client.call(name, body as never).catch((thrown: Error & { code?: string }) => thrown);
        log.push(`${name} ${JSON.stringify(body)}${answer instanceof Error ? `: ${answer.message}` : ""}`);
        if (answer instanceof Error) assert.match(answer.code ?? "", REFUSALS, answer.stack);
        else outcomes.add(name);
        if ("transaction" in answer) paid.push(answer.transaction);
        if (idles && random.int(1, 4) === 1) await client.steps.sleep("3m").then(() => log.push("(3m pass)"));
      }
    });
    const story = [JSON.stringify(network), ...log, `${report.verdict}: ${report.why}`].join("\n");
    assert.match(report.verdict, /^(passed|inconclusive)$/, story);
    outcomes.add(report.verdict);
    if (report.why.includes("split the chain")) outcomes.add("split");
    if (!idles) assert.doesNotMatch(report.why, /split the chain/, story);
  }
  for (const name of ["passed", "split", "partition", "heal", "mine", "skip", "wait"])
    assert.ok(outcomes.has(name), name);
});
