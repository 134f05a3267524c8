import assert from "node:assert/strict";
import test from "node:test";
import { refusalOf } from "../../../../lib/plan/written.ts";
import { Glossary, PHRASES } from "../../../../lib/scenario/gherkin/glossary.ts";
import { type FeatureTable } from "../../../../lib/scenario/gherkin/own-phrases.ts";
import { isForeign } from "../../../../lib/scenario/gherkin/plans.ts";
import { lastWritten } from "../../../../lib/scenario/gherkin/write-ahead-log.ts";
import { FILE, planOf, plansOf, TWO_WALLETS } from "../../../support/features.ts";

const ONE_NODE = ["I have a cluster with capacity of 1 nodes", 'I start node "A"'];

function problemOf(lines: readonly string[]) {
  const [problem, ...others] = refusalOf(planOf(lines))?.problems ?? [];
  assert.ok(problem, "the scenario was accepted");
  assert.deepEqual(others, []);
  return problem;
}

test("no two built-in Gherkin step definitions match the same step", () => {
  const glossary = new Glossary({}, "phrases.ts");
  for (const { text } of Object.values(PHRASES).flat()) {
    const sentence = text
      .replace(/\{(int|amount)\}/g, "3")
      .replace(/\{\w+\}/g, '"X"')
      .replace(/\/\S+|\(.*\)/g, "");
    assert.deepEqual(
      glossary.matches(sentence).map(({ phrase }) => phrase.text),
      [text],
    );
  }
});

test("the plan for a feature file uses the same chain settings, Blend providers and wallets as the node's own Cucumber tests", () => {
  const { document, sites } = planOf([...TWO_WALLETS, 'I start peer node "EXTRA" connected to node "B"']);
  assert.deepEqual(document.consensus, { slotMs: 1_000, k: 20, f: 0.1 });
  assert.deepEqual([document.topology.validators, document.topology.stakes], [3, { 2: 1 }]);
  assert.deepEqual([document.chain?.blend?.providers, document.chain?.blend?.layers], [2, 3]);
  assert.deepEqual(document.wallets.named, [
    { name: "RICH", notes: [5_000, 5_000] },
    { name: "POOR", notes: [] },
  ]);
  assert.deepEqual(document.wallets.ofNodes, [10_000]);
  assert.equal(sites.get("topology.validators"), `${FILE}:6`);
});

test("a feature file's overrides apply to the consensus, the deployment file and the nodes that start after them", () => {
  const { document } = planOf([
    'I have deployment config override "time.slot_duration" as "seconds(3)"',
    'I have deployment config override "cryptarchia.slot_activation_coeff.numerator" as "30"',
    'I have deployment config override "cryptarchia.slot_activation_coeff.denominator" as "40"',
    'I have deployment config override "mempool.topic" as "news"',
    ...ONE_NODE,
    'I have user config override "net.pause" as "seconds(1.5)"',
    'I have user config override "net.tries" as "5"',
    'I start node "B"',
  ]);
  assert.deepEqual(document.consensus, { slotMs: 3_000, k: 20, f: 0.75 });
  assert.deepEqual(document.chain, { deploymentPatch: { mempool: { topic: "news" } } });
  assert.deepEqual(document.topology.configPatches, { 1: { net: { pause: "1.500000000", tries: 5 } } });
});

test("a timed run in a feature file becomes a plan with traffic and without steps", () => {
  const { document, customs } = planOf([
    "topology has 3 validators",
    "run duration is 90 seconds",
    "wallets total funds is 4000 split across 40 users",
    "transactions rate is 2 per block",
    "expect consensus liveness",
    "run scenario",
    "scenario should succeed",
  ]);
  assert.deepEqual([document.topology.validators, document.durationMs, document.wallets.count], [3, 90_000, 40]);
  assert.deepEqual(
    document.workloads.map(({ kind, options }) => [kind, options["rate"]]),
    [["transactions", 2]],
  );
  assert.ok(document.expectations.some(({ kind }) => kind === "liveness"));
  assert.equal(customs.steps, undefined);
});

