import assert from "node:assert/strict";
import { it } from "node:test";
import { otherKind } from "../../../lib/nodes/other-kind.ts";

const tip = { lib: "00", tip: "11", slot: 5, height: 2 };
const flat = JSON.stringify({ ...tip, mode: "Online" });
const logos = [
  JSON.stringify({ cryptarchia_info: tip, mode: { Started: "Online" } }),
  JSON.stringify({ cryptarchia_info: { ...tip, state: "Online" }, phase: "Following" }),
];

it("nomos-run detects a wrong node kind from the node's response", () => {
  for (const answer of logos) {
    assert.equal(otherKind("reference", answer), "logos");
    assert.equal(otherKind("logos", answer), null);
  }
  assert.equal(otherKind("logos", flat), "reference");
  assert.equal(otherKind("reference", flat), null);
});

it("nomos-run suggests no node kind if the response isn't from a node", () => {
  for (const answer of ["<html>", "", "null", "[]", '{"status":"ok"}', '{"cryptarchia_info":null}']) {
    assert.equal(otherKind("reference", answer), null, answer);
    assert.equal(otherKind("logos", answer), null, answer);
  }
});
