import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { type ScenarioBuilder, scenario } from "../../../../lib/scenario/builder/scenario.ts";

type Write = (plain: ScenarioBuilder) => ScenarioBuilder;

function planned(write: Write, nodeKind = "reference") {
  const plain = scenario("named")
    .topologyWith((t) => t.networkFull().validators(2))
    .steps(async () => undefined);
  return resolve(write(plain).build(), { drawnSeed: "1", nodeKind }, builtIn().registry).plan;
}

test("a plan lists named wallets beside the unnamed ones, and omits the field if there are none", () => {
  const { wallets } = planned((s) =>
    s
      .wallet("a", { notes: { count: 2, value: 5 } })
      .wallets(3)
      .wallet("b"),
  );
  const named = [
    { name: "a", notes: [5, 5] },
    { name: "b", notes: [] },
  ];
  assert.deepEqual(wallets, { count: 3, totalFunds: 300, named });
  assert.deepEqual(planned((s) => s.wallets(3)).wallets, { count: 3, totalFunds: 300 });
});

test("wallets can fill a logos genesis up to its maximum number of notes", () => {
  const { wallets } = planned((s) => s.wallets(1).wallet("a", { notes: { count: 250, value: 1 } }), "logos");
  assert.equal(wallets.named?.[0]?.notes.length, 250);
});

const REFUSED: readonly (readonly [Write, RegExp, nodeKind?: string])[] = [
  [(s) => s.wallet("a b"), /is not a name/],
  [(s) => s.wallet("a").wallet("a"), /two wallets have the name a/],
  [(s) => s.wallet("a", { notes: [1, 0] }), /0 is not a whole number/],
  [(s) => s.wallet("a", { notes: 5 as never }), /needs a list of notes, not 5/],
  [(s) => s.wallet("a", { note: [1] } as never), /has no option "note"/],
  [(s) => s.wallet("a", { notes: [2 ** 52, 2 ** 52] }), /wouldn't be exact/],
  [(s) => s.wallet("a", { notes: Array.from({ length: 20_001 }, () => 1) }), /the limit is 20000/],
  [(s) => s.wallets(1).wallet("a", { notes: { count: 251, value: 1 } }), /has room for 250 beside/, "logos"],
  [(s) => s.wallet("a", { notes: [1e11] }), /enter the lottery/, "logos"],
  [(s) => s.wallet("a"), /steps can't use wallets on nomos nodes/, "nomos"],
];

for (const [write, message, nodeKind] of REFUSED) {
  test(`an invalid named wallet is refused with its line: ${message.source}`, () => {
    assert.throws(
      () => planned(write, nodeKind),
      (error) => {
        assert.ok(error instanceof RefusedPlan);
        assert.equal(error.problems.length, 1, error.message);
        assert.match(error.problems[0]?.message ?? "", message);
        assert.match(error.problems[0]?.at ?? "", /named-wallets\.test\.ts:[34]\d$/);
        return true;
      },
    );
  });
}
