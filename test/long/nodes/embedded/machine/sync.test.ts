import assert from "node:assert/strict";
import test from "node:test";
import type { VirtualNetwork } from "../../../../../lib/deployers/simulation/virtual-network.ts";
import { txHash } from "../../../../../lib/model/chain/suite.ts";
import { signSelfTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { SLOW } from "../../../../support/marks.ts";
import {
  createFixture,
  createNetwork,
  type Fixture,
  heal,
  partition,
  slotTime,
  WALLET_VALUE,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";

/** The time within a slot by which its blocks have reached every node. */
const MID_SLOT = 500;

function assertOneTip(network: VirtualNetwork): void {
  const tips = network.running().map(([name, machine]) => `${machine.info().tip} at ${name}`);
  assert.equal(new Set(tips.map((tip) => tip.split(" ")[0])).size, 1, tips.join("\n"));
}

function transferOf(fixture: Fixture, index: number) {
  const wallet = fixture.wallets[index] as Wallet;
  return signSelfTransfer(wallet, genesisNoteOf(fixture.genesis, wallet.pk)?.id ?? "", WALLET_VALUE);
}

for (const topology of ["star", "full"] as const) {
  for (const loss of [0, 0.1]) {
    test(`a restarted node catches up (${topology} topology, ${loss * 100} % loss)`, () => {
      const fixture = createFixture({ nodes: 5, topology });
      const { network, clock } = createNetwork(fixture, { link: { loss } });
      clock.runUntil(slotTime(10));
      network.kill("validator-3");
      clock.runUntil(slotTime(40));
      network.start("validator-3");
      assert.equal(network.machine("validator-3").info().mode, "Bootstrapping");
      clock.runUntil(slotTime(50));
      network.links.common = { ...network.links.common, loss: 0 };
      clock.runUntil(slotTime(55) + MID_SLOT);
      assertOneTip(network);
      assert.equal(network.machine("validator-3").info().mode, "Online");
    });
  }
}

test("a late joiner fetches several batches of blocks within two slots, then proposes", SLOW, () => {
  const fixture = createFixture({ nodes: 5, topology: "star", wallets: 10 });
  const late = "validator-4";
  const joined: number[] = [];
  const { network, clock } = createNetwork(fixture, {
    up: fixture.names.filter((name) => name !== late),
    watch: (node, output) => {
      if (node === late && output.type === "persist" && output.record.type === "proposed")
        joined.push(output.record.slot);
    },
  });
  for (let i = 0; i < 10; i++) network.submit("validator-1", transferOf(fixture, i));
  clock.runUntil(slotTime(170));
  assert.ok(network.machine("validator-0").info().height > 2 * 64, "more than two batches");
  network.start(late);
  clock.runUntil(slotTime(172) + MID_SLOT);
  assertOneTip(network);
  assert.equal(network.machine(late).info().lib, network.machine("validator-0").info().lib);
  assert.equal(network.machine(late).totalValue(), 5_000n + 10n * WALLET_VALUE);
  clock.runUntil(slotTime(190));
  assert.ok(joined.length > 0, "the late joiner proposes");
});

test("a wiped node fetches the whole chain again", () => {
  const fixture = createFixture({ nodes: 4 });
  const { network, clock } = createNetwork(fixture);
  clock.runUntil(slotTime(30));
  network.kill("validator-2");
  network.wipe("validator-2");
  clock.runUntil(slotTime(33));
  network.start("validator-2");
  clock.runUntil(slotTime(36) + MID_SLOT);
  assertOneTip(network);
});

test("a node includes a transaction again after a reorganisation drops its block", () => {
  const fixture = createFixture({ nodes: 8, wallets: 1 });
  const { network, clock } = createNetwork(fixture);
  const [minority, majority] = [fixture.names.slice(0, 1), fixture.names.slice(1)];
  clock.runUntil(slotTime(5));
  partition(network, [minority, majority]);
  const transfer = transferOf(fixture, 0);
  const hash = txHash(transfer.tx);
  const lonely = network.machine("validator-0");
  assert.equal(network.submit("validator-0", transfer), null);
  let slot = 6;
  while (lonely.txStatus([hash])[0]?.type !== "in-block") {
    assert.ok(slot < 14, "the minority never included it");
    clock.runUntil(slotTime(slot++) + MID_SLOT);
  }
  const [before] = lonely.txStatus([hash]);
  assert.equal(network.machine("validator-1").txStatus([hash])[0]?.type, "unknown");
  while (network.machine("validator-1").info().height <= lonely.info().height) {
    assert.ok(slot < 16, "the majority is no longer than the minority");
    clock.runUntil(slotTime(slot++) + MID_SLOT);
  }
  heal(network);
  clock.runUntil(slotTime(slot + 5) + MID_SLOT);
  assertOneTip(network);
  for (const [name, machine] of network.running()) {
    const [status] = machine.txStatus([hash]);
    assert.equal(status?.type, "in-block", name);
    assert.notDeepEqual(status, before, "in another block than before");
  }
});

test("a node sends pending transactions to nodes that were cut off when they arrived", () => {
  const fixture = createFixture({ nodes: 4, wallets: 1 });
  const { network, clock } = createNetwork(fixture);
  clock.runUntil(slotTime(0));
  partition(network, [["validator-0"], fixture.names.slice(1)]);
  clock.runUntil(slotTime(0) + 1);
  const transfer = transferOf(fixture, 0);
  network.submit("validator-0", transfer);
  assert.equal(network.machine("validator-1").mempoolMetrics().pendingItems, 0);
  heal(network);
  clock.runUntil(slotTime(0) + 200);
  assert.equal(network.machine("validator-1").mempoolMetrics().pendingItems, 1);
});
