import assert from "node:assert/strict";
import test from "node:test";
import { methodHint } from "../../../lib/scenario/builder/method-names.ts";

test("calling a method on the wrong builder names the right builder, and a misspelt method gets a suggestion", () => {
  assert.equal(methodHint("maxUnavailable"), "maxUnavailable is a method of the builder of chaosWith(...). ");
  assert.equal(methodHint("flws"), "Did you mean flaws? ");
});
