import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { KubeApi } from "../../../../lib/deployers/kubernetes/client/api.ts";
import { PodWatch } from "../../../../lib/deployers/kubernetes/pods/pod-watch.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { SLOW } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";

/** Connects to a server that answers with these statuses in turn, and then with 200. It serves `lists` by resource. */
async function connected(t: TestContext, statuses: number[], user: object = {}, clock = systemClock) {
  const seen: { at: number; headers: IncomingMessage["headersDistinct"] }[] = [];
  const lists = new Map<string | undefined, object[]>();
  const server = createServer((request, response) => {
    seen.push({ at: systemClock.now(), headers: request.headersDistinct });
    if (request.url?.endsWith("/drop")) return void response.destroy();
    const items = lists.get(request.url?.match(/(\w+)\?/)?.[1]);
    if (items) return void response.end(request.url?.includes("watch=1") ? "" : JSON.stringify({ items }));
    const status = statuses.shift() ?? 200;
    response.writeHead(status, status === 429 ? { "retry-after": "2" } : {});
    response.end(status === 200 ? '{"gitVersion": "v1.34.0"}' : "<h1>Sorry</h1>");
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }],
    users: [{ name: "u", user }],
  };
  const KUBECONFIG = join(scratch(t), "kubeconfig");
  writeFileSync(KUBECONFIG, JSON.stringify(config));
  const outages: number[] = [];
  const api = await KubeApi.connect({ KUBECONFIG }, clock, { outage: (ms) => outages.push(ms) });
  return { api, seen, outages, lists };
}

describe("the connection to an API server", { concurrency: true }, () => {
  for (const [which, statuses] of Object.entries({ "the first": [429], "a later": [200, 429] })) {
    it(`the Kubernetes client waits as long as Retry-After asks before it repeats ${which} request`, async (t) => {
      const { api, seen } = await connected(t, [...statuses]);
      await api.call("ask", { path: "/" });
      const [refused, repeated] = seen.slice(statuses.length - 1);
      assert.ok(refused && repeated && repeated.at - refused.at > 1_900);
    });
  }

  it("the Kubernetes client treats status 502, 503 and 504 as a cluster outage, unless the request was proxied to a pod", async (t) => {
    const outagesOf = async (path: string) => {
      const { api, outages } = await connected(t, [200, 502, 503, 504]);
      await api.call("ask", { path });
      return outages.length > 0;
    };
    const paths = ["/api/v1/namespaces/n/pods", "/api/v1/namespaces/n/pods/p:1/proxy/"];
    assert.deepEqual(await Promise.all(paths.map(outagesOf)), [true, false]);
  });

  it(
    "the Kubernetes client retries if renewing its credentials fails, and reports the wait as an outage",
    SLOW,
    async (t) => {
      const calls = join(scratch(t), "calls");
      const script = `echo >> "$0"; case $(($(wc -l < "$0"))) in 2|3|4) exit 1;; esac; echo '{"status": {"token": "t"}}'`;
      const { api, outages } = await connected(t, [200, 401], { exec: { command: "sh", args: ["-c", script, calls] } });
      assert.equal((await api.open({ path: "/" })).status, 200);
      assert.equal(readFileSync(calls).length, 5);
      assert.ok(outages.length > 0);
    },
  );

  it("the Kubernetes client doesn't blame the cluster for a pod that never answers", async (t) => {
    const { api } = await connected(t, [], {}, { ...systemClock, now: () => 1_000 * systemClock.now() });
    await assert.rejects(api.call("ask", { path: "/pods/p:1/proxy/drop" }), { code: "NR-K8S-POD" });
    await assert.rejects(api.call("ask", { path: "/drop" }), { code: "NR-K8S-UNREACHABLE" });
  });

  it("the Kubernetes client impersonates the user's groups and other attributes", async (t) => {
    const user = { as: "ada", "as-groups": ["a", "b"], "as-uid": "7", "as-user-extra": { "x/team": ["c"] } };
    const { seen } = await connected(t, [], user);
    assert.deepEqual(
      ["user", "group", "uid", "extra-x%2fteam"].map((name) => seen[0]?.headers[`impersonate-${name}`]),
      [["ada"], ["a", "b"], ["7"], ["c"]],
    );
  });
});

it("the pod watcher records why a volume claim is unbound, although that event isn't a warning", async (t) => {
  const { api, lists } = await connected(t, []);
  const message = "no persistent volumes available for this claim and no storage class is set";
  const involvedObject = { kind: "PersistentVolumeClaim", name: "state" };
  lists.set("pods", [
    { metadata: { uid: "p" }, spec: { volumes: [{ persistentVolumeClaim: { claimName: "state" } }] } },
  ]);
  lists.set("events", [{ type: "Normal", reason: "FailedBinding", message, involvedObject }]);
  const watch = new PodWatch(() => {});
  watch.run(api, { namespace: "n", runId: "r" }, t.signal).catch(() => {});
  const deadline = systemClock.now() + 30_000;
  while (!watch.newsOf("p").claimWarning && systemClock.now() < deadline) await systemClock.sleep(10);
  assert.equal(watch.newsOf("p").claimWarning?.message, message);
});
