import test from "node:test";
import { repeats } from "../support/repeats.ts";
import { endWithHidingNodes, endWithStarvedGuardian } from "./hard-series.ts";
import { killGuardianFirst, killRunner } from "./kill-series.ts";

const RUNNER_KILLS = repeats({ usual: 5, thorough: 25 });
const GUARDIAN_KILLS = repeats({ usual: 2, thorough: 5 });
const HARD_ENDS = 3;

test("a run killed at a random moment leaves no processes behind", async (t) => {
  for (let n = 0; n < RUNNER_KILLS; n++) await t.test(`kill ${n}`, (inner) => killRunner(inner, n));
});

test("nothing leaks when the runner and the guardian are killed together; if the guardian's backup dies too, clean removes the nodes", async (t) => {
  for (let n = 0; n < GUARDIAN_KILLS; n++) await t.test(`kill ${n}`, (inner) => killGuardianFirst(inner, n));
});

test("ps lists all leftovers of a run whose guardian is starved of CPU", async (t) => {
  for (let n = 0; n < HARD_ENDS; n++) await t.test(`end ${n}`, (inner) => endWithStarvedGuardian(inner, "gate", n));
});

test("nodes that clear their environment are still found and removed", async (t) => {
  for (let n = 0; n < HARD_ENDS; n++) await t.test(`end ${n}`, (inner) => endWithHidingNodes(inner, "gate", n));
});
