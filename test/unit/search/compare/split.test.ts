import assert from "node:assert/strict";
import test from "node:test";
import { causesSplit, followsSplit, refusalIn } from "../../../../lib/search/compare/split.ts";
import { nameOf, observationsOf } from "../../../../lib/search/triage/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { astray, caused, type Script } from "../../../support/failures.ts";

const DRIVE_AT_MS = 8_000;

const failure = (bug: string, script: Script) => ({
  ...{ expectation: bug, finding: "", summary: "" },
  ...caused({ bug, driveAtMs: DRIVE_AT_MS, ...script }),
});

/** The errors of a real run whose chains parted after 30 s, each with its time and the builds that logged it. */
const ERRORS: readonly (readonly [stem: string, atMs: number, ...isNew: boolean[]])[] = [
  ["no declaration", 20_000, true],
  ["parent missing", 30_010, false, true],
  ["Error processing reconstructed block: InvalidSignature", 30_020, false],
  ["Failed to process block: InvalidSignature", 30_030, false],
  ["Start block not found", 67_000, false],
];

function trialWith(errors: typeof ERRORS): Trial {
  const logged = errors.flatMap(([stem, , ...builds]) => builds.map((isNew) => ({ stem, isNew })));
  return {
    failures: [
      failure("astray", { identity: astray(), node: "a", atMs: 66_000 }),
      failure("early astray", { identity: astray(), node: "b", atMs: 15_000 }),
      failure("invalid", { rule: "wrong-included", atMs: 30_000 }),
      failure("later invalid", { rule: "fee-too-low", atMs: 66_000 }),
    ],
    leads: errors.map(([stem, atMs]) => ({ id: stem, stem, kind: "error", atMs: atMs - DRIVE_AT_MS })),
    run: { coverage: {}, observed: { forkedAtMs: 30_000, errors: logged } },
  } as unknown as Trial;
}

test("a chain split begins at the first block that differs, whatever time is recorded for the nodes' failures", () => {
  const trial = trialWith(ERRORS);
  const others = observationsOf(trial).filter((one) => !followsSplit(trial, one));
  assert.deepEqual(
    others.map((one) => [nameOf(one), causesSplit(trial, nameOf(one))]),
    [
      ["finding invalid", true],
      ["lead no declaration", false],
    ],
  );
});

test("a chain split's reason is the first later error that only one build logs, ignoring errors that runs of only the old build log too", () => {
  const trial = trialWith(ERRORS);
  assert.deepEqual(refusalIn(trial, []), { said: "Failed to process block: InvalidSignature", saidBy: "old" });
  assert.equal(refusalIn(trial, [trialWith(ERRORS.slice(0, -1))]).said, "Start block not found");
});
