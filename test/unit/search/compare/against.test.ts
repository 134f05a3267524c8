import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { randomStream } from "../../../../lib/core/random.ts";
import { routeIn } from "../../../../lib/search/compare/answers.ts";
import { compareMetrics } from "../../../../lib/search/compare/metrics.ts";
import { oldBuildNamed } from "../../../../lib/search/compare/old-build.ts";
import {
  comparedVerdict,
  type Entry,
  joinOutcomes,
  type Outcome,
  toAccept,
} from "../../../../lib/search/compare/outcome.ts";
import { briefRows, comparisonPage } from "../../../../lib/search/compare/text.ts";
import { findingNamed } from "../../../../lib/search/triage/observations.ts";
import { isAccepted } from "../../../../lib/search/triage/stored-names.ts";
import { scratch } from "../../../support/program.ts";

const shareOf = (rounds: number, holds: () => boolean) => Array.from({ length: rounds }).filter(holds).length / rounds;

test("--accept takes a known bug under its earlier name too", () => {
  assert.ok(isAccepted("known bug a", ["known fault a"]) && isAccepted("known fault a", ["known bug *"]));
  assert.ok(!isAccepted("known bug a", ["known fault b"]));
});

test("a panic counts as the same bug when its line moves or its library is updated", () => {
  const nameOf = (place: string) => findingNamed(`panic in ${place}: no parent`).subject;
  assert.equal(nameOf("/home/a/tree-1.2.0/src/lib.rs:10:5"), nameOf("/build/tree-1.3.1/src/lib.rs:14:9"));
  assert.notEqual(nameOf("ledger/src/lib.rs:10:5"), nameOf("wallet/src/lib.rs:10:5"));
});

test("doubled CPU time per block is reported as a difference, but noise isn't", () => {
  const random = randomStream("figures");
  const noisy = (cost: number) => ({ "CPU per block": cost * (0.85 + 0.3 * random.float()) });
  const differs = (factor: number, count: number) => {
    const costs = Array.from({ length: count }, () => random.int(20, 400));
    const [change] = compareMetrics(costs.map((cost) => ({ old: noisy(cost), new: noisy(factor * cost) })));
    return change?.outcome === "differs";
  };
  for (const count of [4, 8, 30])
    assert.equal(
      shareOf(1_000, () => differs(1, count)),
      0,
    );
  assert.ok(shareOf(200, () => differs(2, 8)) > 0.95);
  assert.equal(differs(10, 3), false);
});

test("a metric that doubles between builds is reported as unconfirmed, not as noise, if there are too few runs to prove the change", () => {
  const pairs = [160, 240, 180, 220].map((cost) => ({ old: { "CPU per block": 100 }, new: { "CPU per block": cost } }));
  assert.equal(compareMetrics(pairs)[0]?.outcome, "unconfirmed");
});

function outcomeWith(entries: Entry[], more: Partial<Outcome> = {}): Outcome {
  const counts = { runs: { old: 1, new: 1, mixed: 0 }, uncompared: 0, pairs: [], together: [] };
  return {
    against: "./main",
    builds: { old: "a", new: "b" },
    accept: [],
    entries,
    doubts: [],
    trouble: null,
    ...counts,
    ...more,
  };
}

test("a bug that one shard finds in both builds is no longer undecided in the other shards", () => {
  const shards = [
    outcomeWith([
      { state: "undecided", name: "finding a" },
      { state: "undecided", name: "finding b" },
    ]),
    outcomeWith([{ state: "in both", name: "finding a" }]),
  ] as const;
  assert.deepEqual(comparedVerdict(joinOutcomes(shards)), {
    verdict: "inconclusive",
    why: "nothing new so far, but 1 undecided: finding b; 1 in both",
  });
});

test("a comparison with undecided entries still names the budget that its first round needs", () => {
  const doubt = "no trial judged payments; the first round needs about --budget 9m";
  const shows = (...entries: Entry[]) => {
    const outcome = outcomeWith(entries, { doubts: [doubt] });
    const texts = [briefRows(outcome), comparisonPage(outcome, { trials: 0, themes: {} }).slice(1)];
    return texts.map((text) => text.join().includes("--budget 9m"));
  };
  assert.deepEqual(shows({ state: "undecided", name: "upgrade" }), [true, true]);
  // Without undecided entries, the verdict's own line has the budget.
  assert.deepEqual(shows(), [false, false]);
});

test("an inconclusive comparison says how often each build has shown an undecided bug, and where its page is", () => {
  const evidence = "seen once, and in 0 of 1 run of the old build";
  const open: Entry = { state: "undecided", name: "finding a", title: "A node exits", evidence, page: "exits.md" };
  const textsWith = (...entries: Entry[]) => briefRows(outcomeWith(entries)).flatMap(([, text]) => text || []);
  assert.deepEqual(textsWith(open), ["A node exits", evidence, "exits.md"]);
  // If there are new bugs, an undecided bug shows only its title, to leave them room on the screen.
  assert.deepEqual(textsWith(open, { state: "new", name: "finding b" }), ["A node exits"]);
});

test("the verdict of a build comparison counts the differences that are still unconfirmed", () => {
  const { verdict, why } = comparedVerdict(outcomeWith([{ state: "unconfirmed", name: "relation GET /a height" }]));
  assert.deepEqual([verdict, why], ["passed", "nothing new; 1 unconfirmed change"]);
});

