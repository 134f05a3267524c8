import assert from "node:assert/strict";
import test from "node:test";
import { readBody, writeBody } from "../../../lib/workloads/steps/nodes/bodies.ts";
import type { NodeStream } from "../../../lib/workloads/steps/nodes/stream.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

const FINAL = "/cryptarchia/lib-stream";

test("steps can send GET and POST requests to any route of a node, and only the POST is recorded", async () => {
  const run = await simulateSteps(async ({ nodes: [a], expect }) => {
    await expect(() => a.get("/cryptarchia/info")).toMatchObject({ height: 3 });
    const { tip } = await a.get<{ tip: string }>("/cryptarchia/info");
    assert.deepEqual(await a.get("/cryptarchia/headers", { from: tip, to: tip, other: undefined }), [tip]);
    assert.deepEqual(await a.post("/mantle/status", ["00".repeat(32)]), ["Unknown"]);
    assert.match(await a.get<string>("/metrics"), /^consensus_tip_height \d/m);
    assert.ok((await a.getLines("/metrics")).length > 5);
    assert.equal((await a.request("/no/such/route")).status, 404);
    assert.equal((await a.request("/mantle/status", { body: [] })).text, "[]");
    assert.deepEqual((await a.request("/test/clock", { testing: true })).body, { offset_ms: 0 });
  });
  assertPassed(run);
  const titles = run.events.flatMap((event) => (event.type === "step.started" ? [event.title] : []));
  assert.deepEqual(titles.slice(1), ["POST /mantle/status on validator-0"]);
});

test("a node's HTTP stream yields each line once, is deterministic for a seed, and closes when the steps end", async () => {
  let left: NodeStream<{ height: number }> | undefined;
  const steps: StepsFunction = async ({ nodes: [a, b], expect }) => {
    left = await b.stream(FINAL);
    const stream = await a.stream<{ height: number }>(FINAL);
    const heights = (await Promise.all([stream.next(), stream.next()]))
      .map(({ height }) => height)
      .sort((x, y) => x - y);
    for await (const { height } of stream) if (heights.push(height) === 4) stream.close();
    assert.deepEqual(heights, [1, 2, 3, 4]);
    await expect(a).toFinalizeHeight(6);
    assert.equal(stream.lines.length, 4);
  };
  const run = await simulateSteps(steps);
  assertPassed(run);
  assert.ok(left && left.lines.length >= 5);
  assert.ok(run.stream === (await simulateSteps(steps)).stream);
});

const FAILING: Readonly<Record<string, readonly [StepsFunction, expected: RegExp, seen: RegExp]>> = {
  "a get that is refused": [
    ({ nodes: [a] }) => a.get("/cryptarchia/headers", { from: "b c" }),
    /^validator-0 to answer GET \/cryptarchia\/headers\?from=b%20c with success$/,
    /^status 400: /,
  ],
  "a post that is refused": [({ nodes: [a] }) => a.post("/mantle/status", 5), /POST \/mantle/, /^status 4\d\d: /],
  "a stream that is refused": [({ nodes: [a] }) => a.stream("/mantle/status"), /status with success$/, /^status 405: /],
  "a request to a stopped node": [
    ({ nodes: [a] }) => a.stop().then(() => a.request("/cryptarchia/info")),
    /GET \/cryptarchia\/info/,
    /^validator-0 has ended/,
  ],
  "a line that is late": [
    async ({ nodes: [a] }) => await (await a.stream(FINAL)).next({ within: "2s" }),
    /^validator-0 to send line 1 of \/cryptarchia\/lib-stream within 2s$/,
    /^the stream has sent 0 lines$/,
  ],
  "a loop over a stream whose node is killed": [
    async ({ nodes: [a] }) => {
      for await (const _ of await a.stream(FINAL)) await a.kill();
    },
    /to send line 2 of/,
    /^the stream broke off \(.+\) after 1 line$/,
  ],
};
for (const [what, [steps, expected, seen]] of Object.entries(FAILING)) {
  test(`${what} fails the steps, and names the node`, async () => {
    const failure = failureIn(await simulateSteps(steps));
    assert.match(failure.expected, expected);
    assert.match(failure.seen, seen);
    assert.deepEqual(failure.nodes, ["validator-0"]);
  });
}

const WRONG: readonly (readonly [StepsFunction, RegExp])[] = [
  [({ nodes: [a] }) => a.get("cryptarchia/info"), /^"cryptarchia\/info" is not the path of a route$/],
  [({ nodes: [a] }) => a.get("/no", { a: 1 }), /^embedded nodes such as validator-0 have no route \/no$/],
  [({ nodes: [a] }) => a.get("/a b"), /is not the path of a route$/],
  [({ nodes: [a] }) => a.get("/a", { list: [1] as never }), /^the query's list is /],
  [({ nodes: [a] }) => a.post("/a", () => 1), /^the body is a function/],
  [({ nodes: [a] }) => a.request("/a", { method: "PUT" as never }), /^nodes have no method "PUT"$/],
  [({ nodes: [a] }) => a.request("/a", { querry: {} } as never), /^request has no option "querry"$/],
];
test("a malformed HTTP request in a step ends the run with an error", async () => {
  for (const [steps, message] of WRONG) assert.match(wrongUseIn(await simulateSteps(steps)).message, message);
});

test("big integers keep all their digits in a step's HTTP requests and responses", () => {
  const text = '{"most":18446744073709551615,"round":1152921504606847000,"safe":9007199254740991,"part":0.5}';
  const value = { most: 2n ** 64n - 1n, round: 1152921504606847000n, safe: 2 ** 53 - 1, part: 0.5 };
  assert.deepEqual(readBody(text), value);
  assert.equal(writeBody(value), text);
});

test("an embedded node pays from a named wallet over HTTP", async () => {
  const paying = mesh()
    .wallet("alice", { notes: [100] })
    .wallet("bob")
    .steps(async ({ nodes: [a], wallets: { alice, bob }, expect }) => {
      const keys = { funding_public_keys: [alice.key], change_public_key: alice.key, recipient_public_key: bob.key };
      await a.post("/wallet/transactions/transfer-funds", { ...keys, amount: 10 });
      await expect(bob).toHaveBalance(10);
    });
  assertPassed(await simulate(paying.build(), { seed: "pay" }));
});

test("a clock offset on all nodes is refused, with a hint on how to skip time", async () => {
  const run = await simulateSteps(
    ({ nodes, faults }) => faults.clockOffset({ targets: nodes.map(({ name }) => name), offset: "1h", for: "4s" }),
    mesh().allowFaults("clockOffset"),
  );
  const { message, hint } = wrongUseIn(run);
  assert.match(`${message} ${hint}`, /all clocks.*skip time/);
});
