import assert from "node:assert/strict";
import test from "node:test";

test("without the QUIC add-on, a plan is refused only if it has a test peer for logos nodes", async () => {
  // The name of the add-on's package includes the CPU architecture, so an unknown architecture makes the add-on
  // unavailable.
  const { arch } = process;
  Object.defineProperty(process, "arch", { value: "unknown" });
  await import("../../../../../lib/nodes/logos/peer/addon.ts");
  Object.defineProperty(process, "arch", { value: arch });
  const { resolve } = await import("../../../../../lib/plan/resolve.ts");
  const { scenario } = await import("../../../../../lib/scenario/builder/scenario.ts");
  const { registry } = await import("../../../../unit/search/support.ts");

  const pair = () => scenario("pair").topologyWith((t) => t.validators(2));
  const plan = (written: ReturnType<typeof pair>, nodeKind?: string) =>
    resolve(written.build(), { drawnSeed: "1", nodeKind }, registry);
  const offering = () => pair().testPeerWith((peer) => peer);
  const gossiping = pair().operationsWith((ops) => ops.send("wrong", { flaw: "overspend", by: "gossip" }));
  plan(pair(), "logos");
  plan(offering());
  for (const written of [offering(), gossiping]) {
    assert.throws(() => plan(written, "logos"), /the optional package @chainsafe\/libp2p-quic-\S+ isn't installed/);
  }
});
