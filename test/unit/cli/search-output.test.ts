import assert from "node:assert/strict";
import test from "node:test";
import type { SearchResult } from "../../../lib/cli/search/against.ts";
import { searchOutput } from "../../../lib/cli/search/output.ts";
import { heightOf } from "../../../lib/report/shorten.ts";
import { comparedVerdict, type Entry, joinOutcomes, type Outcome } from "../../../lib/search/compare/outcome.ts";
import { comparisonPage } from "../../../lib/search/compare/text.ts";
import { BROKEN_WAYS, disagreementTitle } from "../../../lib/search/compare/titles.ts";

const SCREEN = { write: () => undefined, columns: () => 100, color: false };
const COUNTS = { hits: 4, repeats: 4, controls: 4 };

function outcomeWith(entries: Entry[], accept: string[] = []): Outcome {
  const counts = { runs: { old: 1, new: 1, mixed: 0 }, uncompared: 0, pairs: [], together: [] };
  return { against: "./main", builds: { old: "a", new: "b" }, accept, entries, doubts: [], trouble: null, ...counts };
}

function linesOf(comparison: Outcome, more = {}): string[] {
  const search = {
    ...{ name: "nodes", seed: "1", seconds: 600, verdicts: { failed: 9, passed: 12 }, failures: [] },
    ...{ themes: { payments: 1, "long-chain": 0 }, leftOut: { blobs: "only embedded nodes get blobs" } },
    ...{ earlier: { trials: 0, themes: [] }, saved: {}, differences: {}, untested: {}, firstError: null },
    ...{ rules: {}, ...more },
  };
  const result = { ...search, ...comparedVerdict(comparison), comparison } as unknown as SearchResult;
  return searchOutput(result, false, SCREEN, ".nomos-run/search.html").trim().split("\n");
}

const finding = (number: number, more: Partial<Entry> = {}): Entry => ({
  state: "new",
  name: `finding ${number}`,
  title: `After payment 2 of a reversed chain of 4, a leader leaves valid transaction ${number} of its mempool out of its block`,
  counts: COUNTS,
  path: `nomos-findings/chain-rules-held-transaction-left-out-${number}.md`,
  ...more,
});

const many = (state: Entry["state"]): Entry[] =>
  Array.from({ length: 20 }, (_, i) => ({ state, name: `${state} ${i}`, what: "a long description ".repeat(20) }));

test("a comparison with five new bugs fits one screen, and begins with the failed upgrade and the node's reason", () => {
  const upgrade: Entry = {
    state: "new",
    name: "upgrade",
    title: BROKEN_WAYS.upgrade,
    evidence: "validator-0 ended 0.1s after its upgrade",
    said: "can't read the saved state",
  };
  const bugs = [finding(1), finding(2, { harm: "crash" }), finding(3), finding(4), upgrade];
  const lines = linesOf(outcomeWith([...bugs, ...many("in both"), ...many("differs"), ...many("undecided")]));
  assert.ok(heightOf(lines, 100) <= 34, lines.join("\n"));
  assert.deepEqual(lines.slice(0, 4), [
    "FAILED  5 new bugs, and 20 undecided",
    "",
    "  1  Nodes fail after an upgrade to the new build",
    "     the node logged: can't read the saved state",
  ]);
  assert.match(lines[4] ?? "", /^ {2}2 {2}.* transaction 2 /);
  assert.match(
    lines.join("\n"),
    /besides +20 in both\n +if intended +accept: \["upgrade"\] in .*\n +not tested +long-chain, blobs\n/,
  );
});

test("the verdict is repeated at the end if the bugs push it off the screen", () => {
  const lines = linesOf(outcomeWith(Array.from({ length: 20 }, (_, i) => finding(i))));
  assert.deepEqual([lines[0], lines.at(-1)], ["FAILED  20 new bugs", "FAILED  20 new bugs"]);
  assert.equal(linesOf(outcomeWith([finding(1)])).filter((line) => line.startsWith("FAILED")).length, 1);
});

test("a title with wide characters stays whole and within the screen's columns", () => {
  const lines = linesOf(outcomeWith([finding(1, { title: `The check fails with "${"索引".repeat(32)}"` })]));
  assert.equal(heightOf(lines, 100), lines.length);
  assert.equal(lines.join("").match(/索|引/g)?.length, 64);
});

const TIP: Entry = { state: "undecided", name: "value GET /info tip", symptomOf: "finding 1" };

test("the other symptoms of a bug are counted in the terminal, and named on the comparison's page", () => {
  const outcome = outcomeWith([finding(1, { path: "one.md" }), TIP]);
  const lines = linesOf(outcome);
  assert.equal(lines[0], "FAILED  1 new bug");
  assert.match(lines[4] ?? "", /^ +4 of 4 runs; old build 0 of 4; also seen in 1 other way +one\.md$/);
  const [, list, folded] = comparisonPage(outcome, { trials: 1, themes: {} });
  assert.match(list ?? "", /^1\. \*\*After payment 2 .*Also seen as `value GET \/info tip`/s);
  assert.match(folded ?? "", /^<details>/);
});

