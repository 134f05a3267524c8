import assert from "node:assert/strict";
import test from "node:test";
import type { RequestMaterial } from "../../../../lib/model/odd-requests.ts";
import { EMBEDDED_SAMPLES } from "../../../../lib/nodes/embedded/samples.ts";
import { LOGOS_SAMPLES } from "../../../../lib/nodes/logos/api/samples.ts";
import { oddRequestsTo } from "../../../../lib/workloads/traffic/odd-requests/oddities.ts";

const [tip, tx, key, unknown] = ["11", "22", "33", "44"].map((byte) => byte.repeat(32));
const bound = { host: "127.0.0.7", testingPort: 4_000 };
const material = { node: { bound }, tip, slot: 9, tx, key, unknown } as RequestMaterial;
const all = LOGOS_SAMPLES.flatMap((route) => oddRequestsTo(route, material).map((make) => ({ route, ...make() })));

test("the odd-requests workload puts no address but the node's own into its requests", () => {
  const addresses = all.flatMap(({ path, body = "" }) => `${path} ${body}`.match(/\/(?:ip[46]|dns\w*)\/[^"]*/g) ?? []);
  assert.deepEqual([...new Set(addresses)], ["/ip4/127.0.0.7/udp/4000/quic-v1"]);
});

test("the odd-requests workload sends only unparsable requests to routes that change a node's role", () => {
  const requests = all.filter(({ path }) => path === "/sdp/set-declaration-id").map(({ oddity }) => oddity);
  assert.deepEqual(requests, ["wrong method", "cut off", "wrong type", "not hex", "not ASCII"]);
});

test("a route, a field and an odd value identify exactly one request, so that the request can be replayed", () => {
  for (const route of [...LOGOS_SAMPLES, ...EMBEDDED_SAMPLES]) {
    const names = oddRequestsTo(route, material).map(({ field, oddity }) => `${field} ${oddity}`);
    assert.deepEqual(names, [...new Set(names)], route.path);
  }
});

test("the odd-requests workload writes numbers beyond 2^53 exactly", () => {
  assert.ok(all.some(({ body }) => body?.endsWith('"amount":18446744073709551615}')));
});

test("the odd-requests workload marks only a transfer of 0 and reversed slot ranges as fatal to a node", () => {
  const fatal = all.filter(({ isFatal }) => isFatal).map(({ field, oddity }) => `${field} ${oddity}`);
  const late = [255n, 256n, 2n ** 32n - 1n, 2n ** 32n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n];
  assert.deepEqual(fatal, [...late.map((slot) => `slot_from ${slot}`), "slot_to 0", "slot_to 1", "amount 0"]);
});
