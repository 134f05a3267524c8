import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { constants, createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from "node:http2";
import { createServer as createHttp1Server } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { promisify } from "node:util";
import { KubeApi } from "../../../../lib/deployers/kubernetes/client/api.ts";
import type { ApiRequest } from "../../../../lib/deployers/kubernetes/client/request.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { eventually } from "../../../support/eventually.ts";
import { scratch } from "../../../support/program.ts";

type Handler = (request: Http2ServerRequest, response: Http2ServerResponse) => unknown;

const echo: Handler = async (request, response) => response.end(await buffer(request));

/** Starts a server that plays an API server, since a real one can't be made to fail at a chosen moment. */
async function serving(t: TestContext, handle: Handler, { speaksHttp2 = true, user = {} } = {}) {
  const at = join.bind(null, scratch(t));
  const certificate = "req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=api".split(" ");
  execFileSync("/usr/bin/openssl", [...certificate, "-addext", "subjectAltName=IP:127.0.0.1"], {
    cwd: at(),
    stdio: "pipe",
  });
  const tls = { key: readFileSync(at("key.pem")), cert: readFileSync(at("cert.pem")) };
  const server = speaksHttp2
    ? createSecureServer({ ...tls, allowHTTP1: true, maxSessionMemory: 1_000 })
    : createHttp1Server(tls);
  const seen: Http2ServerRequest[] = [];
  const sockets: Socket[] = [];
  server.on("connection", (socket: Socket) => sockets.push(socket));
  server.on("request", ((request, response) => {
    if (request.url === "/version") return response.end('{"gitVersion": "v1.34.0"}');
    seen.push(request);
    return handle(request, response);
  }) satisfies Handler);
  const dropConnections = () => {
    for (const socket of sockets) socket.destroy();
  };
  t.after(() => {
    server.close();
    dropConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cluster = {
    server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    "certificate-authority": "cert.pem",
  };
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster }],
    users: [{ name: "u", user }],
  };
  writeFileSync(at("kubeconfig"), JSON.stringify(config));
  const api = await KubeApi.connect({ KUBECONFIG: at("kubeconfig") }, systemClock);
  const open = (request: Partial<ApiRequest> = {}) =>
    api.open({ method: "POST", path: "/", body: "hello", duplex: true, ...request });
  const post = async (request?: Partial<ApiRequest>) => text((await open(request)).body);
  return { open, post, seen, sockets, dropConnections, kubeconfig: at("kubeconfig") };
}

test("duplex requests share one HTTP/2 connection, whatever their method", async (t) => {
  const { post, seen, sockets } = await serving(t, echo);
  for (const method of ["POST", "PUT", "DELETE", "GET"]) assert.equal(await post({ method }), "hello");
  assert.deepEqual(new Set(seen.map(({ httpVersion }) => httpVersion)), new Set(["2.0"]));
  assert.equal(sockets.length, 2, "one connection asked for the version");
});

test("a duplex request closes its connection if the server speaks only HTTP/1.1", async (t) => {
  const { post, seen } = await serving(t, echo, { speaksHttp2: false });
  assert.equal(await post(), "hello");
  assert.equal(seen[0]?.headers.connection, "close");
});

test("a duplex request carries the user's token or password", async (t) => {
  const users = { "Bearer abc": { token: "abc" }, [`Basic ${btoa("me:abc")}`]: { username: "me", password: "abc" } };
  for (const [header, user] of Object.entries(users)) {
    const { post, seen } = await serving(t, echo, { user });
    await post();
    assert.equal(seen[0]?.headers.authorization, header);
  }
});

test("many large bodies can be in flight at the same time", async (t) => {
  const { post } = await serving(t, echo);
  const body = "x".repeat(2 ** 20);
  for (const answer of await Promise.all(Array.from({ length: 64 }, () => post({ body })))) assert.ok(answer === body);
});

test("a response that breaks off is an error, not a shorter response", async (t) => {
  for (const how of ["disconnect", "reset", "cancel"]) {
    const { open, seen, dropConnections } = await serving(t, (_, response) => response.write("half"));
    const reading = text((await open()).body);
    if (how === "reset") seen[0]?.stream.destroy(new Error("the pod has gone"));
    else if (how === "cancel") seen[0]?.stream.session?.destroy();
    else dropConnections();
    await assert.rejects(reading, Error, how);
  }
});

test("a request is sent again if the server refused its stream", async (t) => {
  const { post, seen } = await serving(t, (request, response) =>
    seen.length === 1 ? request.stream.close(constants.NGHTTP2_REFUSED_STREAM) : echo(request, response),
  );
  assert.equal(await post(), "hello");
});

test("a request is not sent again if the server may have processed it", async (t) => {
  const { post, seen, dropConnections } = await serving(t, () => dropConnections());
  await assert.rejects(post(), { code: "NR-K8S-UNREACHABLE" });
  assert.equal(seen.length, 1);
});

test("a request that is aborted while its connection opens is never sent", async (t) => {
  const { post, seen } = await serving(t, echo);
  const abort = new AbortController();
  const aborted = post({ path: "/aborted", signal: abort.signal });
  setImmediate(() => abort.abort(new Error("too late")));
  await assert.rejects(aborted, /too late/);
  await post();
  assert.deepEqual(
    seen.map(({ url }) => url),
    ["/"],
  );
});

test("a connection is replaced and closed after a request on it got no response", async (t) => {
  const abort = new AbortController();
  const { post, sockets } = await serving(t, (request, response) =>
    request.url === "/silent" ? abort.abort(new Error("too late")) : echo(request, response),
  );
  await assert.rejects(post({ path: "/silent", signal: abort.signal }), /too late/);
  assert.equal(await post(), "hello");
  assert.equal(sockets.length, 3);
  await eventually("the first connection to close", () => assert.ok(sockets[1]?.destroyed));
});

test("the Kubernetes client logs in again on a new connection when the credentials have expired", async (t) => {
  const { post, seen, sockets } = await serving(t, (request, response) =>
    seen.length === 1 ? response.writeHead(401).end() : echo(request, response),
  );
  assert.equal(await post(), "hello");
  assert.equal(sockets.length, 3);
});

test("an idle connection doesn't keep the process alive", async (t) => {
  const { kubeconfig } = await serving(t, echo);
  const lib = new URL("../../../../lib/", import.meta.url);
  const program = `
    import { KubeApi } from "${lib}deployers/kubernetes/client/api.ts";
    import { systemClock } from "${lib}host/machine/system-clock.ts";
    const api = await KubeApi.connect({ KUBECONFIG: ${JSON.stringify(kubeconfig)} }, systemClock);
    for (const body of ["1", "2"]) console.log(await api.call("post", { method: "POST", path: "/", body, duplex: true }));`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], {
    env: {},
    timeout: 30_000,
  });
  assert.equal(stdout, "1\n2\n");
});