test("an undefined Gherkin step is refused with its line, the closest known step and a suggested definition", () => {
  const { code, at, hint, toPaste } = problemOf([...ONE_NODE, 'node "A" is at hight 5 in 9 seconds']);
  assert.deepEqual([code, at], ["NR-FEATURE-UNKNOWN", `${FILE}:5`]);
  assert.match(hint, /nearest phrase is: node \{node\} is at height \{int\} in \{int\} seconds/);
  assert.equal(
    toPaste?.[0],
    '"node {string} is at hight {int} in {int} seconds": async ({ expect }: FeatureWorld, text1: string, int1: number, int2: number) => {',
  );
});

for (const [what, lines, line, message] of [
  ["a node that no sentence has started", [...ONE_NODE, 'I stop node "AA"'], 5, /no running node "AA"/],
  ["a mistyped wallet", [...TWO_WALLETS, 'wallet "RICK" has exactly 1 LGO in 1 seconds'], 11, /no wallet "RICK"/],
  ["a mistyped transaction", [...ONE_NODE, 'transaction "T" is not included in 1 seconds'], 5, /no transaction "T"/],
  [
    "a mistyped snapshot",
    [
      ...ONE_NODE,
      'I create a snapshot "ONE" of node "A"',
      'I will initialize started nodes from snapshot "ONF" source node "A"',
    ],
    6,
    /no snapshot "ONF"/,
  ],
  ["a node that starts twice", [...ONE_NODE, 'I start node "A"'], 5, /already been started/],
  ["a second life without a snapshot", [...ONE_NODE, "I stop all nodes", 'I start node "A"'], 6, /has run before/],
  ["a start without a cluster", ['I start node "A"'], 3, /no cluster/],
  [
    "a change of the genesis after a start",
    [...ONE_NODE, "no nodes are declared as blend providers"],
    5,
    /already started/,
  ],
  ["a negative number", [...ONE_NODE, 'node "A" is at height -1 in 9 seconds'], 5, /whole number from 0/],
  ["a table that the phrase doesn't take", [...ONE_NODE, "| a |"], 4, /takes no table/],
  ["a table with other columns", [TWO_WALLETS[0], "| account |", "| 1 |"], 3, /the columns account/],
  ["a number with a separator", [TWO_WALLETS[0], TWO_WALLETS[1], "| 1 | 1 | 1,000 |"], 3, /token_amount must be/],
  [
    "peers that wait for each other",
    [...TWO_WALLETS.slice(0, 6), "| A | 1 | X | B |", "| B | 2 | Y | A |"],
    7,
    /each waits/,
  ],
  ["a scenario that only declares", [ONE_NODE[0] as string], 2, /no sentence of the scenario does anything/],
  ["a timed run beside steps", ["run duration is 9 seconds", ...ONE_NODE], 2, /would have no effect/],
  [
    "a value that the builder refuses",
    ["the cluster uses cryptarchia security parameter 0", ...ONE_NODE],
    3,
    /securityParam/,
  ],
] as const) {
  test(`in a feature file, ${what} is refused at its line`, () => {
    const problem = problemOf(lines);
    assert.equal(problem.at, `${FILE}:${line}`);
    assert.match(problem.message, message);
  });
}

test("a feature file is refused if the Gherkin parser would ignore a part of it", () => {
  const start = ONE_NODE.map((line) => `Given ${line}`).join("\n");
  const refusals = [
    [`Feature: F\nScenario: S\ngiven we use IBD peers\n${start}`, /a\.feature:3.*\n.*reads it as a description/],
    [`Feature: F\nSenario: S\n${start}`, /a\.feature:3.*\n.*reads it as a description/],
    [`Feature: F\nScenario Outline: S\n${start}\nExamples:\n| n |`, /a\.feature:2.*\n.*has no example/],
    ["Feature: F", /has no scenario/],
    [`Feature: F\nScenario: S\n${start}\nwhen it rains`, /a\.feature:5.*\n.*not Gherkin/],
  ] as const;
  for (const [text, message] of refusals) assert.throws(() => plansOf(text), message);
});

