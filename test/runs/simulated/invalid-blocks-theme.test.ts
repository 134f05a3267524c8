import assert from "node:assert/strict";
import test from "node:test";
import { calmNetwork } from "../../../lib/search/explore/subject.ts";
import { documentOf } from "../../../lib/search/generate/document.ts";
import { drawScenario } from "../../../lib/search/generate/draw.ts";
import { spaceOf } from "../../../lib/search/generate/space.ts";
import { smallestSpace } from "../../../lib/search/generate/themes/smallest.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed } from "../../support/steps.ts";
import { plannerOf, registry } from "../../unit/search/support.ts";

const { written } = calmNetwork({ drawnSeed: "1" }, registry);
const planner = plannerOf(written);
const calm = planner.resolve(written.document);
const space = spaceOf(documentOf(calm.plan, undefined, registry), calm, {}, true);

for (const [form, drawn] of Object.entries({ smallest: smallestSpace(space, calm), usual: space })) {
  test(`healthy nodes pass the ${form} form of the theme invalid-blocks, with every case tested`, async () => {
    const { document, themes } = drawScenario(drawn, { family: "1", trial: "1" }, planner, ["invalid-blocks"]);
    assert.deepEqual(themes, ["invalid-blocks"]);
    const run = await simulate({ ...written, document }, { seed: "1" });
    assertPassed(run);
    assert.ok(run.events.some((event) => event.type === "peer.tried" && event.case === "false-leader-proof"));
  });
}
