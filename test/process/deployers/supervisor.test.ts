import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { KubeApi } from "../../../lib/deployers/kubernetes/client/api.ts";
import { Machines } from "../../../lib/deployers/kubernetes/machines.ts";
import { NodeProxy } from "../../../lib/deployers/kubernetes/node-proxy.ts";
import { type Launch, launchFiles, SUPERVISOR_PORT } from "../../../lib/deployers/kubernetes/supervisor/protocol.ts";
import { supervisorServer } from "../../../lib/deployers/kubernetes/supervisor/server.ts";
import { SupervisedProgram } from "../../../lib/deployers/kubernetes/supervisor/supervised-program.ts";
import { SupervisorClient } from "../../../lib/deployers/kubernetes/supervisor-client.ts";
import { WatchedTransport } from "../../../lib/deployers/kubernetes/watched-transport.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import type { NodeRequest } from "../../../lib/model/node/node-client.ts";
import { eventually } from "../../support/eventually.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

const INFO: NodeRequest = { server: "api", method: "GET", path: "/info", timeoutMs: 2_000 };
const WATCHED = { ...INFO, watchMs: 20 };

async function listening(t: TestContext, server: Server): Promise<number> {
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Plays an API server behind a gateway, since a real one can't be made to fail at a chosen moment. */
async function gatewayTo(t: TestContext, supervisorPort: number, nodePort: number, clock = systemClock) {
  const gateway = { fails: /^$/, aheadMs: 0, requests: 0 };
  const server = createServer((incoming, response) => {
    const { url = "", method, headers } = incoming;
    const [, podPort, path] = /:(\d+)\/proxy(.*)/.exec(url) ?? [];
    gateway.requests++;
    if (gateway.fails.test(url)) return response.writeHead(502).end("<h1>Bad Gateway</h1>");
    if (Number(headers["content-length"]) > 2 ** 20) return response.writeHead(413).end();
    if (path === undefined) return response.end('{"gitVersion": "v1.34.0"}');
    if (path === "/time" && gateway.aheadMs) return response.end(String(Date.now() + gateway.aheadMs));
    const port = Number(podPort) === SUPERVISOR_PORT ? supervisorPort : nodePort;
    const passed = request({ host: "127.0.0.1", port, path, method, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 0)),
    );
    response.once("close", () => passed.destroy());
    return incoming.pipe(passed.on("error", () => response.destroy()));
  });
  const cluster = { server: `http://127.0.0.1:${await listening(t, server)}`, "insecure-skip-tls-verify": true };
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster }],
    users: [{ name: "u", user: {} }],
  };
  const KUBECONFIG = join(scratch(t), "kubeconfig");
  writeFileSync(KUBECONFIG, JSON.stringify(config));
  return { gateway, server, api: await KubeApi.connect({ KUBECONFIG }, clock) };
}

/**
 * Starts a supervisor that runs `cat` as its node, a fake server for the node's API, and the runner's clients for both.
 */
async function supervised(
  t: TestContext,
  { files = [], abandonAfterMs }: { files?: Launch["files"]; abandonAfterMs?: number } = {},
) {
  const folder = scratch(t);
  const over = new AbortController();
  const program = new SupervisedProgram({ env: {}, folder, output: { write: () => undefined } });
  t.after(() => {
    over.abort();
    program.signal("SIGKILL");
  });
  const node = { status: 200, text: "first", hangsOn: "" };
  const apiPort = await listening(
    t,
    createServer(({ url }, response) => {
      if (url !== node.hangsOn) response.writeHead(node.status).end(node.text);
    }),
  );
  const served = { program, folder, token: Buffer.from("token"), port: apiPort, abandonAfterMs };
  const { gateway, server, api } = await gatewayTo(t, await listening(t, supervisorServer(served)), apiPort);
  const supervisor = new SupervisorClient(api, "tests", "pod-0", "token");
  await new Promise<void>((connected) => void supervisor.follow(async () => connected(), over.signal));
  const launch: Launch = { program: "/bin/cat", args: [], env: {}, files, takesInput: true };
  await supervisor.call("start", { start: 1, launch }, over.signal);

  const events: RunEvent[] = [];
  const machines = new Machines(
    api,
    { emit: (type, data) => events.push({ type, ...data } as unknown as RunEvent) },
    over.signal,
  );
  const pod = { machine: "spot-1", supervisor, runsProgram: true };
  const transport = new WatchedTransport({
    node: { name: "validator-0", apiPort, testingPort: apiPort },
    clock: systemClock,
    direct: new NodeProxy(api, "tests").transport("validator-0", "pod-0"),
    supervisor,
    isCutOff: () => machines.isCutOff(pod),
  });
  const absences = () =>
    events.flatMap((event) => (event.type === "backend.away" ? (event.machines ?? "API server") : []));
  return { folder, program, node, gateway, server, supervisor, machines, pod, transport, absences, over };
}

