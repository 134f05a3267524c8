import assert from "node:assert/strict";
import test from "node:test";
import { CodedError } from "../../lib/core/errors.ts";
import { VirtualClock } from "../../lib/deployers/simulation/virtual-clock.ts";
import type { RunContext } from "../../lib/model/run-context.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { simulate } from "../support/simulate.ts";

const plan = () =>
  scenario("standstill")
    .topologyWith((t) => t.validators(2))
    .withRunDuration("16s");

/** Returns a hook that starts an event which schedules itself again at once, as a node with a wrong deadline does. */
const spinning = (onSpin: () => void) => (_cluster: unknown, clock: VirtualClock) => {
  const spin = () => {
    onSpin();
    clock.at(0, spin);
  };
  clock.at(clock.now() + 10_000, spin);
};

test("a simulation whose events let no time pass ends with a coded error", async () => {
  const { report } = await simulate(plan().build(), { seed: "1", begin: spinning(() => undefined) });
  assert.equal(report.verdict, "error");
  assert.equal(report.errors[0]?.code, "NR-SIM-STANDSTILL");
  assert.match(report.errors[0]?.message ?? "", /^the run keeps scheduling work for the present moment/);
});

test("a simulation in a busy loop can still be interrupted", async () => {
  const interrupt = new AbortController();
  let spins = 0;
  // A signal's handler also runs only when the event loop gets a turn.
  const begin = spinning(
    () => spins++ === 0 && setImmediate(() => interrupt.abort(new CodedError("NR-CORE-INTERRUPTED", "SIGTERM"))),
  );
  const { report } = await simulate(plan().build(), { seed: "1", begin, interrupt: interrupt.signal });
  assert.equal(report.verdict, "interrupted");
});

test("a simulation yields to the event loop even while its events only advance time and resume no waiting code", async () => {
  const clock = new VirtualClock();
  const { promise, resolve } = Promise.withResolvers<void>();
  const tick = () => clock.at(clock.now() + 1, tick);
  clock.at(0, () => {
    setImmediate(resolve);
    tick();
  });
  await clock.drive(promise, 1_000_000);
  assert.ok(clock.now() <= 20_000, `${clock.now()} events ran`);
});

const LOOPS: Readonly<Record<string, (ctx: RunContext) => Promise<void>>> = {
  "keeps reading the clock without sleeping": async ({ clock, driveEnds }) => {
    while (clock.now() < driveEnds);
  },
  "keeps sleeping for 0 ms": async ({ clock, signal }) => {
    for (;;) await clock.sleep(1e-7, signal);
  },
};

for (const [does, start] of Object.entries(LOOPS)) {
  test(`a workload that ${does} ends the run with a coded error`, async () => {
    const { report } = await simulate(plan().withWorkload({ name: "busy", start }).build(), { seed: "1" });
    assert.equal(report.verdict, "error");
    assert.equal(report.errors[0]?.code, "NR-SIM-STANDSTILL");
    assert.equal(report.errors[0]?.message, `the workload busy ${does}, so no time passes`);
  });
}
