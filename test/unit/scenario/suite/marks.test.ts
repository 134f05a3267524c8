import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { must } from "../../../../lib/core/errors.ts";
import type { Settings } from "../../../../lib/plan/inputs.ts";
import { readName } from "../../../../lib/plan/read.ts";
import { choiceOf, resolve } from "../../../../lib/plan/resolve.ts";
import { type ScenarioBuilder, scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { factsOf, holds, missingNeeds, skipReason, waitsForBuild } from "../../../../lib/scenario/suite/conditions.ts";
import { countsAs, markedEnd, testFields } from "../../../../lib/scenario/suite/outcome.ts";

const { registry } = builtIn();
const network = (title = "a") => scenario(title).topologyWith((t) => t.validators(2));
const marksOf = (builder: ScenarioBuilder) => must(builder.build().marks, "the marks");
const choice = (settings: Partial<Settings>) =>
  must(choiceOf(network().build(), { drawnSeed: "1", ...settings }, registry), "the choice");
const LOGOS = { nodeKind: "logos", backend: "local", profile: "default" };

test("any text can be a scenario's title, and yields a unique name that is safe for files", () => {
  const titles = [
    "a late node",
    "a, late node",
    "a late node!",
    "節點",
    "节点",
    "../..",
    "x".repeat(64),
    "a\nb",
    "\ud800",
  ];
  const names = titles.map((title) => network(title).build().document.name);
  assert.equal(names[0], "a-late-node");
  assert.equal(new Set(names).size, titles.length);
  for (const name of names) assert.deepEqual(readName("", name), { value: name });
  assert.equal(marksOf(network("節點")).title, "節點");
});

test("titles, tags and conditions don't change the digest of a plan", () => {
  const digest = (builder: ScenarioBuilder) => resolve(builder.build(), { drawnSeed: "1" }, registry).digest;
  const marked = network().title("A title").tag("slow").needs("blend").skip("later").fail("a bug");
  assert.equal(digest(marked), digest(network()));
});

test("an invalid test annotation is refused with its line, even if a valid call follows", () => {
  const wrong: readonly [(s: ScenarioBuilder) => ScenarioBuilder, RegExp][] = [
    [(s) => s.tag("two words").tag("good"), /"two words" is not a tag/],
    [(s) => s.skip(""), /"" is not a reason/],
    [(s) => s.skip("why", { backend: "simm" as never }), /can't be "simm"\n\s+Did you mean sim\?/],
    [(s) => s.skip("why", { verison: "1" } as never), /has no option "verison"/],
    [(s) => s.skip("why", "sim" as never), /"sim" is not a condition/],
    [(s) => s.fail("why", { version: "newer" }), /not a range of versions/],
    [(s) => s.needs("blnd" as never), /Did you mean blend\?/],
    [(s) => s.needs({ nodeKind: "real" }), /Write needs\("real-nodes"\)/],
    [(s) => s.needs({ backend: [] }), /is an empty list/],
  ];
  for (const [mark, says] of wrong) {
    assert.throws(() => mark(network()).build(), says);
    assert.throws(() => mark(network()).build(), /marks\.test\.ts:\d+ {2}NR-PLAN/);
  }
});

test("a test annotation has no effect if its condition is false or undefined", () => {
  assert.deepEqual(marksOf(network().skip("a", false).skip("b", undefined)).skips, []);
  assert.equal(skipReason(marksOf(network().skip("always")), LOGOS), "always");
});

test("a test's unmet requirement is reported with what it needs and what is available", () => {
  const marks = marksOf(network().needs("real-nodes", "blend", "programs"));
  assert.equal(
    missingNeeds(marks, choice({ deployer: "sim" })),
    "it needs real nodes and Blend and programs, but the nodes are embedded and the backend is sim",
  );
  assert.equal(missingNeeds(marks, choice({ nodeKind: "logos" })), undefined);
  const newer = marksOf(network().needs({ version: ">=0.4" }));
  const logos = choice({ nodeKind: "logos" });
  assert.equal(missingNeeds(newer, logos, { version: "0.3.5" }), "it needs version >=0.4, but the nodes have 0.3.5");
  assert.equal(missingNeeds(newer, logos, { version: "0.4.0-rc.1" }), undefined);
  assert.equal(waitsForBuild(newer, factsOf(logos)), true);
});

test("a test that needs eras or open notes is skipped once the build has turned out to lack them", () => {
  const [marks, logos] = [marksOf(network().needs("eras", "open-notes")), choice({ nodeKind: "logos" })];
  assert.equal(waitsForBuild(marks, factsOf(logos)), true);
  assert.equal(missingNeeds(marks, logos, { lacks: ["private-notes"] }), undefined);
  assert.match(missingNeeds(marks, logos, { lacks: ["open-notes"] }) ?? "", /^it needs notes that anyone can read/);
  assert.equal(missingNeeds(marks, logos, { lacks: ["eras"] }), "it needs eras, but this build has none");
  assert.equal(missingNeeds(marks, choice({})), "it needs eras, but the nodes are embedded");
});

test("an unknown node version neither skips a test nor excuses its failure", () => {
  const marks = marksOf(network().skip("old", { version: "<0.4" }).fail("old", { version: "<0.4" }));
  assert.equal(skipReason(marks, LOGOS), undefined);
  assert.deepEqual(testFields(marks, LOGOS), {});
  assert.deepEqual(testFields(marks, { ...LOGOS, version: "0.3.5+3ae4ba9" }), { expectedFailure: { reason: "old" } });
  assert.equal(holds({ version: "*" }, { ...LOGOS, nodeKind: "reference", version: "1.0.0" }), false);
});

test("a test marked .fail passes only if its run fails without errors, and fails if its run passes", () => {
  const counted = (run: Partial<Parameters<typeof markedEnd>[0]>) => {
    const report = { verdict: "failed", errors: [], expectedFailure: { reason: "a bug" }, ...run } as const;
    return countsAs({ ...report, marked: markedEnd(report) });
  };
  assert.equal(counted({}), "passed");
  assert.equal(counted({ verdict: "passed" }), "failed");
  assert.equal(counted({ errors: [{ code: "NR-RUN-LEFTOVER" }] }), "failed");
  for (const verdict of ["inconclusive", "error", "interrupted"] as const) assert.equal(counted({ verdict }), verdict);
  const expectedFailure = { reason: "a bug", expectations: ["steps"] };
  assert.equal(counted({ expectedFailure, decidedBy: ["steps"] }), "passed");
  assert.equal(counted({ expectedFailure, decidedBy: ["steps", "agreement"] }), "failed");
  assert.equal(counted({ expectedFailure, decidedBy: [] }), "failed");
});
