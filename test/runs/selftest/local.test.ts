import assert from "node:assert/strict";
import test from "node:test";
import { scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { selftest, wrong } from "./run-selftest.ts";

test("the selftest catches misbehaviour on real processes", async (t) => {
  const names = variants({ usual: ["equivocate"], thorough: ["lie-about-height"] });
  const { code, cases } = await selftest(t, scratch(t), ...names, "--deployer", "local");
  assert.deepEqual(wrong(cases), []);
  assert.equal(code, 0);
});