test("Gherkin scenarios get distinct names even if their titles are equal or have no usable characters", () => {
  const start = ONE_NODE.map((line) => `Given ${line}`).join("\n");
  const text = ["Café, twice!", "Café, twice!", "節點", "Default"].map((title) => `Scenario: ${title}\n${start}`);
  const names = plansOf(`Feature: F\n${text.join("\n")}`).map(({ document }) => document.name);
  assert.deepEqual(names, ["cafe-twice", "cafe-twice-2", "scenario", "default-2"]);
});

test("custom step definitions are validated, and two that match the same Gherkin step are refused", () => {
  assert.throws(() => planOf(ONE_NODE, { "a {colour}": () => 1 }), { code: "NR-FEATURE-PHRASE" });
  assert.throws(() => planOf(ONE_NODE, { a: { runs: () => 1 } as never }), { code: "NR-FEATURE-PHRASE" });
  const plan = planOf([...ONE_NODE, "5 cats"], { "{int} cats": () => 1, "{word} cats": () => 1 });
  assert.match(refusalOf(plan)?.message ?? "", /two phrases match/);
});

test("a feature file is treated as another tool's only if it has no known step", () => {
  const foreign = (text: string) => isForeign(FILE, text, new Glossary({}, "phrases.ts"));
  assert.ok(foreign("Feature: Login\nScenario: S\nGiven I open the page"));
  assert.ok(foreign("<feature id='eclipse'/>"));
  assert.ok(!foreign("Feature: F\nScenario: S\nGiven I open the page\nThen I stop all nodes"));
  assert.ok(!foreign("Faeture: F\nThen I stop all nodes"));
  assert.ok(!foreign("Feature: F\nScenario Outline: S\nGiven topology has <n> validators\nExamples:\n| n |\n| 2 |"));
});

test("the last value of a key is read from a node's write-ahead log, even if the record spans two blocks of the log", () => {
  const component = (bytes: Buffer) =>
    Buffer.concat([Buffer.of(0, 0, 0, 0, bytes.length & 255, bytes.length >> 8, 1), bytes]);
  const early = component(Buffer.from("\x03key\x03old"));
  const late = Buffer.concat([Buffer.from("\x03key"), Buffer.of(0x80, 0x80, 0x02), Buffer.alloc(32_768, "n")]);
  const fits = 32_768 - early.length - 7;
  const log = Buffer.concat([early, component(late.subarray(0, fits)), component(late.subarray(fits))]);
  assert.equal(lastWritten(early, "key")?.toString(), "old");
  assert.equal(lastWritten(log, "key")?.toString(), "n".repeat(32_768));
  assert.equal(lastWritten(log.subarray(0, -1), "key"), undefined);
  assert.equal(lastWritten(log, "other"), undefined);
});

test("a Gherkin scenario keeps its title, tags, lines and requirements, and an example inherits them from its outline", () => {
  const text = `@a
Feature: F
  @b(1,2)
  Scenario Outline: Prices
    Given I have a cluster with capacity of <n> nodes
    And I start node "A"
    Then gas prices on node "A" equal the genesis gas prices
    @c
    Examples:
      | n |
      | 2 |`;
  const { title, tags, needs, spans = [] } = plansOf(text)[0]?.marks ?? {};
  assert.deepEqual([title, tags, needs], ["Prices (2)", ["@a", "@b(1,2)", "@c"], [{ nodeKind: ["logos"] }]]);
  assert.deepEqual(
    spans.map(({ from, to }) => [from, to]),
    [
      [11, 11],
      [3, 7],
      [8, 10],
    ],
  );
});

