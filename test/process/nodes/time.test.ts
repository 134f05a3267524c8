import assert from "node:assert/strict";
import test from "node:test";
import { timeServerFor } from "../../../lib/nodes/real/time.ts";

test("a run refuses to pause real nodes if they can't reach its time server", async () => {
  // This address is never assigned, so this machine can't listen on it.
  const gateway = "198.19.255.1";
  assert.equal(await timeServerFor({ gateway, needs: ["node.restart"] }), null);
  await assert.rejects(timeServerFor({ gateway, needs: ["node.pause"] }), { code: "NR-NODE-KIND" });
  assert.match(String(await timeServerFor({ gateway: "127.0.0.1", needs: ["node.pause"] })), /^127\.0\.0\.1:\d+$/);
});
