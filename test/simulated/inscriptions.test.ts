import assert from "node:assert/strict";
import test from "node:test";
import { one, scenario } from "../../lib/index.ts";
import { simulate } from "../support/simulate.ts";

test("every inscription is delivered even though nodes are restarted and killed", async () => {
  const plan = scenario("inscriptions")
    .topologyWith((t) => t.networkFull().validators(3))
    .inscriptionsWith((messages) => messages.rate(3).size(200))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ at: "8s", targets: one() }).kill({ at: "40s", for: "10s", targets: one() }))
    .withRunDuration("80s")
    .build();
  const { report } = await simulate(plan, { seed: "inscriptions" });
  assert.equal(report.verdict, "passed", `${report.why} ${JSON.stringify(report.errors)}`);
  const { figures } = report.expectations.find(({ expectation }) => expectation === "transaction-inclusion") ?? {};
  assert.deepEqual([figures?.["planned"], figures?.["final"]], [109, 109]);
});