test("a symptom gets its own verdict if its bug doesn't fail the comparison", () => {
  const own = outcomeWith([finding(1), TIP]);
  assert.equal(comparedVerdict({ ...own, accept: ["finding 1"] }).verdict, "inconclusive");
  const rare = outcomeWith([finding(1, { state: "undecided", counts: { hits: 0, repeats: 8, controls: 8 } }), TIP]);
  assert.match(
    comparedVerdict(joinOutcomes([rare, { ...outcomeWith([]), oldFaults: ["finding 1"] }])).why,
    /1 undecided: value GET \/info tip; 1 in both/,
  );
});

test("a symptom gets its own entry if another shard saw it without its bug", () => {
  const own = outcomeWith([finding(1), TIP]);
  const alone = outcomeWith([{ state: "undecided", name: TIP.name }]);
  assert.equal(linesOf(joinOutcomes([own, alone]))[0], "FAILED  1 new bug, and 1 undecided");
});

test("the title of a response that differs between builds names the request, the field and both values", () => {
  const title = (topic: "value" | "status", subject: string, values: [string, string]) =>
    disagreementTitle({ topic, subject, values, fails: true, isNoise: false, nodes: ["a", "b"] });
  assert.equal(
    title("value", "GET /channel/{id} threshold", ["3", "1"]),
    "GET /channel/{id} gives threshold 1 instead of 3",
  );
  assert.equal(title("status", "GET /a (old block)", ["200", "404"]), "GET /a (old block) gives 404 instead of 200");
});

test("a symptom named in --accept is listed as accepted, and isn't reported as an unused name", () => {
  const lines = linesOf({ ...outcomeWith([finding(1), TIP]), accept: [TIP.name] }).join("\n");
  assert.match(lines, /besides +1 accepted/);
  assert.doesNotMatch(lines, /unmatched|also seen/);
});

test("a comparison says what went untested because of unknown log wording, even if both builds use that wording", () => {
  const differences = { "the log line for a loaded chain": "no line has it" };
  const rules = { "future-slot": 0, "slot-of-parent": 1, "final-too-early": 0 };
  const outcome = outcomeWith([]);
  const page = comparisonPage(outcome, { trials: 1, themes: {}, differences, rules });
  for (const lines of [linesOf(outcome, { differences, rules }), page]) {
    const text = lines.join(" ").replaceAll(/\s+/g, " ");
    assert.match(text, /not tested, because the log lacks the known words: lost blocks .* and 1 case of the test peer/);
  }
});

test("a field that the new build adds to several responses is one difference, and --accept can still name each response separately", () => {
  const adding = (route: string, what = "adds size"): Entry => ({
    state: "differs",
    name: `fields ${route}`,
    route,
    what,
  });
  const entries = [adding("GET /a"), adding("GET /b"), adding("GET /c"), adding("GET /d", "lacks id")];
  assert.match(
    linesOf(outcomeWith(entries)).join("\n"),
    /2 differences.*differs +fields of 3 answers: adds size, such as in GET \/a\n +fields GET \/d: lacks id\n {2}\S/s,
  );
  const accepting = linesOf(outcomeWith(entries, ["fields GET /a"])).join("\n");
  assert.match(accepting, /1 accepted.*fields of 2 answers: adds size, such as in GET \/b/s);
  assert.doesNotMatch(accepting, /unmatched/);
});

test("no line of a result is wider than the screen, and a bug with a short title has two lines", () => {
  const answers = ["lib-stream height", "channel/{id} transfer_threshold", "blocks/{id} transaction_count"].map(
    (field): Entry => ({
      ...finding(1, { name: `value GET /cryptarchia/${field}`, title: "GET /a gives height 0 instead of 1" }),
      path: "nomos-findings/differences/get-cryptarchia-lib-stream-gives-height.md",
    }),
  );
  const against = "/home/somebody/builds/the-node-before-the-change/target/release/logos-blockchain-node";
  const failed = linesOf({ ...outcomeWith(answers), against });
  const doubtful = linesOf({ ...outcomeWith([]), doubts: ["no trial reached this state; ".repeat(5).trim()] });
  assert.deepEqual(
    [...failed, ...doubtful].filter(({ length }) => length > 100),
    [],
  );
  assert.match(failed[2] ?? "", /^ {2}1 {2}GET .* of 1 +4 of 4 runs; old build 0 of 4$/);
  assert.match(failed[4] ?? "", /^ {2}2 /);
  for (const { name } of answers) assert.ok(failed.some((line) => line.includes(`"${name}"`)));
});
