import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { must } from "../../lib/core/errors.ts";
import { scenario } from "../../lib/index.ts";
import { GrownChain } from "../../lib/search/explore/grown-chain.ts";
import { faultsOf } from "../../lib/search/generate/document.ts";
import type { DrawJob } from "../../lib/search/workers/protocol.ts";
import { scratch } from "../support/program.ts";
import { openSearch } from "../support/search-session.ts";

test("a search grows a long chain once, starts later trials from it, and keeps it afterwards only if a saved scenario needs it", async (t) => {
  const written = scenario("long")
    .topologyWith((nodes) => nodes.validators(4))
    .build();
  const { session, setting, space, saved } = await openSearch(t, written);
  const resolve = t.mock.method(setting.planner, "resolve");
  const chain = new GrownChain(setting.planner, { scratch: scratch(t), saved, shown: (path) => session.shown(path) });
  const trial = (seed: string, ...mix: string[]) =>
    chain.trial(
      { type: "draw", space, seeds: { family: seed, trial: seed }, mix: ["long-chain", ...mix] },
      (job: DrawJob) => session.workers.run(job, t.signal),
    );

  const first = await trial("1", "restarts");
  assert.deepEqual([first.verdict, first.run?.document.snapshot], ["passed", undefined], first.why);
  assert.ok(resolve.mock.callCount() < 10, `the search waited for ${resolve.mock.callCount()} plans`);
  const later = await trial("2", "payments");
  assert.deepEqual([later.verdict, later.run?.coverage.themes], ["passed", ["long-chain", "payments"]], later.why);
  assert.equal(existsSync(saved), false);

  const { document } = must(chain.lasting(later).run, "the run");
  assert.deepEqual([document.snapshot, faultsOf(document)[0]?.kind], ["found/long-chain-1", "wipe"]);
  assert.ok(existsSync(join(saved, "long-chain-1/snapshot.json")));
  assert.equal((await session.workers.run({ type: "document", document }, t.signal)).verdict, "passed");
  assert.equal((await trial("3", "odd-genesis")).run?.document.snapshot, undefined);
});
