import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { nomosRun, scratch } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

/** Prepares a search of nodes that log an error in every tenth slot. */
function searchOf(t: TestContext, drive: string, fromSlot: number, more = "") {
  const cwd = scratch(t);
  const calls = `.withRunDuration("${drive}").exploreWith({ nodes: 3, faultCount: 0 })${more}`;
  const file = writeBuggy(cwd, { kind: "keep-logging-errors", fromSlot }, 3, calls);
  const words = ["explore", file, "--trials", "1", "--jobs", "1", "--shrink-budget", "0s", "--json"];
  const env: Record<string, string> = {};
  const explore = async (...flags: string[]) => {
    const { code, stdout, stderr } = await nomosRun(t, [...words, ...flags], { cwd, env });
    assert.ok(stdout, stderr);
    return { code, stderr, ...(JSON.parse(stdout) as ExploreResult) };
  };
  return { cwd, env, explore };
}

test("an unknown error that repeats without a fault becomes a finding whose scenario fails", async (t) => {
  const { cwd, explore } = searchOf(t, "120s", 0);
  const { code, leads, failures, trials, repeats } = await explore("--seed", "1");
  assert.equal(repeats, 1, "the longer repeat makes the error frequent, and is judged again without a further run");
  assert.deepEqual([code, trials, leads.map(({ state }) => state)], [1, 1, ["finding"]]);
  const again = await nomosRun(t, ["run", failures[0]?.file ?? "", "--backend", "sim"], { cwd });
  assert.equal(again.code, 1, again.stderr);
  assert.match(again.stdout, /could not compact the store/);
});

test("a rare logged error stays listed as unexplained with its scenario and logs, across searches and shards", async (t) => {
  const { cwd, explore } = searchOf(t, "14s", 18);
  const first = await explore("--seed", "1");
  const [lead] = first.leads;
  assert.deepEqual([first.code, first.why, first.repeats], [0, "no failure in 1 trial; 1 open lead", 1]);
  assert.equal(lead?.id, "log-errors: could not compact the store in slot #");
  assert.match(readFileSync(join(cwd, lead.folder ?? "", "logs/validator-0.log"), "utf8"), /could not compact/);
  assert.ok(existsSync(join(cwd, lead.file)));
  assert.match(
    readFileSync(join(cwd, first.index ?? ""), "utf8"),
    /\*\*open\*\* \| \[a node logs the error "could not compact/,
  );

  const next = await explore("--shard", "1/1", "--seed", "2");
  assert.deepEqual([next.saved, next.repeats, next.leads.map(({ file }) => file)], [{}, 1, [lead.file]]);
  const { stdout } = await nomosRun(t, ["summary", "--verbose"], { cwd });
  assert.match(stdout, /Leads: 1 open\n.*could not compact.*\nPASSED {2}no failure in 1 trial; 1 open lead/s);
});

test("a search writes the scenario of an unexplained anomaly again if its file was deleted", async (t) => {
  const { cwd, explore } = searchOf(t, "14s", 18);
  const [lost] = (await explore("--seed", "1")).leads;
  rmSync(join(cwd, lost?.file ?? "no lead"));
  const [lead] = (await explore("--seed", "1")).leads;
  assert.ok(lead && existsSync(join(cwd, lead.file)));
});

test("rerunning an earlier search's anomaly restores its secret, or names the missing variable", async (t) => {
  const noting = `.nodeEnv(process.env.API_TOKEN ? { API_TOKEN: process.env.API_TOKEN } : {}).withWorkload({ name: "note",
    start: async ({ plan }) => (await import("node:fs")).appendFileSync("tokens", plan.nodeEnv?.API_TOKEN + " ") })`;
  const { cwd, env, explore } = searchOf(t, "14s", 18, noting);
  env["API_TOKEN"] = "made-up-7f3a9c41";
  await explore("--seed", "1");
  rmSync(join(cwd, "tokens"));
  await explore("--seed", "2");
  assert.match(readFileSync(join(cwd, "tokens"), "utf8"), /^(made-up-7f3a9c41 ){2,}$/);
  env["API_TOKEN"] = "";
  assert.match((await explore("--seed", "2")).stderr, /needs the variable API_TOKEN/);
});
