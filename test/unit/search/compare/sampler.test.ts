import assert from "node:assert/strict";
import { test } from "node:test";
import { CodedError } from "../../../../lib/core/errors.ts";
import type { Transport } from "../../../../lib/model/node/node-client.ts";
import type { BoundNodes, NodeProgram } from "../../../../lib/model/node/node-program.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { ComparisonObserver } from "../../../../lib/search/compare/observer.ts";
import { simulate } from "../../../support/simulate.ts";

const { document, ...WRITTEN } = scenario("both")
  .topologyWith((nodes) => nodes.networkFull().validators(3))
  .withRunDuration("60s")
  .build();
const programs = [
  { name: "old", nodes: [], embeddedPatch: {} },
  { name: "new", nodes: ["validator-1", "validator-2"], embeddedPatch: { mempoolCapacity: 5_000 } },
];

/** Compares two builds, of which the new one never answers requests whose path begins with `stuck`. */
async function compared(stuck: string) {
  const hanging = (transport: Transport): Transport => ({
    ...transport,
    request: (request) =>
      request.path.startsWith(stuck)
        ? Promise.reject(new CodedError("NR-NODE-TIMEOUT", "no answer"))
        : transport.request(request),
  });
  const altered = (bound: BoundNodes): BoundNodes => ({
    ...bound,
    connect: (node, transport) => {
      const client = bound.connect(node, transport);
      return node.name === "validator-0" ? client : Object.create(client, { transport: { value: hanging(transport) } });
    },
  });
  const prepare: NodeProgram["prepare"] = async (request) => {
    const prepared = await referenceKind.program.prepare(request);
    return { ...prepared, bind: (binding, context) => prepared.bind(binding, context).then(altered) };
  };
  const nodeKind = { ...referenceKind, program: { ...referenceKind.program, prepare } };
  const observer = new ComparisonObserver();
  const written = { ...WRITTEN, document: { ...document, programs } };
  const { plan, report, events } = await simulate(written, { seed: "1", nodeKind, observer });
  return observer.observed(plan, report, events);
}

test("a route that only the old build answers is a disagreement, and the other routes are still compared", async () => {
  const [healthy, stuck] = [await compared("/none"), await compared("/cryptarchia/headers")];
  assert.deepEqual(healthy.disagreements, []);
  assert.ok(Number(stuck.compared) >= Number(healthy.compared), `${stuck.compared} of ${healthy.compared}`);
  assert.ok(stuck.disagreements?.length);
  for (const { subject, fails, values } of stuck.disagreements) {
    assert.match(subject, /^GET \/cryptarchia\/headers/);
    assert.deepEqual([fails, values[1]], [true, "no answer"]);
  }
});
