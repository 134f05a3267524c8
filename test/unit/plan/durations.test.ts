import assert from "node:assert/strict";
import test from "node:test";
import { type Duration, parseDuration } from "../../../lib/core/duration.ts";
import { createSimulationDeployer } from "../../../lib/deployers/simulation/simulation.ts";
import { readThreshold } from "../../../lib/expectations/judging/threshold.ts";
import { scenario } from "../../../lib/index.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { registryOf } from "../../support/simulate.ts";

test("a duration may have several units, from the largest to the smallest", () => {
  const good: readonly Duration[] = ["1m30s", "1h30m", "1h2m3s", "1h2m3s4ms", "1s500ms", "1m5ms", "1.5m", "5ms"];
  assert.deepEqual(good.map(parseDuration), [90_000, 5_400_000, 3_723_000, 3_723_004, 1_500, 60_005, 90_000, 5]);
  for (const bad of ["", "30s1m", "1m1m", "1m30", "1m 30s", "1m-5s", "m"]) assert.equal(parseDuration(bad), undefined);
  const subject = "convergence.slowestMs";
  assert.deepEqual(readThreshold(`${subject} < 1m30s`), { value: { subject, op: "<", limitMs: 90_000 } });
  assert.ok("message" in readThreshold(`${subject} < 1s30m`));
});

/** Returns the warnings about durations for a scenario that has this one in options of several kinds. */
function warningsFor(written: Duration, durationMs?: number) {
  const small = written === 10 ? written : "10ms";
  const plan = scenario("bare")
    .topologyWith((t) => t.validators(5))
    .wallets(5)
    .transactionsWith((txs) => txs.rate(1))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos.kill({ at: written, for: written }).delay({ at: "30s", for: "4s", delay: "200ms", jitter: small }),
    )
    .expect("keep-up", { within: written })
    .expect("transaction-inclusion", { p99: written, maxMs: 900 })
    .withRunDuration(durationMs ? 60 : "1m30s")
    .build();
  const settings = { seed: "s", drawnSeed: "", deployer: "sim", durationMs };
  const { warnings } = resolve(plan, settings, registryOf([createSimulationDeployer({})]));
  return warnings.filter(({ code }) => code === "NR-CORE-DURATION");
}

test("a small number without a unit gets a warning with its line, in any option", () => {
  const warnings = warningsFor(10);
  assert.deepEqual(
    warnings.map(({ message }) => message.replace(": 10 has no unit, so it means 10 milliseconds", "")),
    ["kill at", "kill for", "delay jitter", 'expect("keep-up") within', 'expect("transaction-inclusion") p99'],
  );
  for (const { at = "", hint } of warnings) {
    assert.match(at, /durations\.test\.ts:\d+$/);
    assert.equal(hint, 'Write "10s" or "10ms".');
  }
});

test("a duration gets no warning if it has a unit, is a multiple of 1,000 ms, or is overridden by a flag", () => {
  assert.deepEqual([...warningsFor("10ms"), ...warningsFor(2_000), ...warningsFor("2s", 90_000)], []);
});
