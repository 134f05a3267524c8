import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { download } from "../../../lib/host/files/download.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { proxiedFetch } from "../../../lib/nodes/client/proxied-fetch.ts";
import { scratch } from "../../support/program.ts";

/** Starts the server and returns its `HOST:PORT`. */
async function listening(t: TestContext, server: Server, host: string): Promise<string> {
  server.listen(0, host);
  await once(server, "listening");
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `${host}:${(server.address() as AddressInfo).port}`;
}

test("downloads use the configured proxy, except for loopback and NO_PROXY hosts", async (t) => {
  const asked: string[] = [];
  const proxy = createServer((request, response) => {
    asked.push(`${request.url}`);
    response.end("through the proxy");
  });
  proxy.on("connect", (request, from: Socket) => {
    asked.push(`${request.method} ${request.url}`);
    from.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
  });
  const at = await listening(t, proxy, "127.0.0.1");
  const direct = createServer((_request, response) => response.end("directly"));
  const near = await listening(t, direct, "127.0.0.2");
  const here = await listening(
    t,
    createServer((_request, response) => response.end("here")),
    "127.0.0.1",
  );

  const path = join(scratch(t), "file");
  const fetched = async (url: string, env: Record<string, string>) => {
    const signal = AbortSignal.timeout(20_000);
    await download({ url, path, clock: systemClock, signal, fetch: proxiedFetch(env) });
    return readFileSync(path, "utf8");
  };
  const far = "http://files.test/a.tgz";
  for (const name of ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"]) {
    assert.equal(await fetched(far, { [name]: `http://${at}` }), "through the proxy", name);
  }
  assert.equal(await fetched(far, { HTTP_PROXY: at }), "through the proxy");
  assert.equal(await fetched(far, { HTTP_PROXY: "http://127.0.0.1:1", http_proxy: at }), "through the proxy");
  assert.deepEqual(new Set(asked), new Set([far]));

  const all = { ALL_PROXY: at, HTTP_PROXY: at };
  assert.equal(await fetched(`http://${near}/`, all), "through the proxy");
  assert.equal(await fetched(`http://${near}/`, { ...all, NO_PROXY: "other.test,127.0.0.2" }), "directly");
  assert.equal(await fetched(`http://${near}/`, { ...all, no_proxy: "*" }), "directly");
  assert.equal(await fetched(`http://${here}/`, all), "here");
  assert.equal(await fetched(`http://${near}/`, {}), "directly");

  for (const [NO_PROXY, how] of [
    ["other.test, 127.0.0.0/30", "directly"],
    ["127.0.0.2/32", "directly"],
    ["127.0.0.0/31 ::/0", "through the proxy"],
    ["127.0.0.0/33,127.0.0.0/,/8", "through the proxy"],
  ] as const) {
    assert.equal(await fetched(`http://${near}/`, { ...all, NO_PROXY }), how, NO_PROXY);
  }
  const redirecting = createServer((_request, response) => response.writeHead(302, { location: far }).end());
  const leaving = await listening(t, redirecting, "127.0.0.2");
  assert.equal(await fetched(`http://${leaving}/`, { ...all, NO_PROXY: "127.0.0.0/8" }), "through the proxy");
  assert.equal(asked.at(-1), far);

  // Encrypted traffic stays encrypted through the proxy.
  const secure = proxiedFetch({ HTTPS_PROXY: `http://${at}` })("https://files.test/a.tgz");
  await assert.rejects(secure);
  assert.equal(asked.at(-1), "CONNECT files.test:443");
  await assert.rejects(
    fetched(far, { HTTP_PROXY: "ftp://me:hunter2@127.0.0.1" }),
    /HTTP_PROXY or ALL_PROXY(?!.*hunter2)/,
  );
});
