import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "../../../../lib/core/clock.ts";
import { CodedError, must } from "../../../../lib/core/errors.ts";
import { foldChain } from "../../../../lib/model/evidence/folds/chain.ts";
import type { NodeClient, Transport } from "../../../../lib/model/node/node-client.ts";
import type { BoundNodes, NodeProgram } from "../../../../lib/model/node/node-program.ts";
import type { RunContext } from "../../../../lib/model/run-context.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { ComparisonObserver } from "../../../../lib/search/compare/observer.ts";
import { costlierIn } from "../../../../lib/search/compare/resources.ts";
import { simulate } from "../../../support/simulate.ts";

const { document, ...WRITTEN } = scenario("both")
  .topologyWith((nodes) => nodes.networkFull().validators(3))
  .withRunDuration("60s")
  .build();
const programs = [
  { name: "old", nodes: [], embeddedPatch: {} },
  { name: "new", nodes: ["validator-1", "validator-2"], embeddedPatch: { mempoolCapacity: 5_000 } },
];

type Change = (client: NodeClient, clockOf: () => Clock) => Partial<NodeClient>;

/** Compares two builds whose clients are changed in these ways. */
async function compared(changes: { readonly old?: Change; readonly new?: Change }, ownPath?: string) {
  let clock: Clock | undefined;
  const clockOf = () => must(clock, "the run's clock");
  const altered = (bound: BoundNodes): BoundNodes => ({
    ...bound,
    connect: (node, transport) => {
      const client = bound.connect(node, transport);
      const change = changes[node.name === "validator-0" ? "old" : "new"];
      return Object.create(client, Object.getOwnPropertyDescriptors(change?.(client, clockOf) ?? {}));
    },
  });
  const prepare: NodeProgram["prepare"] = async (request) => {
    const prepared = await referenceKind.program.prepare(request);
    return { ...prepared, bind: (binding, context) => prepared.bind(binding, context).then(altered) };
  };
  const samples = referenceKind.chain.routes?.() ?? [];
  const routes = () => samples.map((one) => (one.path === ownPath ? { ...one, isOwnDecision: true as const } : one));
  const nodeKind = {
    ...referenceKind,
    chain: { ...referenceKind.chain, routes },
    program: { ...referenceKind.program, prepare },
  };
  const observer = new (class extends ComparisonObserver {
    override observe(ctx: RunContext): Promise<void> {
      clock = ctx.clock;
      return super.observe(ctx);
    }
  })();
  const written = { ...WRITTEN, document: { ...document, programs } };
  const { plan, report, events } = await simulate(written, { seed: "1", nodeKind, observer });
  return { ...observer.observed(plan, report, events), canonical: foldChain(events).canonical };
}

/** Answers the requests for headers in another way. */
function forHeaders(answer: Transport["request"]): Change {
  return ({ transport }) => ({
    transport: {
      ...transport,
      request: (request) =>
        request.path.startsWith("/cryptarchia/headers") ? answer(request) : transport.request(request),
    },
  });
}

test("a route that only the old build answers is a disagreement, and the other routes are still compared", async () => {
  const hangs = forHeaders(() => Promise.reject(new CodedError("NR-NODE-TIMEOUT", "no answer")));
  const [healthy, stuck] = [await compared({}), await compared({ new: hangs })];
  assert.deepEqual(healthy.disagreements, []);
  assert.ok(Number(stuck.compared) >= Number(healthy.compared), `${stuck.compared} of ${healthy.compared}`);
  assert.ok(stuck.disagreements?.length);
  for (const { subject, fails, values } of stuck.disagreements) {
    assert.match(subject, /^GET \/cryptarchia\/headers/);
    assert.deepEqual([fails, values[1]], [true, "no answer"]);
  }
});

test("a mismatch between builds isn't cleared by a second round of requests in which the old node's responses are discarded", async () => {
  // After each round of requests, the old node reports a different tip once, so that the comparison has to discard its
  // responses.
  let lags = false;
  let looksSinceLag = Infinity;
  const old: Change = (client, clockOf) => ({
    ...forHeaders((request) => {
      lags ||= looksSinceLag > 0 && !request.path.includes("?");
      return client.transport.request(request);
    })(client, clockOf),
    async info(options) {
      const info = await client.info(options);
      if (options?.timeoutMs !== undefined) return info;
      looksSinceLag = lags ? 0 : looksSinceLag + 1;
      lags = false;
      return looksSinceLag === 0 ? { ...info, tip: info.lib } : info;
    },
  });
  const empty: Change = (client, clockOf) =>
    forHeaders(async (request) => ({ ...(await client.transport.request(request)), text: "[]" }))(client, clockOf);
  const { disagreements } = await compared({ old, new: empty });
  assert.ok(disagreements.some(({ subject, fails }) => fails && subject.startsWith("GET /cryptarchia/headers")));
});

