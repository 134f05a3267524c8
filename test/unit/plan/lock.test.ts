import assert from "node:assert/strict";
import test from "node:test";
import { digestOf } from "../../../lib/core/canonical-json.ts";
import { lockPlan, type PlanLock, readLock } from "../../../lib/plan/lock.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { shippedPlan } from "../../support/scenario-file.ts";
import { registry } from "./registry.ts";

const chaos = await shippedPlan("chaos");

const { plan, digest } = resolve(chaos, { drawnSeed: "7" }, registry);
const environment = { build: "0.1.0+abc", scenarioDigest: "sha256:00" };

/** Modifies a lock, and then reads it back as if it came from a file. */
function stored(change: (lock: PlanLock & { plan: Record<string, unknown> }) => void): unknown {
  const lock = JSON.parse(JSON.stringify(lockPlan(plan, environment)));
  change(lock);
  return lock;
}

test("a plan lock survives a round trip, and its digest excludes the environment", () => {
  const lock = lockPlan(plan, environment);
  assert.equal(lock.digest, digest);
  assert.equal(lockPlan(plan, { build: "other", scenarioDigest: null }).digest, digest);
  assert.deepEqual(readLock(JSON.parse(JSON.stringify(lock)), "plan.lock.json"), lock);
});

test("a lock file whose plan was edited is refused", () => {
  const altered = stored(({ plan }) => {
    plan["seed"] = "8";
  });
  assert.throws(() => readLock(altered, "runs/1/plan.lock.json"), {
    code: "NR-PLAN-LOCK-ALTERED",
    at: "runs/1/plan.lock.json",
    message: /^the plan's digest is blake2b-256:[0-9a-f]{64}, but its lock says blake2b-256:[0-9a-f]{64}$/,
  });
});

test("a file that isn't a plan lock is refused", () => {
  for (const [value, message] of [
    [null, "this is not a plan lock: expected Object, got null"],
    [{ plan, digest }, 'this is not a plan lock: environment: expected "environment", got undefined'],
    [{ plan: { v: 2 }, digest: digestOf({ v: 2 }), environment }, "this is not a plan lock: v: expected 1, got 2"],
  ] as const) {
    assert.throws(() => readLock(value, "file"), { code: "NR-PLAN-LOCK-FOREIGN", message });
  }
  const newer = { ...plan, invented: true };
  assert.throws(() => readLock({ plan: newer, digest: digestOf(newer), environment }, "file"), {
    code: "NR-PLAN-LOCK-FOREIGN",
    message: "the plan has fields that this version doesn't know",
  });
});
