import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { randomStream } from "../../../../lib/core/random.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { Content } from "../../../../lib/workloads/traffic/transactions/content.ts";
import { Lanes } from "../../../../lib/workloads/traffic/transactions/lanes.ts";
import { TransactionsOptionsSchema } from "../../../../lib/workloads/traffic/transactions/options.ts";
import { runVirtually } from "../../../support/virtual-run.ts";
import { walletsWithoutChain } from "../../../support/wallets.ts";

const wallets = walletsWithoutChain("mix", 10);

test("each group of users pays others as often as configured, and users in no group never do", () => {
  const groups = [
    { users: 2, othersPercent: 100 },
    { users: 3, othersPercent: 50 },
  ];
  const options = v.parse(TransactionsOptionsSchema, { groups });
  const lanes = new Lanes(wallets, 10);
  const content = new Content(options, lanes, { random: (name) => randomStream("mix", name) });
  const others = wallets.map(() => 0);
  const received = new Set<string>();
  for (let n = 0; n < 10_000; n++) {
    // Nothing is sent, so every wallet still owns its first note.
    const lane = lanes.take(0);
    assert.ok(lane);
    const index = wallets.findIndex(({ pk }) => pk === lane.wallet.pk);
    const recipient = content.recipient(lane);
    if (!recipient) continue;
    assert.notEqual(recipient.pk, lane.wallet.pk);
    others[index] = (others[index] ?? 0) + 1;
    received.add(recipient.pk);
  }
  assert.deepEqual(others.slice(0, 2), [1_000, 1_000]);
  for (const count of others.slice(2, 5)) assert.ok(count > 400 && count < 600, `${count} of 1,000`);
  assert.deepEqual(others.slice(5), [0, 0, 0, 0, 0]);
  assert.equal(received.size, wallets.length);
});

test("the chain includes every transaction of two groups of users", async () => {
  const plan = scenario("groups")
    .topologyWith((t) => t.networkStar().validators(3))
    .wallets(30)
    .transactionsWith((txs) =>
      txs.rate(5).mix([
        { users: 10, others: 100 },
        { users: 10, self: 50, others: 50 },
      ]),
    )
    .expectConservation()
    .withRunDuration("60s")
    .build();
  const run = await runVirtually(plan, { seed: "groups", profile: "fast" });
  assert.equal(run.verdict, "passed", run.why);
});