test("responses that always differ between builds are marked as unstable if each request takes longer than a slot", async () => {
  const slowAndEmpty: Change = (client, clockOf) =>
    forHeaders(async (request) => {
      const response = await client.transport.request(request);
      await clockOf().sleep(3_000, request.signal ?? new AbortController().signal);
      return { ...response, text: "[]" };
    })(client, clockOf);
  const { disagreements } = await compared({ new: slowAndEmpty });
  assert.ok(disagreements.length > 0);
  for (const { subject, isUnsteady } of disagreements) {
    assert.match(subject, /^GET \/cryptarchia\/headers/);
    assert.ok(isUnsteady);
  }
});

test("in a short trial, a comparison requests every block from both builds, including empty blocks", async () => {
  const asked = new Set<string>();
  const counting: Change = ({ transport }) => ({
    transport: {
      ...transport,
      request(request) {
        if (request.path === "/storage/block") asked.add(String(request.body));
        return transport.request(request);
      },
    },
  });
  const { canonical } = await compared({ new: counting });
  // Ignore the last block, because the chain keeps growing during the last round of requests.
  const missed = canonical.slice(0, -1).filter(({ block }) => !asked.has(JSON.stringify(block)));
  assert.ok(canonical.length > 10);
  assert.deepEqual(missed, []);
});

test("one differing line of an HTTP stream is a mismatch between builds, even if the stream's last line matches", async () => {
  async function* spoilingFirst(chunks: AsyncIterable<string>) {
    let isFirst = true;
    for await (const chunk of chunks) {
      yield isFirst ? chunk.replace('"height":', '"height":1') : chunk;
      isFirst = false;
    }
  }
  const spoilt: Change = ({ transport }) => ({
    transport: {
      ...transport,
      async open(request) {
        const { status, chunks } = await must(transport.open?.(request), "a stream");
        return { status, chunks: spoilingFirst(chunks) };
      },
    },
  });
  const { disagreements } = await compared({ new: spoilt });
  assert.deepEqual(
    disagreements.map(({ subject, fails }) => [subject, fails]),
    [["GET /cryptarchia/lib-stream height", true]],
  );
});

test("a comparison disconnects enough stream clients to reveal a node that leaks a file and a thread for each", async () => {
  let [opened, mostAtOnce, left] = [0, 0, 0];
  const old: Change = ({ transport }) => ({
    transport: {
      ...transport,
      open(request) {
        mostAtOnce = Math.max(mostAtOnce, ++opened - left);
        request.signal?.addEventListener("abort", () => left++);
        return must(transport.open?.(request), "a stream");
      },
    },
  });
  await compared({ old });
  assert.equal(left, opened);
  assert.ok(mostAtOnce <= 2, `${mostAtOnce} streams were open at once`);
  const before = { cpuSeconds: 0, residentBytes: 0, privateBytes: 0, openFiles: 30, threads: 10 };
  const leaks = costlierIn([
    { node: "old", isNew: false, before, after: before },
    { node: "new", isNew: true, before, after: { ...before, openFiles: 30 + left, threads: 10 + left } },
  ]);
  assert.deepEqual(
    leaks.filter(({ fails }) => fails).map(({ subject }) => subject),
    ["growth of open files", "growth of threads"],
  );
});

test("on a route whose status depends on the node's state, a build may refuse some of the requests that the other build accepts, but not all", async () => {
  const refusing =
    (every: number): Change =>
    (client, clockOf) => {
      let count = 0;
      return forHeaders(async (request) => {
        const response = await client.transport.request(request);
        return ++count % every === 0 ? { ...response, status: 404, text: "Not found" } : response;
      })(client, clockOf);
    };
  const foundWith = async (changes: Parameters<typeof compared>[0]) =>
    (await compared(changes, "/cryptarchia/headers")).disagreements?.map(({ subject, fails, values }) => [
      subject,
      fails,
      ...values,
    ]);
  assert.deepEqual(await foundWith({ new: refusing(1) }), [["GET /cryptarchia/headers", true, "200", "404 Not found"]]);
  assert.deepEqual(await foundWith({ old: refusing(1) }), [
    ["GET /cryptarchia/headers", false, "404 Not found", "200"],
  ]);
  assert.deepEqual(await foundWith({ new: refusing(2) }), []);
});
