import assert from "node:assert/strict";
import test from "node:test";
import { didYouMean, nearestOrAll } from "../../../lib/plan/nearest.ts";

const NAMES = ["agreement", "liveness", "fair-share", "transaction-inclusion"];

test("name suggestions are offered for typos, but not for unrelated words", () => {
  for (const [written, meant] of [
    ["livenes", "liveness"],
    ["Liveness", "liveness"],
    ["livneess", "liveness"],
    ["inclusion", "transaction-inclusion"],
    ["agreements", "agreement"],
  ]) {
    assert.equal(didYouMean(written ?? "", NAMES), `Did you mean ${meant}? `);
  }
  for (const written of ["x", "quick", "constructor", "__proto__", "whatever", ""]) {
    assert.equal(didYouMean(written, NAMES), "", written);
  }
  assert.equal(didYouMean("fro", ["at", "for", "every"]), "Did you mean for? ");
  assert.equal(didYouMean("anything", []), "");
});

test("suggestions for flags ignore the leading dashes", () => {
  const flags = ["--keep", "--duration", "-f", "-h"];
  assert.equal(didYouMean("--seed", flags), "");
  assert.equal(didYouMean("-x", flags), "");
  assert.equal(didYouMean("--durations", flags), "Did you mean --duration? ");
});

test("suggestions for file names ignore the extension", () => {
  const files = ["smoke.scenario.ts", "chaos.scenario.ts"];
  assert.equal(nearestOrAll("smok.scenario.ts", files), "Did you mean smoke.scenario.ts?");
  assert.equal(nearestOrAll("mine.scenario.ts", files), "Available: smoke.scenario.ts, chaos.scenario.ts.");
  assert.equal(nearestOrAll("chaos.ts", files, " in /here"), "Did you mean chaos.scenario.ts in /here?");
});

test("without a close match, the hint lists the candidates and truncates a long list", () => {
  assert.equal(nearestOrAll("x", ["validator-0"]), "Available: validator-0.");
  const many = Array.from({ length: 30 }, (_, i) => `validator-${i}`);
  assert.equal(nearestOrAll("x", many), `Available: ${many.slice(0, 12).join(", ")} and 18 more.`);
});
