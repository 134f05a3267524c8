import assert from "node:assert/strict";
import test from "node:test";
import { methodHint } from "../../../lib/scenario/builder/method-names.ts";

test("a method of another builder is told where it belongs, and a misspelt one gets a suggestion", () => {
  assert.equal(methodHint("maxUnavailable"), "maxUnavailable is a method of the builder of chaosWith(...). ");
  assert.equal(methodHint("flws"), "Did you mean flaws? ");
});
