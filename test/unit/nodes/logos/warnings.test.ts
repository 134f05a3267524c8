import assert from "node:assert/strict";
import test from "node:test";
import { unheardFork } from "../../../../lib/model/evidence/judgement/partition.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { warningsForRealNodes } from "./planned.ts";

function warnings(fault: "kill" | "stop" | "pause", f: number, k = 10): string[] {
  return warningsForRealNodes(
    scenario("real")
      .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(f).securityParam(k))
      .enableNodeControl()
      .chaosWith((chaos) => chaos[fault]({ at: "10s", for: "2s", targets: "validator-1" }))
      .withRunDuration("10m")
      .build(),
  );
}

test("planning warns that a restarted real node can finalise its own blocks on a fast chain", () => {
  for (const fault of ["kill", "stop"] as const) {
    assert.deepEqual(warnings(fault, 0.5), [
      "after validator-1 restarts, its blocks may reach nobody for 60s: in up to 10.6 % of such restarts, it finalises its own chain (k 10) | Use securityParam(19), a lower activeSlotCoeff, or more nodes.",
    ]);
  }
});

test("planning doesn't warn about a pause, the default block rate or a large security parameter", () => {
  assert.deepEqual([...warnings("pause", 0.5), ...warnings("kill", 0.2), ...warnings("kill", 0.5, 19)], []);
});

test("the fork probability of an isolated node matches an enumeration of all lottery outcomes", () => {
  const [own, others, k, slots] = [0.3, 0.4, 2, 7];
  const count = (left: number, mine: number, theirs: number): number => {
    if (theirs > mine) return count(left, 0, 0);
    if (mine > k) return 1;
    if (left === 0) return 0;
    const after = (next: number) =>
      others * count(left - 1, next, theirs + 1) + (1 - others) * count(left - 1, next, theirs);
    return own * after(mine + 1) + (1 - own) * after(mine);
  };
  assert.ok(Math.abs(unheardFork({ own, others, k }, slots) - count(slots, 0, 0)) < 1e-12);
  assert.equal(unheardFork({ own, others, k: 2_160 }, 60), 0);
});