test("an unsupported Gherkin scenario is skipped, or refused if the user selects it explicitly", () => {
  const plan = planOf(["we join an external network", "a sentence that only Rust knows"]);
  assert.deepEqual(plan.marks?.skips, [{ reason: "it needs a public network", when: {} }]);
  assert.match(refusalOf(plan)?.message ?? "", /can't run, because it needs a public network/);
});

test("an invalid Gherkin scenario has no requirements, so that it is refused instead of skipped", () => {
  const plan = planOf([...ONE_NODE, 'gas prices on node "A" equal the genesis gas prices', "a typo"]);
  assert.deepEqual([plan.marks?.needs, refusalOf(plan)?.problems.length], [[], 1]);
});

test("the funds in a feature file's timed run are converted from the unit LGO, so that its wallets don't outweigh the stakes of real nodes", () => {
  const tokens = (funds: number, users: number) => {
    const wallets = `wallets total funds is ${funds} split across ${users} users`;
    const lines = ["topology has 2 validators", "run duration is 60 seconds", wallets, "run scenario"];
    return planOf(lines).document.wallets?.totalFunds;
  };
  assert.deepEqual([tokens(2_000_000_000, 40), tokens(2_000_000_000, 400), tokens(900, 40)], [20_000, 40_000, 900]);
});

const outline = (first: string, table = "| n |\n| 7 |") =>
  `Feature: F\nScenario Outline: S\n${first}\n${ONE_NODE.map((line) => `And ${line}\n`).join("")}Examples:\n${table}`;

for (const [what, text, line, message] of [
  ["a number's placeholder after a wrong keyword", outline("Gven topology has <n> validators"), 3, "a description"],
  ["a whole sentence from the examples", outline("given <n>", "| n |\n| we use IBD peers |"), 3, "a description"],
  ["a mistyped outline", "Feature: F\nSenario Outline: S\nGiven topology has <n> validators", 3, "a description"],
  ["a keyword with a colon", outline("Given:it rains"), 3, "a description"],
  ["a typo in both keyword and sentence", outline("Gven we use IBD pears"), 3, "a description"],
  ["a second column of the same name", outline("", "| n | n |\n| 1 | 2 |"), 7, "two columns"],
  ["a cell without its closing bar", outline("", "| n |\n| 1 | 2"), 8, "after the last"],
  ["a column whose placeholder is mistyped", outline('Given I start node "<m>"'), 3, "no column for <m>"],
] as const) {
  test(`text that Gherkin would silently drop is refused: ${what}`, () => {
    assert.throws(() => plansOf(text), new RegExp(`a\\.feature:${line}.*\\n.*${message}`));
  });
}

test("a Gherkin description may contain placeholders, and a table row may end with a comment", () => {
  assert.equal(plansOf(outline("Note: it starts <n> nodes", "| n |\n| 1 | # the least")).length, 1);
});

test("a number in a Gherkin step reaches its definition unrounded, or is refused", () => {
  const refusal = (type: string, number: string) =>
    refusalOf(planOf([...ONE_NODE, `pay ${number}`], { [`pay {${type}}`]: () => undefined }))?.message ?? "";
  for (const type of ["int", "long", "float", "double"])
    assert.match(refusal(type, "-18014398509481985"), /feature:5.*-18014398509481985 .* rounded/s, type);
  assert.match(refusal("float", "1.000000000000000001"), /rounded/);
  assert.match(refusal("int", "1000000000000000100"), /rounded/);
  for (const number of ["0.10", "-.5", "007", "0", "0.00000001"]) assert.equal(refusal("float", number), "");
  assert.equal(refusal("biginteger", "18014398509481985"), "");
  for (const value of ["18014398509481985", "[1, 18014398509481985]"]) {
    const { message } = problemOf([`I have user config override "a.b" as "${value}"`, ...ONE_NODE]);
    assert.match(message, /18014398509481985 .* rounded/);
  }
});

test("a Gherkin step definition's plan function can't return \"pending\" or use await, and a data table can't repeat a column name", () => {
  const refusal = (plan: (scenario: unknown, ...values: never[]) => unknown, ...table: string[]) =>
    refusalOf(planOf([...ONE_NODE, "it rains", ...table], { "it rains": { plan } }))?.message ?? "";
  assert.match(
    refusal(() => "pending"),
    /returned "pending"/,
  );
  assert.match(
    refusal(async () => await Promise.resolve()),
    /can't use await/,
  );
  assert.equal(
    refusal(async () => Promise.resolve()),
    "",
  );
  const configure = async () => await Promise.resolve();
  assert.match(
    refusal(() => configure()),
    /can't use await/,
  );
  assert.match(
    refusal(() => Promise.resolve("pending")),
    /returned "pending"/,
  );
  assert.match(
    refusal((_, table: FeatureTable) => table.hashes(), "| a | a |", "| 1 | 2 |"),
    /two columns/,
  );
});
