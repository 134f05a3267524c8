import assert from "node:assert/strict";
import { test } from "node:test";
import { Changes } from "../../../../lib/core/changes.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { Exploration } from "../../../../lib/search/explore/exploring.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { openSearch } from "../../../support/search-session.ts";

const SMALL = scenario("small")
  .topologyWith((t) => t.networkFull().validators(2))
  .withRunDuration("30s")
  .exploreWith({ nodes: 2, faultCount: 0 })
  .build();

test("only one trial waits for machine capacity at a time, however many jobs a search may have", async (t) => {
  const parts = await openSearch(t, SMALL);
  const room = { isTaken: false, waiting: 0, mostWaiting: 0, changes: new Changes() };
  const admit = async () => {
    room.mostWaiting = Math.max(room.mostWaiting, ++room.waiting);
    await room.changes.until(() => !room.isTaken && (room.isTaken = true));
    room.waiting--;
    return {
      [Symbol.dispose]() {
        room.isTaken = false;
        room.changes.notify();
      },
    };
  };
  Object.assign(parts.session, { admit });
  const limits = { jobs: 4, trials: 4, shard: { index: 1, count: 1 }, budgetMs: Infinity, shrinkMs: 0 };
  const memory = new Memory(parts.saved, "small", "");
  const search = new Exploration({ ...parts, ...limits, seed: "1", untilFailure: false, memory });
  await search.search();
  assert.deepEqual([search.trials, room.mostWaiting], [4, 1]);
});

test("closing a search ends its work, even work that has no time limit", async (t) => {
  const { session } = await openSearch(t, SMALL);
  const signal = session.within(Infinity);
  await session[Symbol.asyncDispose]();
  assert.equal(signal.aborted, true);
});
