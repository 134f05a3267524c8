import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import test from "node:test";
import { NodeContainer } from "../../../../lib/host/docker/containers/container.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { OWN_USER } from "../../../../lib/host/docker/images/image-user.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { scratch } from "../../../support/program.ts";

const VERSION = { Version: "24.0.7", ApiVersion: "1.43", MinAPIVersion: "1.12", Arch: "amd64", KernelVersion: "6.1.0" };

test("the Docker client sends a container's settings and files only in the request body, not in the URL", async (t) => {
  const folder = scratch(t);
  const socket = join(folder, "engine.sock");
  const requests: { url: string | undefined; body: Promise<unknown> }[] = [];
  const server = createServer((request, response) => {
    const isHello = request.url === "/version";
    if (!isHello) requests.push({ url: request.url, body: json(request) });
    response.writeHead(isHello ? 200 : 201, { "content-type": "application/json" });
    response.end(JSON.stringify(isHello ? VERSION : { Id: "0123456789ab" }));
  }).listen(socket);
  t.after(() => server.close());
  await once(server, "listening");
  const engine = await connectEngine({ url: `unix://${socket}`, from: "the test", patienceMs: 60_000 }, systemClock);
  const container = new NodeContainer(engine, {
    runId: "r",
    bound: { name: "validator-0", host: "10.0.0.2", apiPort: 1, testingPort: 2, peerPort: 3 },
    networks: { peers: "peers", control: "control" },
    image: "image",
    user: OWN_USER,
    args: [],
    env: {},
    files: [{ path: "node.json", content: "{}" }],
    takesCarried: true,
    state: [],
    memoryBytes: 2 ** 26,
    folder,
    logFile: join(folder, "log"),
    onLogCut: () => undefined,
  });

  assert.equal(await container.create(), "0123456789ab");

  assert.equal(requests.length, 1);
  assert.equal(requests[0]?.url, "/v1.43/containers/create?name=nomos-run-r_validator-0_1");
  assert.match(JSON.stringify(await requests[0]?.body), /"Image":"image".*NOMOS_RUN_FILES=.*node\.json/);
});
