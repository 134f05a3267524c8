import assert from "node:assert/strict";
import test from "node:test";
import { repeats } from "../../../support/repeats.ts";
import { thingsInEngine } from "../engine-fixture.ts";
import { killGuardianFirst, killRunner, killWhenThereIs, killWhileImageIsMade } from "../kill-series.ts";

/** `scripts/soak compose-kills` sets a higher number. */
const RUNNER_KILLS = Number(process.env["NOMOS_RUN_TEST_KILLS"] ?? repeats({ usual: 2, thorough: 5 }));
const GUARDIAN_KILLS = 1;

test("the guardian process removes a run in containers after its runner is killed at a random moment", async (t) => {
  const ids: string[] = [];
  for (let n = 0; n < RUNNER_KILLS; n++) {
    await t.test(
      `a runner killed at a random moment leaves no containers (attempt ${n})`,
      async (inner) => void ids.push((await killRunner(inner, n)) ?? "none"),
    );
  }
  // Check again for leftovers: Docker requests that were still pending during a cleanup have finished by now.
  for (const id of ids) assert.deepEqual(await thingsInEngine(id), []);
});

for (const kind of ["network", "container"] as const) {
  test(`the guardian process removes a run after its runner is killed when the first ${kind} appears`, (t) =>
    killWhenThereIs(t, kind));
}

test("no partial image is left after the runner is killed during an image build", (t) => killWhileImageIsMade(t));

test("ps lists and clean removes a run in containers whose guardian was killed before its runner", async (t) => {
  for (let n = 0; n < GUARDIAN_KILLS; n++)
    await t.test(`a run is cleaned up after its guardian is killed first (attempt ${n})`, (inner) =>
      killGuardianFirst(inner, n),
    );
});