test("if one shard only presumes that a bug is old and another shard proves that it is new, the bug counts as new", () => {
  const presumed = outcomeWith([{ state: "in both", name: "known bug a", isWeak: true }]);
  const proven = outcomeWith([{ state: "new", name: "known bug a" }]);
  assert.equal(comparedVerdict(joinOutcomes([presumed, proven])).why, "1 new: known bug a");
});

test("a change between builds is accepted only if all shards accept it, and unused --accept names are listed", () => {
  const strict = outcomeWith([{ state: "new", name: "rollback" }], { accept: ["rolback"] });
  const joined = joinOutcomes([outcomeWith([], { accept: ["rollback", "rolback"] }), strict]);
  assert.equal(comparedVerdict(joined).verdict, "failed");
  assert.match(comparisonPage(joined, { trials: 1, themes: {} }).join("\n"), /match nothing: `rolback`/);
});

test("the pull request summary hides security findings, escapes text from nodes, and lists what wasn't covered", () => {
  const outcome = outcomeWith([
    { state: "new", name: "finding secret", what: "secret", path: "secret.md", isPrivate: true },
    { state: "differs", name: "status GET /x", what: "<b>@all</b> [x](y)" },
  ]);
  const page = comparisonPage(outcome, { trials: 1, themes: { payments: 1, blend: 0 } });
  assert.equal(page[0], "## FAILED: 1 new bug");
  assert.equal(page[1], "1. a finding that may need a private report");
  assert.doesNotMatch(page.join("\n"), /secret|payments/);
  assert.ok(page.includes("- `status GET /x`: `<b>@all</b>` \\[x\\](y)"), page.join("\n"));
  assert.match(page.at(-2) ?? "", /^- the themes blend\n- all figures/);
});

test("--against takes a file, a checkout, a release or an image, and refuses a path that is missing", (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "0.2.1"), "");
  mkdirSync(join(folder, "main"));
  assert.deepEqual(
    ["0.2.1", "main", "v0.4.0-rc.2", "registry.example:5000/node:1"].map((one) => oldBuildNamed(one, folder)),
    [
      { type: "file", name: join(folder, "0.2.1") },
      { type: "checkout", name: join(folder, "main") },
      { type: "release", name: "0.4.0-rc.2" },
      { type: "image", name: "registry.example:5000/node:1" },
    ],
  );
  for (const missing of ["./old", "target/release/node", ""])
    assert.throws(() => oldBuildNamed(missing, folder), { code: "NR-CLI-VALUE" });
});

test("a bug that another shard saw on the old build is old only if this shard's repeats show that it is rare", () => {
  const verdictWith = (state: Entry["state"], hits: number, repeats: number, others: Entry[] = []) => {
    const own = outcomeWith([{ state, name: "finding a", counts: { hits, repeats, controls: repeats } }]);
    return comparedVerdict(joinOutcomes([own, outcomeWith(others, { oldFaults: ["finding a"] })])).verdict;
  };
  assert.equal(verdictWith("undecided", 0, 8), "passed");
  assert.equal(verdictWith("undecided", 0, 3), "inconclusive");
  assert.equal(verdictWith("undecided", 3, 3, [{ state: "in both", name: "finding a" }]), "inconclusive");
  assert.equal(verdictWith("new", 4, 4), "failed");
  assert.equal(verdictWith("new", 4, 4, [{ state: "in both", name: "finding a" }]), "failed");
});

test("many differences between builds on one API route don't push another route off the list", () => {
  const subjects = [...Array.from({ length: 40 }, (_, i) => `GET /blocks (range ${i}) length`), "GET /prices tip"];
  const entries = subjects.map((one): Entry => ({ state: "differs", name: `value ${one}`, route: routeIn(one) }));
  assert.match(
    comparisonPage(outcomeWith(entries), { trials: 1, themes: {} }).join("\n"),
    /range 0.*\n.*GET \/prices tip/,
  );
});

test("a comparison skips and names a search theme that the builds don't support, and still passes", () => {
  const lackedThemes = { "invalid-blocks": "its blocks have an unknown format" };
  const outcome = joinOutcomes([outcomeWith([]), outcomeWith([], { lackedThemes })]);
  assert.deepEqual(comparedVerdict(outcome), { verdict: "passed", why: "nothing new; left out invalid-blocks" });
  assert.match(comparisonPage(outcome, { trials: 1, themes: {} }).join(), /invalid-blocks: its blocks have an unknown/);
});

test("a comparison doesn't suggest accepting a theme while a new bug may have cut it short", () => {
  const spoilt = { spoiltThemes: ["wrong-transactions"] };
  assert.deepEqual(toAccept(outcomeWith([], spoilt)), ["theme wrong-transactions"]);
  assert.deepEqual(toAccept(outcomeWith([{ state: "new", name: "finding ledger" }], spoilt)), []);
});

test("the accept list that a comparison suggests keeps the accepted names, and adds incompatibilities and unmet assumptions, but no bugs", () => {
  const entries: Entry[] = [
    ...["upgrade", "mixed network", "finding ledger", "known bug a"].map((name) => ({ state: "new" as const, name })),
    { state: "differs", name: "assumption a deposit" },
    { state: "differs", name: "assumption the test peer's protocols" },
    { state: "differs", name: "fields GET /network/info" },
  ];
  const outcome = outcomeWith(entries, { accept: ["upgrade"] });
  const line = 'accept: ["upgrade", "mixed network", "assumption a deposit", "assumption the test peer\'s protocols"]';
  assert.ok(comparisonPage(outcome, { trials: 1, themes: {} }).join().includes(line));
  assert.deepEqual(toAccept({ ...outcome, accept: toAccept(outcome) }), []);
});
