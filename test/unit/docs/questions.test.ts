import assert from "node:assert/strict";
import test from "node:test";
import { searchSections, sectionsOf } from "../../../lib/cli/manual/search.ts";
import { corrected } from "../../../lib/cli/manual/terms.ts";
import { readPage } from "../../../scripts/generate/marked-tables.ts";
import { pages } from "./extract.ts";

/** Everyday questions, each with the sections that answer it. */
const QUESTIONS: readonly (readonly [string, RegExp])[] = [
  ["how do I install nomos-run", /^docs\/install#(install|the-npm)/],
  ["write my first test", /tutorial#/],
  ["getting started", /tutorial#/],
  ["add more nodes", /network#number-of-nodes/],
  ["compare exit codes", /compare-builds#read-the-result|failures#verdicts-and-exit-codes/],
  ["why did my run fail", /failures#(find-why|.*cause|.*why)/],
  ["what does exit code 2 mean", /failures#verdicts-and-exit-codes/],
  ["restart a node", /inject-faults#restart|step-by-step#start-stop/],
  ["how can I crash a node during a test", /inject-faults#restart|step-by-step#start-stop|#(chaos|node)kill/],
  ["split the network in two", /inject-faults#network-partitions|#chaospartition/],
  ["add latency between nodes", /inject-faults#network-partitions|#chaosdelay/],
  ["run tests in GitHub Actions", /ci#write-a-pipeline/],
  ["use my own node binary", /real-nodes#(use-real|say-where|test-a-dev)/],
  ["compare two builds", /compare-builds#compare/],
  ["check each pull request", /compare-builds#check-each-pull-request/],
  ["can I run it on Kubernetes", /kubernetes#run-it-on-a-kubernetes/],
  ["check the balance of a wallet", /wallets#wait-for-a-transaction-or-a-balance|#walletbalance|#tohavebalance/],
  ["write a custom workload", /extending#write-a-workload/],
  ["disable a check", /checks#change-a-limit-or-disable|api#without/],
  ["make the tests run faster", /#the-profile-fast|#the-fast-clock|network#simulation/],
  ["where are the logs of the nodes", /failures#(the-run-folder|.*logs)|commands#logs/],
  ["test a reorg in my app", /control#reorganisations|own-tests#.*reorg/],
  ["rerun a failed test with the same seed", /failures#reproduce|network#simulation/],
  ["download the circuits", /tasks#download-the-node-and-its-circuits/],
  ["keep the network running after the test", /own-tests#keep-the-network-running/],
  ["run only some tests", /many-runs#run-only-some-tests/],
  ["what is inconclusive", /failures#(verdicts|.*inconclusive)/],
  ["reorganization", /control#reorganisations|own-tests#.*reorg/],
  ["change the config of a node", /real-nodes#change-a-nodes-configuration/],
  ["override config", /real-nodes#change-a-nodes-configuration/],
  ["explore", /find-bugs#/],
];

const sections = pages()
  .filter((page) => !/contributing/i.test(page))
  .flatMap((page) => sectionsOf(page, readPage(page)));

test("the docs command answers common questions in its first three hits", () => {
  const unanswered = QUESTIONS.flatMap(([question, answer]) => {
    const hits = searchSections(sections, question, 3).map(
      ({ page, anchor }) => `${page.replace(".md", "")}#${anchor}`,
    );
    return hits.some((hit) => answer.test(hit)) ? [] : [`${question}: ${hits.join(", ")}`];
  });
  assert.deepEqual(unanswered, []);
});

test("a docs search for binary finds how to set the node's path, and doesn't rank the section on the nodes of 2025 first", () => {
  for (const question of ["custom binary", "own binary", "node binary"]) {
    const anchors = searchSections(sections, question, 3).map(({ anchor }) => anchor);
    assert.ok(anchors.includes("say-where-the-node-is"), `${question}: ${anchors.join(", ")}`);
    assert.notEqual(anchors[0], "nodes-of-december-2025", question);
  }
});

test("a docs search for a flag or a variable ranks sections with the exact name above those that only have the same words", () => {
  const page = "# Time limit\nA time limit limits the time.\n## Other\nPass --time-limit, or set TIME_LIMIT.\n";
  for (const name of ["--time-limit", "time-limit", "TIME_LIMIT"])
    assert.equal(searchSections(sectionsOf("docs/a.md", page), name, 1)[0]?.anchor, "other", name);
});

test("an excerpt is a line of text, and never a comment or a fence", () => {
  const page = "# Logs\n<!-- table: logs -->\n```logs\n```\nEvery node has one.\n<!-- /table -->\n";
  assert.equal(searchSections(sectionsOf("docs/a.md", page), "logs", 1)[0]?.excerpt, "Every node has one.");
});

test("a word that the manual lacks is corrected for one typo or a missing space, and other words stay", () => {
  const manual = "Shut down the cluster. The cluster has a colour and a clutter. Snapshots of a configuration go up.";
  for (const [written, wanted] of [
    ["shutdown", "shut down"],
    ["the cluter?", "the cluster?"],
    ["snapshost of a clustter", "snapshots of a cluster"],
  ] as const)
    assert.equal(corrected(written, manual), wanted);
  for (const word of ["clutter", "color", "config", "shutup", "shot", "--clustr", "zebra"])
    assert.equal(corrected(word, manual), word);
});
