import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { calmNetwork } from "../../../lib/search/explore/subject.ts";
import { documentOf } from "../../../lib/search/generate/document.ts";
import { drawScenario } from "../../../lib/search/generate/draw.ts";
import type { Planner } from "../../../lib/search/generate/planner.ts";
import { scenarioSource } from "../../../lib/search/generate/print.ts";
import { spaceOf } from "../../../lib/search/generate/space.ts";
import { FIRST_ROUND } from "../../../lib/search/generate/themes/opening.ts";
import { smallestSpace } from "../../../lib/search/generate/themes/smallest.ts";
import { THOROUGH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { registry } from "../../unit/search/support.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/** Returns the scenario that a search of logos nodes runs for this theme in its first round. */
function firstTrial(): string {
  const given = { drawnSeed: "1", nodeKind: "logos" };
  const { written, settings } = calmNetwork(given, registry);
  const calm = resolve(written, settings, registry);
  const planner: Planner = {
    resolve: (document, options) => resolve({ ...written, document }, { ...given, ...options }, registry),
    kindOf: () => must(registry.nodeKinds.get("logos"), "the node kind"),
  };
  const space = smallestSpace(spaceOf(documentOf(calm.plan, undefined, registry), calm, {}, false), calm);
  const mix = FIRST_ROUND.find((names) => names.includes("saved-state"));
  return scenarioSource(drawScenario(space, { family: "1", trial: "1" }, planner, mix).document, [], null);
}

async function run(t: TestContext, STAND_IN_CHANGE: string) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "trial.scenario.ts"), firstTrial());
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_CHANGE });
  const { stdout, stderr } = await nomosRun(t, ["trial.scenario.ts", "--node-bin", node, ...STEADY_CLOCK], { cwd });
  const folder = latestRun(cwd);
  const { verdict, expectations } = readReport(folder);
  const found = expectations.flatMap(({ violations = [] }) => violations.map(({ kind, node }) => `${kind} ${node}`));
  return { output: stdout + stderr, verdict, found, events: readEvents(folder) };
}

describe('the first trial of the search theme "saved-state"', { concurrency: 2 }, () => {
  it('a healthy node passes a trial of the search theme "saved-state", which spends an unlocked note and a reward', async (t) => {
    const { verdict, events, output } = await run(t, "");
    assert.equal(verdict, "passed", output);
    const done = events.flatMap((event) =>
      event.type === "action.ended" && event.outcome === "done" ? event.action["kind"] : [],
    );
    for (const kind of ["unlock", "reward", "withdrawal", "funded"]) assert.ok(done.includes(kind), `${kind}: ${done}`);
  });

  it('a trial of the search theme "saved-state" detects a node with the planted bug wallet-keeps-locks', async (t) => {
    const { found, output } = await run(t, "wallet-keeps-locks");
    assert.ok(found.includes("unlocked-note-unusable validator-2"), output);
  });

  it("a wallet that refuses every payment isn't blamed for a lock", async (t) => {
    const { found, events, output } = await run(t, "stops-funding");
    const isSpending = (what: string) => what === "a transfer of a note whose lock has ended";
    assert.ok(
      events.some((event) => event.type === "operation.made" && isSpending(event.what)),
      output,
    );
    assert.ok(!found.includes("unlocked-note-unusable validator-2"), output);
  });

  // These bugs depend on the slots that the nodes win, so some runs can't show them.
  for (const [change, finding] of [
    ["forgets-epoch-bytes", "prices-differ validator-2"],
    ["forgets-vouchers", "reward-lost validator-2"],
    ["forgets-mempool", "mempool-lost validator-2"],
  ] as const) {
    it(
      `a trial of the search theme "saved-state" detects a node with the planted bug ${change}`,
      THOROUGH,
      async (t) => {
        const { found, output } = await run(t, change);
        assert.ok(found.includes(finding), output);
      },
    );
  }
});
