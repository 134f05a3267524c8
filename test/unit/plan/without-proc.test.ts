import assert from "node:assert/strict";
import { test } from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { must } from "../../../lib/core/errors.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { longChain } from "../../../lib/search/generate/themes/long-chain.ts";

const { registry } = builtIn();

function planned(lacksProc: boolean) {
  const written = scenario("cut")
    .topologyWith((t) => t.networkFull().validators(3))
    .chainWith({ blend: {} })
    .allowFaults("delay")
    .steps(async () => {})
    .build();
  const deployers = new Map([["local", { ...must(registry.deployers.get("local"), "the backend"), lacksProc }]]);
  return resolve(written, { drawnSeed: "1", nodeKind: "logos" }, { ...registry, deployers });
}

test("without /proc, a plan warns that link faults can miss Blend's edge nodes", () => {
  const warns = (lacksProc: boolean) =>
    planned(lacksProc).warnings.some(({ message }) => /Blend's edge nodes/.test(message));
  assert.deepEqual([warns(true), warns(false)], [true, false]);
});

test("without /proc, a search doesn't use the theme that grows a long chain", () => {
  const nodeKind = must(registry.nodeKinds.get("logos"), "the node kind");
  const why = (lacksProc: boolean) =>
    longChain.lacks?.({
      resolved: planned(lacksProc),
      nodeKind,
      isSimulated: false,
      bounds: { nodes: [3, 4], stakes: null },
    });
  assert.deepEqual([why(true), why(false)], ["local processes are measured only on Linux", null]);
});
