import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { join } from "node:path";
import test from "node:test";
import { inspect } from "node:util";
import { engineAgent } from "../../../../lib/host/docker/engine/connections.ts";
import { scratch } from "../../../support/program.ts";

test("an engine's HTTP agent prints as one short line, even with open connections", async (t) => {
  const socket = join(scratch(t), "engine.sock");
  const server = createServer((_request, response) => response.end("OK")).listen(socket);
  t.after(() => server.close());
  await once(server, "listening");
  const agent = engineAgent({ url: `unix://${socket}`, from: "the test" });
  t.after(() => agent.destroy());
  const [response] = await once(get({ socketPath: socket, agent }), "response");
  response.resume();
  await once(response, "end");

  // The Docker library formats its options like this before each request.
  const formatted = inspect({ agent }, { showHidden: true, depth: null });

  assert.ok(formatted.length < 100, `${formatted.length} characters`);
});
