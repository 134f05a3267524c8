import assert from "node:assert/strict";
import { test } from "node:test";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { Capacity, type Demand } from "../../../lib/suites/capacity.ts";

const GIB = 2 ** 30;
const NETWORK: Demand = { cpus: 0.25, bytes: GIB / 2, isRealTime: true };
const SIMULATION: Demand = { cpus: 0.75, bytes: GIB / 2, isRealTime: false };

/** Returns how many of twenty endless runs start within `ms` on a machine with two CPUs. */
async function admitted(
  demand: Demand,
  machine: { busy?(runs: number): number; free?(runs: number): number },
  ms = 60_000,
) {
  const clock = new VirtualClock();
  const { busy = () => 0, free = () => 16 * GIB } = machine;
  let runs = 0;
  const capacity = new Capacity({ cpus: 2, freeBytes: () => free(runs), measure: () => () => busy(runs) }, clock);
  const over = new AbortController();
  const fill = async () => {
    while (runs < 20 && (await capacity.admit(demand, over.signal))) runs++;
  };
  await clock.drive(Promise.all([fill(), clock.sleep(ms).then(() => over.abort())]));
  return runs;
}

test("the job scheduler runs more idle networks than there are CPUs, but keeps room for nodes that start late", async () => {
  assert.equal(await admitted(NETWORK, {}), 6);
});

test("the job scheduler starts more networks once the running ones settle, unless their measured CPU use stays high", async () => {
  const real = { ...NETWORK, settledCpus: 0.125 };
  const quiet = { busy: (runs: number) => 0.12 * runs };
  assert.equal(await admitted(real, quiet, 30_000), 6);
  assert.equal(await admitted(real, quiet, 300_000), 11);
  assert.equal(await admitted(real, { busy: (runs) => 0.24 * runs }, 300_000), 6);
});

test("the job scheduler runs fewer networks if they need more CPU or memory than expected", async () => {
  assert.equal(await admitted(NETWORK, { busy: (runs) => 0.7 * runs }), 2);
  assert.equal(await admitted(NETWORK, { free: (runs) => (8 - 2 * runs) * GIB }), 3);
});

test("the job scheduler runs one network at a time on a machine that is busy or small", async () => {
  assert.equal(await admitted(NETWORK, { busy: () => 2 }), 1);
  assert.equal(await admitted(NETWORK, { free: () => GIB / 4 }), 1);
});

test("the job scheduler runs one simulation for each CPU, however busy the machine is", async () => {
  assert.equal(await admitted(SIMULATION, { busy: () => 2 }), 2);
});

test("runs that wait for machine capacity begin in the order in which they asked", async () => {
  const clock = new VirtualClock();
  const capacity = new Capacity({ cpus: 1, freeBytes: () => 16 * GIB, measure: () => () => 0 }, clock);
  const begun: string[] = [];
  const twice = async (name: string) => {
    for (const round of [1, 2]) {
      using _room = await capacity.admit(SIMULATION, new AbortController().signal);
      begun.push(name + round);
      await clock.sleep(2_500);
    }
  };
  await clock.drive(Promise.all(["a", "b", "c"].map(twice)));
  assert.deepEqual(begun, ["a1", "b1", "c1", "a2", "b2", "c2"]);
});
