/** Runs the kill series many times: `node --test test/paced/kill.soak.ts`. */
import test from "node:test";
import { wallNow } from "../../lib/host/machine/system-clock.ts";
import { endWithHidingNodes, endWithStarvedGuardian } from "./hard-series.ts";
import { killGuardianFirst, killRunner } from "./kill-series.ts";

const countOf = (variable: string, otherwise: number) => Number(process.env[variable] ?? otherwise);
const RUNNER_KILLS = countOf("NOMOS_RUN_TEST_KILLS", 100);
const GUARDIAN_KILLS = Math.ceil(RUNNER_KILLS / 4);
const STARVED = countOf("NOMOS_RUN_TEST_STARVED", 50);
const HIDING = countOf("NOMOS_RUN_TEST_HIDING", 20);
/** Determines when and how these runs end. */
const SEED = process.env["NOMOS_RUN_TEST_SEED"] ?? `soak-${wallNow()}`;

test("a run killed at a random moment leaves no processes behind", async (t) => {
  for (let n = 0; n < RUNNER_KILLS; n++) await t.test(`kill ${n}`, (inner) => killRunner(inner, n));
});

test("nothing leaks when the runner and the guardian are killed together; if the guardian's backup dies too, clean removes the nodes", async (t) => {
  for (let n = 0; n < GUARDIAN_KILLS; n++) await t.test(`kill ${n}`, (inner) => killGuardianFirst(inner, n));
});

test(`ps lists all leftovers of a run whose guardian is starved of CPU, seed ${SEED}`, async (t) => {
  for (let n = 0; n < STARVED; n++) await t.test(`end ${n}`, (inner) => endWithStarvedGuardian(inner, SEED, n));
});

test(`nodes that clear their environment are still found and removed, seed ${SEED}`, async (t) => {
  for (let n = 0; n < HIDING; n++) await t.test(`end ${n}`, (inner) => endWithHidingNodes(inner, SEED, n));
});
