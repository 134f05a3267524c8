import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import test, { type TestContext } from "node:test";
import { errorText } from "../../../lib/core/errors.ts";
import { KubeApi } from "../../../lib/deployers/kubernetes/client/api.ts";
import { NodeProxy } from "../../../lib/deployers/kubernetes/node-proxy.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV, loadImage } from "../../cluster/cluster.ts";
import { THOROUGH } from "../../support/marks.ts";
import { latestRun, scenario, scratch } from "../../support/program.ts";
import {
  clusterEntry,
  givenNamespace,
  kubeconfigOf,
  NO_DOCKER,
  ON_K8S,
  proxyToCluster,
  tokenWithRights,
  withKubeconfig,
} from "./cluster-fixture.ts";

/** On a reused HTTP/1.1 connection, the API server cuts off about one large response in a hundred. */
const READS = 1_000;
const KEY = btoa("key");
const VALUE = btoa("v".repeat(15_000));

/** Starts a SOCKS5 proxy that connects every client to the cluster's API server, and returns its URL. */
async function socksToCluster(t: TestContext): Promise<string> {
  const { hostname, port } = new URL((await clusterEntry())["server"] ?? "");
  const tunnel = async (socket: Socket) => {
    // The two SOCKS5 replies accept the client's greeting and its request to connect.
    for (const reply of ["0500", "05000001000000000000"]) {
      await once(socket, "data");
      socket.write(reply, "hex");
    }
    await pipeline(socket, connect({ host: hostname, port: Number(port || 443), noDelay: true }), socket);
  };
  const server = createServer({ noDelay: true }, (socket) => {
    t.after(() => socket.destroy());
    tunnel(socket).catch(() => undefined); // The client has left.
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `socks5://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("large responses to POST requests arrive whole through the API server", THOROUGH, async (t) => {
  await loadImage("program=/usr/bin/etcd");
  const cwd = scratch(t);
  const token = await tokenWithRights(t, await givenNamespace(t));
  const up = await withKubeconfig(t, cwd, ["up", scenario("custom-node-kind"), ...ON_K8S], NO_DOCKER);
  try {
    assert.equal(up.code, 0, up.stderr);
    const name = `nomos-run-${basename(latestRun(cwd))}`;
    const routes = {
      directly: {},
      "behind an HTTP proxy": { "proxy-url": (await proxyToCluster(t)).url },
      "behind a SOCKS proxy, over HTTP/1.1": { "proxy-url": await socksToCluster(t) },
    };
    for (const [route, cluster] of Object.entries(routes)) {
      const api = await KubeApi.connect({ KUBECONFIG: await kubeconfigOf(cwd, { token }, cluster) }, systemClock);
      const node = new NodeProxy(api, name).transport("validator-0", `${name}-validator-0-0`);
      const post = (path: string, body: object) =>
        node.request({ server: "api", method: "POST", path, body: JSON.stringify(body), timeoutMs: 20_000 });
      await post("/v3/kv/put", { key: KEY, value: VALUE });
      const failures: string[] = [];
      for (let reads = 0; reads < READS; reads++) {
        await post("/v3/kv/range", { key: KEY, serializable: true })
          .then(({ text }) => assert.equal(JSON.parse(text).kvs[0].value, VALUE))
          .catch((thrown) => failures.push(errorText(thrown)));
      }
      await t.test(route, () => assert.equal(failures.length, 0, `${failures.length} reads failed: ${failures[0]}`));
    }
  } finally {
    await withKubeconfig(t, cwd, ["down", "latest"]);
  }
});

test("the k8s backend reports a missing pod even if the API server answers before it has read a large request", async () => {
  const api = await KubeApi.connect(CLUSTER_ENV, systemClock);
  const node = new NodeProxy(api, "default").transport("validator-0", "absent");
  const request = { server: "api", method: "POST", path: "/", body: "x".repeat(2 ** 21), timeoutMs: 20_000 } as const;
  for (let tries = 0; tries < 20; tries++) await assert.rejects(node.request(request), /pods "absent" not found/);
});
