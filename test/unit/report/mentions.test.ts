import assert from "node:assert/strict";
import test from "node:test";
import { mentionFinder } from "../../../lib/report/page/mentions.ts";

test("the HTML report links ids and the run's own names, but no part of a longer word", () => {
  const whole = "chaos 12 hit validator-1, validator-10, db.a and dbxa at 27479a06ff in run sim-27479a06ee";
  const found = (names: readonly string[]) => {
    const parts = mentionFinder(names)(whole);
    assert.equal(parts.map(({ text }) => text).join(""), whole);
    return parts.filter(({ isMention }) => isMention).map(({ text }) => text);
  };
  assert.deepEqual(found(["chaos 1", "chaos 12", "validator-1", "db", "db.a"]), [
    "chaos 12",
    "validator-1",
    "db.a",
    "27479a06ff",
  ]);
  assert.deepEqual(found([]), ["27479a06ff"]);
});
