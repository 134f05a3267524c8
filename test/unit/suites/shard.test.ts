import assert from "node:assert/strict";
import test from "node:test";
import { hideOwnSecrets } from "../../../lib/cli/own-secrets.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { PreparedRun } from "../../../lib/suites/prepared-run.ts";
import { Schedule, titleOf } from "../../../lib/suites/schedule.ts";
import { balanced, takeShard } from "../../../lib/suites/shard.ts";

const written = scenario("any")
  .topologyWith((t) => t.validators(2))
  .build();
const resolved = resolve(written, { drawnSeed: "s" }, builtIn().registry);

function titlesOf(runs: readonly PreparedRun[], times: number): string[] {
  const schedule = new Schedule(runs, times, hideOwnSecrets);
  const titles: string[] = [];
  for (let run = schedule.take(); run; run = schedule.take()) titles.push(titleOf(run, hideOwnSecrets));
  return titles;
}

test("the shards together execute every run exactly once, and their sizes differ by at most one", () => {
  for (const plans of [1, 2, 3, 7]) {
    const all = Array.from({ length: plans }, (_, i) => ({
      resolved,
      scenarioDigest: null,
      again: [],
      title: `p${i}`,
    }));
    for (const times of [1, 2, 5, 12]) {
      for (const count of [1, 2, 3, 5, 8]) {
        const shards = Array.from({ length: count }, (_, i) =>
          takeShard(all, times, { index: i + 1, count }, "/work", hideOwnSecrets),
        );
        const titles = shards.map(({ runs }) => titlesOf(runs, times));
        const what = `${plans} plans, ${times} times, ${count} shards`;
        assert.deepEqual(titles.flat().sort(), titlesOf(all, times).sort(), what);
        const sizes = titles.map(({ length }) => length);
        assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, what);
        assert.equal(new Set(shards.map(({ shard }) => shard.of)).size, 1, what);
      }
    }
  }
});

test("sharding balances runs by duration, and gives each round of repeats to one shard", () => {
  const times = [10, 70, undefined, 20, 10, 40];
  const roundsOf = (rounds: number, shard: number) =>
    times.map((_, plan) => balanced(times, rounds, 2)(plan, shard) - balanced(times, rounds, 2)(plan, shard - 1));
  assert.deepEqual(roundsOf(1, 1), [0, 1, 0, 1, 0, 0]);
  assert.deepEqual(roundsOf(1, 2), [1, 0, 1, 0, 1, 1]);
  assert.deepEqual(roundsOf(5, 1), [2, 3, 2, 3, 2, 2]);
  assert.deepEqual(roundsOf(5, 2), [3, 2, 3, 2, 3, 3]);
});
