import assert from "node:assert/strict";
import test from "node:test";
import { findPrlimit } from "../../lib/deployers/local/full-disk.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { runLocally } from "../support/local-cluster.ts";

const skip = findPrlimit() === null && "it needs prlimit";

test("a node process that dies of a full disk and one that loses writes in a power cut both recover", {
  skip,
}, async () => {
  const written = scenario("disks")
    .topologyWith((t) => t.networkFull().validators(5).slotDuration("400ms").securityParam(20))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .maxUnavailable(2)
        .diskFull({ at: "1s", for: "5s", targets: "validator-1" })
        .powerCut({ at: "1s", loses: "2s", for: "1s", targets: "validator-2" }),
    )
    .withRunDuration("14s");
  const { events, verdict, why } = await runLocally(written.build(), { seed: "disks" });
  assert.equal(verdict, "passed", why);
  const ends = events.filter((event) => event.type === "node.ended").filter(({ start }) => start === 1);
  const [full, cut] = ["validator-1", "validator-2"].map((name) => ends.find(({ node }) => node === name));
  assert.deepEqual([full?.allowed, full?.signal, cut?.signal], [true, null, "SIGKILL"]);
  assert.equal(events.filter(({ type }) => type === "fault.healed").length, 2);
});
