import assert from "node:assert/strict";
import test from "node:test";
import { Symptoms } from "../../../../lib/search/compare/symptoms.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { caused } from "../../../support/failures.ts";

const NAMES = {
  crash: "finding crash",
  "other crash": "finding other crash",
  rule: "finding rule",
  "other rule": "finding other rule",
  delay: "finding delay",
  error: "lead error",
  tip: "value GET /info tip",
  slot: "value GET /info slot",
  balance: "value GET /wallet balance",
  "stream rule": "finding chain-rules (final-stream-wrong)",
  "stream gap": "finding chain-rules (final-stream-gap)",
  "still pending": "finding ledger (included-but-pending)",
  "wrong count": "finding ledger (wrong-mempool-count)",
  contradiction: "finding no-contradiction",
  height: "value GET /cryptarchia/info height",
  length: "value GET /blocks",
  item: "value GET /blocks *",
  "stream line": "value GET /cryptarchia/lib-stream height",
  "final depth": "finding chain-rules (final-too-early)",
  "last final": "value GET /cryptarchia/info lib",
  "final list": "value GET /cryptarchia/headers",
  "list rule": "finding chain-rules (headers-differ)",
  "slots rule": "finding chain-rules (final-blocks-differ)",
  "slots list": "value GET /cryptarchia/blocks",
  "final field": "value GET /cryptarchia/blocks_range *.lib_slot",
  "block field": "value GET /cryptarchia/blocks_range *.block.header.slot",
};
type Shown = keyof typeof NAMES;

function trialWith(shown: readonly Shown[]): Trial {
  const subjects = (topic: string) =>
    shown.flatMap((one) => (NAMES[one].startsWith(topic) ? NAMES[one].slice(topic.length + 1) : []));
  const roleOf = (bug: string) => (bug.endsWith("crash") ? "crash" : bug === "delay" ? "symptom" : "proof");
  return {
    verdict: "failed",
    failures: subjects("finding").map((bug) => ({
      expectation: bug,
      finding: "",
      ...caused({
        bug,
        role: roleOf(bug),
        atMs: bug.startsWith("ledger") ? 1_000 : undefined,
        rule: bug === "no-contradiction" ? "false-statement" : /\((.*)\)/.exec(bug)?.[1],
      }),
    })),
    leads: subjects("lead").map((id) => ({ id, kind: "error" })),
    run: {
      observed: { disagreements: subjects("value").map((subject) => ({ topic: "value", subject, fails: true })) },
    },
  } as unknown as Trial;
}

/** Gives each run its own scenario. Returns a map from each secondary symptom to its main symptom. */
function groupsOf(mixed: readonly Shown[][], alone: readonly Shown[][] = [], accepted?: Shown) {
  const symptoms = new Symptoms();
  for (const [i, shown] of mixed.entries()) symptoms.add(`mixed ${i}`, "mixed", trialWith(shown));
  for (const [i, shown] of alone.entries()) symptoms.add(`alone ${i}`, "new", trialWith(shown));
  const names = Object.entries(NAMES).flatMap(([short, name]) => (short === accepted ? [] : name));
  const shortName = (name: string) => Object.entries(NAMES).find(([, own]) => own === name)?.[0];
  return Object.fromEntries([...symptoms.grouped(names)].map((pair) => pair.map(shortName)));
}

const CALM: Shown[][] = [[], [], [], []];

test("symptoms that always occur together count as one bug, which is named after the most informative symptom", () => {
  const groups = groupsOf([["error", "tip", "other rule", "crash"], ...CALM]);
  assert.deepEqual(groups, { "other rule": "crash", tip: "crash", error: "crash" });
});

test("two symptoms are two bugs as soon as a run shows one without the other", () => {
  const both: Shown[] = ["rule", "other rule"];
  assert.deepEqual(groupsOf([both, both, ...CALM]), { "other rule": "rule" });
  for (const one of both) assert.deepEqual(groupsOf([both, both, ...CALM], [[one]]), {});
});

