import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { undisturbed } from "../../../support/undisturbed.ts";
import { CALM, passes, threeNodes } from "../cluster-fixture.ts";

test("a wiped node resyncs on a new volume, and a late joiner starts in a new pod", (t) =>
  undisturbed(t, async (cwd) => {
    // With five nodes, the wipe leaves a majority even if the pod of the joiner is still starting.
    const calls = `.topologyWith((t) => t.validators(5)).withKubernetes({ outages: "pod" }).enableNodeControl().withRunDuration("280s")
      .chaosWith((chaos) => chaos.join({ at: "4s", targets: "validator-3" }).wipe({ at: "110s", for: "4s", targets: "validator-1" }))`;
    const { events, stdout, folder } = await passes(t, cwd, [threeNodes(cwd, calls), ...CALM]);
    const seen = events.flatMap((event) => (event.type === "fault.effective" ? [event.seen] : []));
    assert.match(seen.join("\n"), /^validator-1 has processed \d+ blocks since its start/m);
    assert.match(stdout, /kubernetes: context \S+ \(https:\S+, v1\.\S+\), new namespace nomos-run-/);
    const first = (wanted: string) => events.findIndex(({ type }) => type === wanted);
    assert.ok(first("task.note") < first("inventory.created"), "the context is shown before anything is created");
    assert.equal(readdirSync(join(folder, "logs")).length, 5);
  }));
