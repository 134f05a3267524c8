import assert from "node:assert/strict";
import { copyFileSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readEvents, readReport, scenario } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { nothingLeft, SOON_GONE_MS } from "../engine-fixture.ts";

const CUT = `import { scenario } from "nomos-run";
import { etcd, puts } from "./kind.ts";
export default scenario("cut").topologyWith((t) => t.nodes(3)).withNodeKind(etcd).enableNodeControl().withWorkload(puts)
  .chaosWith((chaos) => chaos.partition({ at: "3s", for: "6s", targets: "validator-1" })).withRunDuration("23s").build();
`;

test(
  "an etcd cluster in containers survives a partition",
  {
    skip: !existsSync("/usr/bin/etcd") && "needs etcd",
  },
  (t) =>
    undisturbed(t, async (cwd) => {
      copyFileSync(scenario("custom-node-kind"), join(cwd, "kind.ts"));
      writeFileSync(join(cwd, "cut.scenario.ts"), CUT);
      const { code, stdout, stderr } = await nomosRun(t, ["cut.scenario.ts", "--deployer", "compose"], { cwd });
      assert.equal(code, 0, `${stdout}\n${stderr}`);
      const folder = latestRun(cwd);
      const { runId, verdict, inventory } = readReport(folder);
      assert.deepEqual([verdict, inventory.removed], ["passed", inventory.created]);
      const seen = readEvents(folder).flatMap((event) => (event.type === "fault.effective" ? [event.seen] : []));
      assert.match(seen.join(), /^\d+ packets dropped by the kernel over 4 links$/);
      // A request to the partitioned member must not block the other writes. Otherwise its timeouts would look like an
      // outage of the whole cluster.
      const writes = readEvents(folder).flatMap((event) =>
        event.type === "observation" && event.by === "puts" ? [event.data as { n: number; why?: string }] : [],
      );
      const overtaken = writes.filter(
        ({ n, why }, i) => why && writes.slice(0, i).some((one) => !one.why && one.n > n),
      );
      assert.ok(overtaken.length > 0, "no write was acknowledged while another waited for the cut member");
      await nothingLeft(runId, SOON_GONE_MS);
    }),
);
