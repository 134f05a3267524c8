import assert from "node:assert/strict";
import test from "node:test";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { planOf, Recording } from "../../support/recording.ts";

const node = "validator-0";

/** The hub of a star restarts at 10 s, while its links to the `cut` nodes are down until 40 s. */
function isTooEarly({
  onlineAt = 30_000,
  cut = ["validator-1", "validator-2"],
  initialDownload = true,
  libHeight = 0,
  leads = false,
  programs = undefined as Plan["programs"],
}) {
  const conditions = cut.map((to) => ({ from: node, to, delayMs: 0, jitterMs: 0, loss: 1 }));
  const run = new Recording(
    planOf({ validators: 3, executors: 0 }, { chain: { settings: { initialDownload } }, programs }),
  )
    .boot()
    .at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 })
    .block(1)
    .at(5_000, "links.set", { conditions })
    .at(10_000, "node.started", { node, start: 2, handle: "pid 2", by: "fault" })
    .at(10_100, "node.answered", { node, start: 2 })
    .at(10_100, "chain.view", { node, tip: "b1", height: 1, slot: 1, lib: libHeight ? "b1" : "genesis", libHeight });
  if (leads) run.at(20_000, "block.proposed", { node, block: "x2", at: 20_000 });
  const online = () => run.at(onlineAt, "node.online", { node, start: 2 });
  if (onlineAt < 40_000) online();
  run.at(40_000, "links.set", { conditions: [] });
  if (onlineAt >= 40_000) online();
  const { violations = [] } = chainRules.judge(run.evidence(), {});
  return violations.some(({ kind }) => kind === "online-without-download");
}

test("a node with an initial download fails if it goes online while none of its peers can answer", () => {
  const cases = [{}, { onlineAt: 41_000 }, { cut: ["validator-1"] }, { initialDownload: false }];
  assert.deepEqual(cases.map(isTooEarly), [true, false, false, false]);
});

test("the initial download is judged in a comparison too, unless a program's patch may change the peers", () => {
  const patched = { name: "new", configPatch: { network: {} } };
  const cases = [{ programs: [{ name: "old" }, { name: "new" }] }, { programs: [{ name: "old" }, patched] }];
  assert.deepEqual(cases.map(isTooEarly), [true, false]);
});

test("a node with final blocks may report itself as online during its initial download, but may not propose a block", () => {
  assert.deepEqual([{ libHeight: 1 }, { libHeight: 1, leads: true }].map(isTooEarly), [false, true]);
});
