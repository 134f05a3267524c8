import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { nomosRun, scratch } from "../../support/program.ts";

const THREE = `import { scenario } from "nomos-run";
export const [a, b, c] = ["a", "b", "c"].map((name) =>
  scenario(name).topologyWith((t) => t.validators(1)).steps(({ nodes, expect }) => expect(nodes).toReachHeight(1)).build());
`;

test("run orders parallel jobs and divides shards by recorded durations, and summary refuses shards that used different durations", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "three.scenario.ts"), THREE);
  const run = (...flags: string[]) => nomosRun(t, ["run", ".", "--backend", "sim", "--no-report", ...flags], { cwd });
  const json = (path: string) => JSON.parse(readFileSync(join(cwd, path), "utf8"));
  assert.equal((await run("--jobs", "auto")).code, 0);
  const record = json(".nomos-run/times.json");
  assert.equal(record.times.length, 3);
  for (const entry of record.times) entry.ms = { a: 1_000, b: 2_000, c: 9_000 }[entry.title as "a"];
  writeFileSync(join(cwd, "given.json"), `\ufeff${JSON.stringify(record)}`);

  // With --metrics-port the runs take turns, so they end in the order in which they began.
  await run("--shard", "2/2", "--times", "given.json", "--jobs", "auto", "--metrics-port", "0", "--out", "all/2");
  await run("--shard", "1/2", "--out", "all/1");
  const titles = json("all/2/shard-2-of-2.json").runs.map(({ title }: { title: string }) => title);
  assert.deepEqual(titles, ["b", "a"]);
  assert.match((await nomosRun(t, ["summary", "all"], { cwd })).stderr, /shards of different commands/);
  assert.match((await run("--times", "three.scenario.ts")).stderr, /is not a record of times/);
});

test("without recorded durations, a long timed run starts before a step scenario with a longer time limit", async (t) => {
  const cwd = scratch(t);
  const tests = `import { scenario } from "nomos-run";
const network = (name, nodes) => scenario(name).topologyWith((t) => t.validators(nodes));
const brief = (name, nodes) => network(name, nodes).withRunDuration("6h").steps(({ expect }) => expect(1).toBe(1));
export const small = brief("small", 1).build();
export const large = brief("large", 2).build();
export const timed = network("timed", 1).withRunDuration("2m").build();`;
  writeFileSync(join(cwd, "a.scenario.ts"), tests);
  const inTurn = ["--shard", "1/1", "--jobs", "auto", "--metrics-port", "0"];
  await nomosRun(t, ["run", ".", "--backend", "sim", "--no-report", ...inTurn], { cwd });
  const { runs } = JSON.parse(readFileSync(join(cwd, ".nomos-run/shard-1-of-1.json"), "utf8"));
  assert.deepEqual(
    runs.map(({ title }: { title: string }) => title),
    ["timed", "large", "small"],
  );
});
