/** Tests whole runs in which one node's answers are altered in transit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { EVENT_SCHEMAS } from "../../lib/model/events/events.ts";
import type { NodeClient, Transport } from "../../lib/model/node/node-client.ts";
import type { BoundNodes, NodeProgram } from "../../lib/model/node/node-program.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { HUGE, rounds } from "../support/absurd.ts";
import { SLOW } from "../support/marks.ts";
import { simulate } from "../support/simulate.ts";

const PLAN = scenario("absurd")
  .topologyWith((t) => t.networkFull().validators(2).securityParam(5))
  .wallets(6)
  .transactionsWith((txs) => txs.rate(1))
  .operationsWith((ops) => ops.maxBytes(2_000))
  .expectConservation()
  .expectThreshold("max(consensus_tip_height) > 1")
  .withRunDuration("30s")
  .build();

type Lie = (connect: (transport: Transport) => NodeClient, transport: Transport, drives: () => boolean) => NodeClient;

async function runWith(lie: Lie) {
  let drives = false;
  const lying = (bound: BoundNodes): BoundNodes => ({
    ...bound,
    connect(node, transport) {
      const connect = (other: Transport) => bound.connect(node, other);
      return node.name === "validator-1" ? lie(connect, transport, () => drives) : connect(transport);
    },
  });
  const prepare: NodeProgram["prepare"] = async (request) => {
    const prepared = await referenceKind.program.prepare(request);
    return { ...prepared, bind: (binding, context) => prepared.bind(binding, context).then(lying) };
  };
  const nodeKind = { ...referenceKind, program: { ...referenceKind.program, prepare } };
  const run = await simulate(PLAN, {
    seed: "absurd",
    nodeKind,
    listener: ({ type }) => void (drives ||= type === "window.opened"),
  });
  // JSON has no infinity, so such a number would make the record unreadable.
  for (const event of run.events) v.parse(EVENT_SCHEMAS[event.type], JSON.parse(JSON.stringify(event)));
  return run;
}

const idOf = (n: number) => n.toString(16).padStart(64, "f");

for (const [name, length] of [
  ["a circle", 3],
  ["no end", Infinity],
] as const) {
  test(`a node whose chain has ${name} fails the run`, async () => {
    let asked = 0;
    const { report } = await runWith((connect, transport, drives) => {
      const client = connect(transport);
      let next = idOf(0);
      return {
        ...client,
        info: async (options) => ({
          ...(await client.info(options)),
          ...(drives() && options?.watchMs && asked === 0 && { tip: next }),
        }),
        async outline(id, options) {
          if (id !== next || asked > 500_000) return await client.outline(id, options);
          next = idOf(16 ** 9 * (++asked % length));
          return { id, parent: next, slot: 1, leaderKey: "", txs: [], messages: [] };
        },
      };
    });
    assert.ok(asked <= Math.min(length, 100_000), `${asked} blocks were fetched`);
    assert.equal(report.expectations.find(({ kind }) => kind === "no-contradiction")?.outcome, "failed");
  });
}

test("a node that floods its stream of final blocks is disconnected, and fails the run", async () => {
  async function* flood() {
    for (let height = 1; height < 20_000; height++) yield `${JSON.stringify({ height, header_id: idOf(1) })}\n`;
  }
  const { report, events } = await runWith((connect, transport) =>
    connect({ ...transport, open: async () => ({ status: 200, chunks: flood() }) }),
  );
  assert.ok(events.filter(({ type }) => type === "finals.streamed").length < 2_000);
  assert.equal(report.verdict, "failed");
});

test("a run ends with a verdict, whatever numbers a node reports", SLOW, async () => {
  for (const [what, random] of rounds("answers", 8)) {
    const routes = random.pick([/info/, /^(?!.*(?:info|block))/, /metrics/, /./]);
    const share = random.pick([0.02, 1]);
    const values = random.pick<readonly unknown[]>([HUGE, [0, -1, 0.5, "1e999", 2n ** 64n - 1n, ...HUGE]]);
    const absurd = (number: string) => (random.float() < share ? String(random.pick(values)) : number);
    const { report } = await runWith((connect, { requestValue: _shortcut, ...transport }, drives) =>
      connect({
        ...transport,
        async request(sent) {
          const { status, text } = await transport.request(sent);
          return {
            status,
            text: drives() && routes.test(sent.path) ? text.replace(/(?<=":| )\d+(?=[,}\n])/g, absurd) : text,
          };
        },
      }),
    ).catch((cause: unknown) => Promise.reject(new Error(what, { cause })));
    assert.notEqual(report.verdict, "error", `${what}: ${report.why}`);
    if (share === 1 && routes.test("/cryptarchia/info")) assert.notEqual(report.verdict, "passed", what);
  }
});