test("a failure and a response mismatch still count as one bug if the failure occurs alone in a run without old nodes to compare with", () => {
  assert.deepEqual(groupsOf([["rule", "tip"], ...CALM], [["rule"]]), { tip: "rule" });
  assert.deepEqual(groupsOf([["rule", "tip"], ["rule"], ...CALM]), {});
});

test("two crashes are two bugs, even if they only come together", () => {
  assert.deepEqual(groupsOf([["crash", "other crash"], ...CALM]), {});
});

test("symptoms that occur in most scenarios count as separate bugs, unless they are mismatches on the same API route", () => {
  const all: Shown[] = ["tip", "slot", "balance", "rule"];
  assert.deepEqual(groupsOf([all, all, []]), { slot: "tip" });
});

test("a mismatch in a stream's lines is grouped with the violated rule about that stream, however many scenarios show both", () => {
  const all: Shown[] = ["stream line", "stream rule", "tip"];
  assert.deepEqual(groupsOf([all, all, ["stream rule"]]), { "stream line": "stream rule" });
  assert.deepEqual(groupsOf([all, all, ["stream line"]]), {});
});

test("a differing list of blocks or headers is grouped with the violated rule about that list", () => {
  const all: Shown[] = ["slots list", "slots rule", "final list", "list rule"];
  assert.deepEqual(groupsOf([all, all]), { "slots list": "slots rule", "final list": "list rule" });
});

test("a delay or a logged error counts as a symptom of a failure until a run shows it without any failure", () => {
  const runs: Shown[][] = [["rule", "delay", "error"], ["rule"], ["other rule", "error"], ["rule", "error"], ...CALM];
  assert.deepEqual(groupsOf(runs), { delay: "rule", error: "rule" });
  assert.deepEqual(groupsOf(runs, [["error"]]), { delay: "rule" });
});

test("accepting one symptom doesn't accept the others", () => {
  assert.deepEqual(groupsOf([["rule", "tip", "slot"], ...CALM], [], "rule"), { slot: "tip" });
});

test("all rules about one stream count as rules about its route", () => {
  const all: Shown[] = ["stream rule", "stream gap"];
  assert.deepEqual(groupsOf([all, all]), { "stream gap": "stream rule" });
  assert.deepEqual(groupsOf([["stream gap", "stream line"], ["stream gap"]]), { "stream line": "stream gap" });
});

test("a rule violation that most scenarios show explains only errors that occur in at least half of those scenarios", () => {
  const both: Shown[] = ["rule", "error"];
  assert.deepEqual(groupsOf([both, both, ["rule", "delay"], ["rule"]]), { error: "rule" });
});

test("a response mismatch is grouped with the same bug as a rule violation on its route", () => {
  const rules: Shown[] = ["contradiction", "stream rule"];
  const groups = groupsOf([[...rules, "height", "stream line"], rules, ...CALM]);
  assert.deepEqual(groups, { "stream rule": "contradiction", height: "contradiction", "stream line": "contradiction" });
});

test("mismatches in a list's length and in its items are one bug, whichever runs show them", () => {
  assert.deepEqual(groupsOf([["length"], ["item"], ["tip"]]), { item: "length" });
});

test("a response mismatch that depends on the last final block is grouped with a mismatch in that block, until a run shows it alone", () => {
  const all: Shown[] = ["final field", "final list", "last final"];
  const groups = groupsOf([all, ["last final", "final list"], ["last final", "block field"]]);
  assert.deepEqual(groups, { "final field": "last final", "final list": "last final" });
  assert.deepEqual(groupsOf([all, ["last final"], ["final list"]]), { "final field": "last final" });
});

test("a mismatch in the last final block is grouped with a violation of the finality depth, even if a shorter run shows only the mismatch", () => {
  const groups = groupsOf([["final list", "last final", "final depth"], ["last final"]]);
  assert.deepEqual(groups, { "last final": "final depth", "final list": "final depth" });
});

test("a rule violation is grouped with the cause that its rule names, however common both are, until a run shows it alone", () => {
  const both: Shown[] = ["wrong count", "still pending"];
  assert.deepEqual(groupsOf([both, both, ["still pending"]]), { "wrong count": "still pending" });
  assert.deepEqual(groupsOf([both, both, ["wrong count"]]), {});
});
