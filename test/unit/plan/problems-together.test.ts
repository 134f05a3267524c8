import assert from "node:assert/strict";
import test from "node:test";
import { CAPABILITIES } from "../../../lib/model/backend/capability.ts";
import { refusedForAll, resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { registry as limited } from "./registry.ts";

const local = { name: "local", capabilities: () => CAPABILITIES, needsNodes: [] };
const registry = { ...limited, deployers: new Map([["local", local]]) };
const SETTINGS = { drawnSeed: "7" };

interface Mistake {
  readonly fault?: (chaos: ChaosBuilder) => unknown;
  readonly call?: (written: ScenarioBuilder) => unknown;
  readonly lacksControl?: true;
}

/** Mistakes in a plan that are independent: none of them causes or fixes another. */
const MISTAKES: Readonly<Record<string, Mistake>> = {
  "no node control": { lacksControl: true },
  "a kill that splits the star": { fault: (c) => c.kill({ at: "20s", for: "100s", targets: "validator-0" }) },
  "a kill after the end": { fault: (c) => c.kill({ at: "900s", for: "5s", targets: "validator-1" }) },
  "a kill with a malformed duration": {
    fault: (c) => c.kill({ at: "130s", for: "soon", targets: "validator-1" } as never),
  },
  "a kill of an unknown node": { fault: (c) => c.kill({ at: "140s", for: "5s", targets: "validator-9" }) },
  "a stop of two nodes": { fault: (c) => c.stop({ at: "150s", for: "5s", targets: ["validator-1", "validator-2"] }) },
  "a pause that overlaps itself": { fault: (c) => c.pause({ every: "5s", for: "9s", targets: "validator-3" }) },
  "random restarts after the end": {
    fault: (c) => c.restart({ minDelay: "400s", maxDelay: "500s", targetCooldown: "500s" }),
  },
  "too few funds": { call: (s) => s.initializeWallet(1, 10) },
  "a patch of an unknown node": { call: (s) => s.topologyWith((t) => t.nodeConfigPatch(9, {})) },
  "a rate of 0": { call: (s) => s.inscriptionsWith((inscriptions) => inscriptions.rate(0)) },
};

function messagesOf(mistakes: readonly Mistake[]): string[] {
  const written = scenario("mistakes")
    .topologyWith((t) => t.networkStar().validators(5))
    .withRunDuration("300s");
  if (!mistakes.some(({ lacksControl }) => lacksControl)) written.enableNodeControl();
  written.chaosWith((chaos) => {
    for (const { fault } of mistakes) fault?.(chaos);
    return chaos.pause({ at: "200s", for: "2s", targets: "validator-4" });
  });
  for (const { call } of mistakes) call?.(written);
  try {
    resolve(written.build(), SETTINGS, registry);
    return [];
  } catch (thrown) {
    if (!(thrown instanceof RefusedPlan)) throw thrown;
    return refusedForAll(thrown, SETTINGS, registry)
      .problems.map(({ message }) => message)
      .toSorted();
  }
}

test("a plan with two mistakes is refused once, with the same problems that each mistake causes on its own", () => {
  assert.deepEqual(messagesOf([]), []);
  const alone = Object.entries(MISTAKES).map(([name, mistake]) => ({ name, mistake, messages: messagesOf([mistake]) }));
  for (const first of alone) {
    assert.notDeepEqual(first.messages, [], first.name);
    for (const second of alone.filter((other) => other !== first)) {
      const wanted = [...first.messages, ...second.messages].toSorted();
      assert.deepEqual(messagesOf([first.mistake, second.mistake]), wanted, `${first.name}, and ${second.name}`);
    }
  }
});

test("a problem with a fault doesn't hide a problem with an expectation", () => {
  const limit: Mistake = { call: (s) => s.expect("conservation") };
  const fault = MISTAKES["a kill after the end"] as Mistake;
  assert.equal(messagesOf([limit]).length, 1);
  assert.deepEqual(messagesOf([fault, limit]), [...messagesOf([fault]), ...messagesOf([limit])].toSorted());
});

test("the hint for an outage of most nodes names both calls that allow it", () => {
  const targets = ["validator-1", "validator-2", "validator-3"];
  const written = scenario("outage")
    .topologyWith((t) => t.networkFull().validators(5))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "20s", for: "5s", targets }));
  assert.throws(() => written.build(), /call allowQuorumLoss\(\) and maxUnavailable\(3\)\./);
});
