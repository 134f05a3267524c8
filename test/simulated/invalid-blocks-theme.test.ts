import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import type { Material } from "../../lib/model/peer.ts";
import type { Plan } from "../../lib/model/plan.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { calmNetwork } from "../../lib/search/explore/subject.ts";
import { actionsOf } from "../../lib/search/generate/actions.ts";
import { CoverageTotals, coverageOf } from "../../lib/search/generate/coverage.ts";
import { documentOf } from "../../lib/search/generate/document.ts";
import { drawScenario } from "../../lib/search/generate/draw.ts";
import { spaceOf } from "../../lib/search/generate/space.ts";
import { smallestSpace } from "../../lib/search/generate/themes/smallest.ts";
import { Shrinker } from "../../lib/search/shrink/shrink.ts";
import { failuresOf } from "../../lib/search/triage/failure.ts";
import { harmOf, isPrivate } from "../../lib/search/triage/harm.ts";
import { SLOW } from "../support/marks.ts";
import { shrinkingWith } from "../support/scripted-queue.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { assertPassed } from "../support/steps.ts";
import { plannerOf, registry } from "../unit/search/support.ts";

const { written } = calmNetwork({ drawnSeed: "1" }, registry);
const planner = plannerOf(written);
const calm = planner.resolve(written.document);
const space = spaceOf(documentOf(calm.plan, undefined, registry), calm, {}, true);
const coverageIn = (run: SimulatedRun) => coverageOf(run.report.expectations, run, written.customs, ["invalid-blocks"]);
const first = drawScenario(smallestSpace(space, calm), { family: "1", trial: "1" }, planner, [
  "invalid-blocks",
]).document;

for (const [form, drawn] of Object.entries({ smallest: smallestSpace(space, calm), usual: space })) {
  test(`healthy nodes pass the ${form} variant of the search theme "invalid-blocks", with every case tested`, async () => {
    const { document, themes } = drawScenario(drawn, { family: "1", trial: "1" }, planner, ["invalid-blocks"]);
    assert.deepEqual(themes, ["invalid-blocks"]);
    const run = await simulate({ ...written, document }, { seed: "1" });
    assertPassed(run);
    assert.deepEqual(coverageIn(run).themes, themes, "a comparison passes only if each theme counts as judged");
    const cases = run.events.flatMap((event) => (event.type === "peer.tried" ? event.case : []));
    for (const name of ["false-leader-proof", "damaged-signature", "download-stalls"])
      assert.ok(cases.includes(name), name);
  });
}

test('a trial of the search theme "invalid-blocks" is undecided if its time runs out before the last invalid block is tested', async () => {
  const run = await simulate({ ...written, document: { ...first, durationMs: 20_000 } }, { seed: "1" });
  assert.ok(coverageIn(run).undecided.includes("test-peer"));
});

test("if the test peer can't read the nodes' blocks, the trial is inconclusive and the search skips invalid blocks", async () => {
  const chain = must(referenceKind.chain, "a chain");
  const peer = (plan: Plan) => ({ ...must(chain.peer?.(plan), "the peer's rules"), canRead: () => false });
  const nodeKind = { ...referenceKind, chain: { ...chain, peer } };
  const run = await simulate({ ...written, document: { ...first, durationMs: 20_000 } }, { seed: "1", nodeKind });
  assert.equal(run.report.verdict, "inconclusive");
  const { themes, undecided, leftOut } = coverageIn(run);
  assert.deepEqual([themes, undecided], [[], ["test-peer"]]);
  assert.match(leftOut?.["invalid-blocks"] ?? "", /a format that the test peer doesn't know/);

  const lacking = { ...coverageIn(run), refused: [], falseAlarm: 0 };
  const testing = { ...lacking, themes: ["invalid-blocks"], leftOut: {} };
  const leftOutAfter = (...trials: (typeof lacking)[]) => {
    const total = new CoverageTotals();
    for (const trial of trials) total.add(trial);
    return Object.keys(total.leftOut);
  };
  assert.deepEqual(leftOutAfter(lacking), [], "one such trial may be the machine's fault");
  assert.deepEqual(leftOutAfter(lacking, lacking), ["invalid-blocks"]);
  assert.deepEqual([leftOutAfter(testing, lacking, lacking), leftOutAfter(lacking, lacking, testing)], [[], []]);
});

test('a trial of the theme "invalid-blocks" finishes in time even if the node rewords its reasons for refusing blocks', async () => {
  const chain = must(referenceKind.chain, "a chain");
  const peer = (plan: Plan) => {
    const rules = must(chain.peer?.(plan), "the peer's rules");
    const forges = Object.entries(rules.forges).map(([flaw, { make }]) => [
      flaw,
      { make: (material: Material) => ({ ...make(material), reason: /no node logs this/ }) },
    ]);
    return { ...rules, forges: Object.fromEntries(forges) };
  };
  const nodeKind = { ...referenceKind, chain: { ...chain, peer } };
  const run = await simulate({ ...written, document: first }, { seed: "1", nodeKind });
  const forgeries = run.events.filter((event) => event.type === "peer.tried" && event.isFromLog);
  const { themes, undecided } = coverageIn(run);
  assert.deepEqual([themes, undecided, forgeries.length > 10], [["invalid-blocks"], [], true]);
  const waits = forgeries.filter((event) => event.type === "peer.tried" && event.t - event.since >= 3_000);
  assert.ok(waits.length < forgeries.length / 2, `${waits.length} cases waited for the log`);
});

test('a search skips the theme "invalid-blocks" if the nodes can\'t read what the test peer sends', async () => {
  const chain = must(referenceKind.chain, "a chain");
  const offerOf = ({ id }: { id: string }) => ({ id, gossip: "00", download: "00" });
  const peer = (plan: Plan) => ({ ...must(chain.peer?.(plan), "the peer's rules"), offerOf });
  const nodeKind = { ...referenceKind, chain: { ...chain, peer } };
  const run = await simulate({ ...written, document: first }, { seed: "1", nodeKind });
  assert.deepEqual(
    [run.report.verdict, Object.keys(coverageIn(run).leftOut ?? {})],
    ["inconclusive", ["invalid-blocks"]],
  );
});

test(
  "a search's first round finds a node that accepts false proofs, marks it for private disclosure, and shrinks it to one block",
  SLOW,
  async () => {
    let best: typeof first = {
      ...first,
      topology: { ...first.topology, configPatches: { 0: { misbehave: { kind: "trust-blocks" } } } },
    };
    const run = async (document: typeof first) => {
      const ended = await simulate({ ...written, document }, { seed: String(document.seed) });
      return { verdict: ended.report.verdict, why: "", failures: failuresOf(ended.report, ended) };
    };
    const failure = must(
      (await run(best)).failures.find(({ expectation }) => expectation === "test-peer"),
      "a failure",
    );
    assert.ok(isPrivate(harmOf([failure], [], false)));
    const { signal } = new AbortController();
    const onSmaller = (smaller: typeof first) => void (best = smaller);
    await new Shrinker(
      best,
      shrinkingWith({ failure, isExact: true, jobs: 1, planner, signal, run, onSmaller }),
    ).shrink();
    assert.deepEqual(
      actionsOf(best).map(({ action }) => action),
      [{ case: "false-leader-proof" }],
    );
  },
);
