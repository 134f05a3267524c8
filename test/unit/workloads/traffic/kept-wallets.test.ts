import assert from "node:assert/strict";
import test from "node:test";
import { amounts } from "../../../../lib/workloads/traffic/transactions/kept-wallets.ts";

test("each retry of a transfer uses a different amount", () => {
  const amountOf = amounts();
  assert.deepEqual(
    [0, 0, 1, 0, 1].map((n) => amountOf(n)),
    [10_000n, 10_001n, 10_000n, 10_002n, 10_001n],
  );
});
