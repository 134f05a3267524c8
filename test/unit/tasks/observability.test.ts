import assert from "node:assert/strict";
import test from "node:test";
import { beginObservability } from "../../../lib/tasks/observability/services.ts";

test("setup-observability refuses a remote engine before any request, unless the user opens the servers", async () => {
  const engine = { address: { url: "tcp://engine.test:2376", from: "the test" } };
  await assert.rejects(beginObservability(engine as never, { options: { listen: "127.0.0.1" } } as never), {
    code: "NR-TASK-INPUT",
    message: /only on the loopback address of engine\.test/,
    hint: /listen=0\.0\.0\.0/,
  });
});
