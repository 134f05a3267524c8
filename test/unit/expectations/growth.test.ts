import assert from "node:assert/strict";
import test from "node:test";
import { growth } from "../../../lib/expectations/growth.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";
import { plannedForRealNodes } from "../nodes/logos/planned.ts";

const MIB = 2 ** 20;
const node = "validator-0";
type Curve = (height: number) => number;

/** Judges a node whose memory and disk, in MiB, follow these curves. */
function judged(memory: Curve, disk: Curve, blocks = 400, options: object = {}, counts = (_height: number) => ({})) {
  const run = new Recording(planOf({ validators: 1, executors: 0 })).boot().opened(1, 0);
  for (let height = 1; height <= blocks; height++) {
    const privateBytes = memory(height) * MIB;
    const usage = { cpuSeconds: 1, residentBytes: privateBytes, privateBytes, diskBytes: disk(height) * MIB };
    run.block(height).at(height * 2_000 + 600, "node.usage", { node, start: 1, ...usage, ...counts(height) });
  }
  const {
    outcome,
    summary,
    violations = [],
  } = growth.judge(run.closed(blocks, blocks).evidence(), optionsOf(growth, options));
  return { outcome, summary, kinds: violations.map(({ kind }) => kind) };
}

const steady: Curve = (height) => height;

test("the growth check accepts a cache that fills, garbage that is collected, and steadily growing disk use", () => {
  assert.equal(judged((height) => 100 + Math.min(height, 200) * 2, steady).outcome, "passed");
  assert.equal(judged((height) => 100 + (height % 50) * 10, steady).outcome, "passed");
});

test("the growth check fails if memory grows with every block, and reports by how much", () => {
  const { kinds, summary } = judged((height) => 100 + height, steady);
  assert.deepEqual(kinds, ["memory-keeps-growing"]);
  assert.match(summary, /^the memory of validator-0 grew without levelling off at 64 KiB per block: by 10\d\d, then/);
});

test("the growth check fails if each block takes more disk space than the last, or more than a given limit", () => {
  const flat = () => 100;
  assert.deepEqual(judged(flat, (height) => height ** 2 / 500).kinds, ["disk-grows-faster"]);
  assert.deepEqual(judged(flat, steady, 400, { maxDiskKiBPerBlock: 500 }).kinds, ["disk-keeps-growing"]);
});

test("a gain above a limit that the user wrote doesn't pass, even while it is within the slack", () => {
  const slow: Curve = (height) => 100 + height * 0.4;
  const written = { maxMemoryKiBPerBlock: 64 };
  const { outcome, summary } = judged(slow, steady, 400, written);
  assert.equal(outcome, "inconclusive");
  const needed = Number(/grew by 4\d\d KiB per block, .* a run of about (\d+) blocks/.exec(summary)?.[1]);
  assert.equal(judged(slow, steady, needed, written).outcome, "failed");
  assert.equal(judged((height) => slow(Math.min(height, 200)), steady, 400, written).outcome, "passed");
  assert.equal(judged(slow, steady).outcome, "passed");
});

test("the growth check can't decide a short run, and plan refuses a duration that is too short for it", () => {
  assert.equal(judged(steady, steady, 100).outcome, "inconclusive");
  const short = scenario("short")
    .topologyWith((t) => t.validators(3).networkFull())
    .expect("growth")
    .withRunDuration("5m");
  assert.throws(
    () => plannedForRealNodes(short.build()),
    (thrown) => /growth needs 300 blocks/.test(JSON.stringify(thrown)),
  );
});

test("the growth check fails if open files or threads grow with the chain, but accepts a pool that fills", () => {
  const kindsWith = (counts: (height: number) => object) => judged(() => 100, steady, 400, {}, counts).kinds;
  assert.deepEqual(
    kindsWith((height) => ({ openFiles: 30 + height, threads: 9 })),
    ["files-keep-growing"],
  );
  assert.deepEqual(
    kindsWith((height) => ({ openFiles: 30, threads: height >> 2 })),
    ["threads-keep-growing"],
  );
  assert.deepEqual(
    kindsWith((height) => ({ openFiles: Math.min(height, 200), threads: height % 60 })),
    [],
  );
});