describe("a supervisor and its runner", () => {
  it(
    "the supervisor process in a pod pushes a node's changed response or hang to the runner, without a further request to the API server",
    SLOW,
    async (t) => {
      const { node, gateway, transport } = await supervised(t);
      assert.equal((await transport.request(WATCHED)).text, "first");
      const before = gateway.requests;
      node.text = "second";
      while ((await transport.request(WATCHED)).text !== "second") await transport.changed();
      node.hangsOn = INFO.path;
      await eventually("the hang", () => assert.rejects(transport.request(WATCHED), { code: "NR-NODE-TIMEOUT" }));
      assert.equal(gateway.requests, before);
    },
  );

  it(
    "a request doesn't time out because the runner was blocked, but still does if the node is silent",
    SLOW,
    async (t) => {
      const { node, transport } = await supervised(t);
      node.hangsOn = "/silent";
      const answered = transport.request(INFO);
      const silent = assert.rejects(transport.request({ ...INFO, path: node.hangsOn }), { code: "NR-NODE-TIMEOUT" });
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_500);
      const [{ text }] = await Promise.all([answered, silent]);
      assert.equal(text, "first");
    },
  );

  it(
    "the runner tries a port-forward if the stream of updates from a pod falls silent before the pod's node has started",
    SLOW,
    async (t) => {
      // The server imitates a firewall that lets the first update through, and then drops the rest without an error.
      const first = { base64: "", place: { id: "", offset: 0 }, state: { start: 0, exit: null } };
      const port = await listening(
        t,
        createServer((_, response) => response.write(`${JSON.stringify(first)}\n`)),
      );
      const { server, api } = await gatewayTo(t, port, port);
      const upgrades: string[] = [];
      server.on("upgrade", ({ url = "" }, socket) => {
        upgrades.push(url);
        socket.destroy();
      });
      const over = new AbortController();
      t.after(() => over.abort());
      const supervisor = new SupervisorClient(api, "tests", "pod-0", "token");
      await new Promise<void>((connected) => void supervisor.follow(async () => connected(), over.signal));
      await eventually("a port-forward", () => assert.match(upgrades.join(), /pod-0\/portforward/), 20_000);
    },
  );

  it("a cached response of a node is never older than the response to an earlier direct request", async (t) => {
    const { node, transport } = await supervised(t);
    const seldom = { ...INFO, watchMs: 2_000 };
    await transport.request(seldom);
    node.text = "second";
    assert.deepEqual(
      [(await transport.request(INFO)).text, (await transport.request(seldom)).text],
      ["second", "second"],
    );
  });

  it("a 502 from a node counts as its response, and a 502 from a gateway as a cluster problem", SLOW, async (t) => {
    const { node, gateway, transport, absences } = await supervised(t);
    node.status = 502;
    assert.equal((await transport.request(INFO)).status, 502);
    gateway.fails = /./;
    await eventually("the refusal", () => assert.rejects(transport.request(INFO), /the cluster answered in its place/));
    await eventually("the event", async () => assert.equal(absences()[0], "API server"));
  });

  it(
    "if the supervisor process in a pod stops responding, the runner reports the pod's machine and drops the node's cached response",
    SLOW,
    async (t) => {
      const { gateway, server, machines, pod, transport, absences } = await supervised(t);
      await transport.request(WATCHED);
      void machines.watch([pod]);
      gateway.fails = /pods/;
      server.closeAllConnections();
      await eventually("the event", async () => assert.ok(absences().includes("spot-1")));
      assert.deepEqual(machines.silent, ["spot-1"]);
      await assert.rejects(transport.request(WATCHED), { code: "NR-NODE-UNREACHABLE" });
    },
  );

  it("the runner refuses a cluster machine whose clock is half a slot off, in either direction", async (t) => {
    const { gateway, machines, pod } = await supervised(t);
    await machines.checkClock(pod, 10);
    gateway.aheadMs = 6_000;
    await assert.rejects(machines.checkClock({ ...pod, machine: "early" }, 2_000), /machine early is \S+ ahead of/);
    await machines.checkClock({ ...pod, machine: "early" }, 13_000);
    gateway.aheadMs = -6_000;
    await assert.rejects(machines.checkClock({ ...pod, machine: "late" }, 2_000), /machine late is \S+ behind/);
  });

  it("files reach a pod intact even if they exceed the gateway's request size limit", async (t) => {
    const content = randomBytes(1_200_000);
    const { folder } = await supervised(t, { files: launchFiles([{ path: "genesis", content }]) });
    assert.ok(readFileSync(join(folder, "genesis")).equals(content));
  });

  it("a pod's supervisor writes a program's input only once, even if the request is retried", async (t) => {
    const { program, supervisor, over } = await supervised(t);
    for (const serial of [1, 1, 2])
      await supervisor.call("input", { start: 1, serial, text: `${serial}` }, over.signal);
    await eventually("the echo", async () => assert.equal(program.output.from(0).toString(), "12"));
  });

  it("the supervisor process in a pod kills its program as abandoned only after the runner has disconnected", async (t) => {
    const { program, over } = await supervised(t, { abandonAfterMs: 100 });
    await systemClock.sleep(300);
    assert.ok(program.isRunning);
    over.abort();
    await eventually("the exit", async () => assert.equal(program.state.exit?.isAbandoned, true));
  });
});

it("a request's time limit starts when it leaves the runner's queue", async (t) => {
  const node = createServer(({ url }, response) => url === INFO.path && response.end("first"));
  const clock = new VirtualClock();
  const { api } = await gatewayTo(t, 0, await listening(t, node), clock);
  const transport = new NodeProxy(api, "tests").transport("validator-0", "pod-0");
  // These hanging requests block the queue for 250 ms.
  const hanging = { ...INFO, path: "/hang", signal: t.signal };
  void Promise.allSettled(Array.from({ length: 64 }, () => transport.request(hanging)));
  const [{ text }] = await Promise.all([transport.request({ ...INFO, timeoutMs: 100 }), clock.drive(clock.sleep(260))]);
  assert.equal(text, "first");
});
