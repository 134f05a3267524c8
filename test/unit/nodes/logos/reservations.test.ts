import assert from "node:assert/strict";
import test from "node:test";
import type { Plan } from "../../../../lib/model/plan.ts";
import { logosLedger } from "../../../../lib/nodes/logos/chain-ledger.ts";
import { V0_4 } from "../../../../lib/nodes/logos/generations/v0.4/dialects.ts";
import { planOf } from "../../../support/recording.ts";

function reservedBlocksWith(programs: Plan["programs"]): number | undefined {
  const plan = planOf({ validators: 2, executors: 0 }, { programs });
  const chain = { genesisId: null, deployment: "{}", filesOf: () => assert.fail("the ledger needs no files") };
  return logosLedger({ plan, dialect: V0_4, dialects: [V0_4], chain, onFunded: () => {} }).reservedBlocks;
}

test("the reservations of wallets are judged in a comparison, unless a program's patch may change them", () => {
  assert.equal(reservedBlocksWith([{ name: "old" }, { name: "new" }]), 10);
  assert.equal(reservedBlocksWith([{ name: "old" }, { name: "new", configPatch: { wallet: {} } }]), undefined);
});
