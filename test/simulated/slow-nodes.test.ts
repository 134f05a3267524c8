import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../lib/index.ts";
import type { ChainInfo } from "../../lib/model/chain/types.ts";
import type { Tampering } from "../support/virtual-cluster.ts";
import { runVirtually } from "../support/virtual-run.ts";

test("a fault is skipped while an earlier one is still stopping its node", async () => {
  const written = scenario("slow-stop")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .wipe({ at: "4s", for: "2s", targets: "validator-2" })
        .wipe({ at: "20s", for: "2s", targets: "validator-2" }),
    )
    .withRunDuration("60s")
    .build();
  const begin: Tampering["begin"] = (_network, cluster, clock) => {
    const act = cluster.act.bind(cluster);
    cluster.act = async (...call) => {
      if (call[1] === "stop") await clock.sleep(20_000);
      await act(...call);
    };
  };
  const { events } = await runVirtually(written, { seed: "slow-stop", tampering: { begin } });
  assert.deepEqual(
    events.flatMap((event) => (event.type === "fault.skipped" ? event.why : [])),
    ["chaos 1 is still stopping validator-2"],
  );
});

test("a contradiction is recorded if a node can't serve the tip that it has just reported, unless blocks have become final in between", async () => {
  const written = scenario("pruned")
    .topologyWith((t) => t.validators(1).securityParam(3))
    .withRunDuration("30s")
    .build();
  const contradictions = async (hasFinalised: boolean) => {
    let lies = 0;
    let first: ChainInfo | undefined;
    const info: Tampering["info"] = (_node, told) => {
      first ??= told;
      // At this height, every second answer names a tip that is gone.
      if (told.height !== 8 || ++lies % 2 === 0) return told;
      return { ...told, tip: "ab".repeat(32), lib: hasFinalised ? first.lib : told.lib };
    };
    const { events } = await runVirtually(written, { seed: "pruned", tampering: { info } });
    return events.filter((event) => event.type === "node.contradiction").length;
  };
  assert.equal(await contradictions(true), 0);
  assert.ok((await contradictions(false)) > 0);
});
