import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import type { VirtualNetwork } from "../../../../../lib/deployers/simulation/virtual-network.ts";
import { recoverBlob, verifyShare } from "../../../../../lib/model/chain/blob.ts";
import { signerOf } from "../../../../../lib/model/chain/keys.ts";
import { txHash } from "../../../../../lib/model/chain/suite.ts";
import { type Block, type DaParams, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { signTransfer } from "../../../../../lib/model/chain/wallet.ts";
import type { Output } from "../../../../../lib/nodes/embedded/machine/types.ts";
import {
  type Misbehaviour,
  MisbehaviourSchema,
  misbehaviourDefect,
  misbehaviourText,
} from "../../../../../lib/nodes/embedded/misbehaviour/misbehaviour.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import {
  createFixture,
  createNetwork,
  type Fixture,
  slotTime,
  WALLET_VALUE,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";

const BAD = "validator-2";
const DA: DaParams = {
  shares: 4,
  needed: 2,
  members: [
    ["validator-0", "validator-1"],
    ["validator-1", "validator-2"],
    ["validator-2", "validator-3"],
    ["validator-3", "validator-0"],
  ],
  samples: 2,
};

/** Creates a network of five nodes in which some misbehave, and collects all log lines. */
function networkWith(misbehave: v.InferInput<typeof MisbehaviourSchema>, bad: readonly string[] = [BAD]) {
  const honest = createFixture({ nodes: 5, executors: 1, wallets: 4, da: DA });
  const dose = v.parse(MisbehaviourSchema, misbehave);
  const fixture: Fixture = {
    ...honest,
    config: (name) => (bad.includes(name) ? { ...honest.config(name), misbehave: dose } : honest.config(name)),
  };
  const logs: string[] = [];
  const watch = (node: string, output: Output) => {
    if (output.type === "log") logs.push(`${node} ${output.text}`);
  };
  return { ...createNetwork(fixture, { watch }), fixture, logs };
}

/** Returns a node's chain, oldest block first. */
function chainOf(network: VirtualNetwork, node: string): Block[] {
  const machine = network.machine(node);
  const chain: Block[] = [];
  for (let block = machine.block(machine.info().tip); block; block = machine.block(block.header.parent)) {
    chain.push(block);
  }
  return chain.reverse();
}

function ledBy(fixture: Fixture, node: string, chain: readonly Block[]): number {
  const { key } = signerOf(fixture.config(node).identity.leaderSecret);
  return chain.filter(({ header }) => header.leadership.leaderKey === key).length;
}

test("a node withholds the configured share of its blocks", () => {
  const all = networkWith({ kind: "withhold-blocks", fromSlot: 20 });
  all.clock.runUntil(slotTime(60));
  const chain = chainOf(all.network, "validator-0");
  assert.ok(chain.length > 40);
  assert.ok(
    ledBy(
      all.fixture,
      BAD,
      chain.filter(({ header }) => header.slot < 20),
    ) > 0,
  );
  assert.equal(
    ledBy(
      all.fixture,
      BAD,
      chain.filter(({ header }) => header.slot >= 20),
    ),
    0,
  );
  const kept = all.logs.filter((line) => /withholds its block/.test(line)).length;
  assert.ok(kept > 5, `${kept} withheld`);
  assert.ok(all.logs.some((line) => line.startsWith(`${BAD} misbehaves on purpose`)));

  const half = networkWith({ kind: "withhold-blocks", percent: 50 });
  half.clock.runUntil(slotTime(60));
  assert.ok(ledBy(half.fixture, BAD, chainOf(half.network, "validator-0")) > 0);
});

test("honest nodes still agree when a leader signs two blocks for a slot", () => {
  const { network, clock, logs } = networkWith({ kind: "equivocate" });
  clock.runUntil(slotTime(12.9));
  const notice = logs.find((line) => /signs a second block/.test(line)) ?? "";
  const [first = "", second = ""] = [...notice.matchAll(/0x([0-9a-f]{64})/g)].map(([, id]) => id);
  for (const name of ["validator-0", "validator-3"]) {
    const blocks = [first, second].map((id) => network.machine(name).block(id));
    assert.ok(
      blocks.every((block) => block !== null),
      name,
    );
    assert.equal(blocks[0]?.header.slot, blocks[1]?.header.slot);
    assert.ok(network.machine(name).branchTips().length > 0);
  }
  assert.ok(logs.some((line) => /has two blocks in slot/.test(line)));
  const tips = new Set(network.running().map(([, machine]) => machine.info().tip));
  assert.equal(tips.size, 1);
});

test("a misbehaving node serves an old tip or reports a wrong height", () => {
  const old = networkWith({ kind: "serve-old-tip", slots: 8, fromSlot: 10 });
  old.clock.runUntil(slotTime(9.9));
  assert.equal(old.network.machine(BAD).info().tip, old.network.machine("validator-0").info().tip);
  old.clock.runUntil(slotTime(30.9));
  const { tip, height, slot, lib } = old.network.machine(BAD).info();
  const truth = chainOf(old.network, "validator-0");
  const place = truth.findIndex(({ id }) => id === tip);
  assert.deepEqual([truth[place]?.header.slot, place + 1], [slot, height]);
  assert.ok(slot <= 22 && slot >= 18, `slot ${slot}`);
  assert.equal(lib, truth[place - 10]?.id);

  const lie = networkWith({ kind: "lie-about-height", by: -3 });
  lie.clock.runUntil(slotTime(12.9));
  const honest = lie.network.machine("validator-0").info();
  assert.deepEqual(lie.network.machine(BAD).info(), { ...honest, height: honest.height - 3 });
});

test("honest nodes still include a transaction that a misbehaving one dropped", () => {
  const { network, clock, fixture } = networkWith({ kind: "drop-transactions" });
  clock.runUntil(slotTime(1));
  const wallet = fixture.wallets[0];
  assert.ok(wallet);
  const note = genesisNoteOf(fixture.genesis, wallet.pk);
  assert.ok(note);
  const tx = signTransfer(wallet, [note.id], [{ value: WALLET_VALUE, pk: wallet.pk }]);
  assert.equal(network.submit(BAD, tx), null);
  const spoilt = { ...tx, ledgerProof: new Uint8Array(128) };
  assert.notEqual(network.submit(BAD, spoilt), null);
  clock.runUntil(slotTime(8));
  const status = () => network.machine("validator-0").txStatus([txHash(tx.tx)])[0]?.type;
  assert.equal(status(), "unknown");
  assert.equal(network.submit("validator-0", tx), null);
  clock.runUntil(slotTime(16));
  assert.equal(status(), "in-block");
});

test("honest nodes refuse blocks of a node that accepts double spends", () => {
  const { network, clock, fixture, logs } = networkWith({ kind: "accept-double-spends" });
  const [wallet, other] = fixture.wallets;
  assert.ok(wallet && other);
  const note = genesisNoteOf(fixture.genesis, wallet.pk);
  assert.ok(note);
  clock.runUntil(slotTime(1));
  assert.equal(network.submit("validator-0", signTransfer(wallet, [note.id], [{ value: 100n, pk: wallet.pk }])), null);
  clock.runUntil(slotTime(25));
  const again = signTransfer(wallet, [note.id], [{ value: 100n, pk: other.pk }]);
  assert.match(network.submit("validator-0", again)?.reason ?? "", /already taken by a final transaction/);
  assert.equal(network.submit(BAD, again), null);
  clock.runUntil(slotTime(50));
  assert.ok(logs.some((line) => /^validator-0 refused block .* does not exist or is spent/.test(line)));
  for (const [name, machine] of network.running()) {
    if (name !== BAD) assert.equal(machine.txStatus([txHash(again.tx)])[0]?.type, "unknown", name);
  }
  assert.equal(network.machine(BAD).info().lib, network.machine("validator-0").info().lib);
});

test("a blob is included even if a node loses, corrupts or withholds its shares", async () => {
  for (const kind of ["lose-shares", "corrupt-shares", "withhold-shares"] as const) {
    const { network, clock } = networkWith({ kind });
    clock.runUntil(slotTime(1));
    const sent = network.disperse("executor-0", {
      channel: "da".repeat(32),
      parent: ZERO_ID,
      data: new Uint8Array(248).fill(7),
    });
    clock.runUntil(slotTime(12));
    const result = await sent;
    assert.ok("blob" in result, kind);
    const shares = network.machine(BAD).shares(result.blob);
    assert.deepEqual(
      shares.map((share) => verifyShare(share).ok),
      kind === "corrupt-shares" ? [false, false] : [],
    );
    const sound = [0, 3].map((index) => network.machine("validator-0").share(result.blob, index));
    assert.ok(sound[0] && sound[1]);
    assert.equal(recoverBlob([sound[0], sound[1]]).length, 248);
    const [included] = chainOf(network, "validator-0").filter(({ txs }) => txs.length > 0);
    assert.ok(included, `${kind}: the blob is in no block`);
  }
});

test("a stalled node responds to requests but doesn't follow the chain", () => {
  const { network, clock } = networkWith({ kind: "stall", fromSlot: 10 });
  clock.runUntil(slotTime(30));
  assert.ok(network.machine(BAD).info().slot < 10);
  assert.ok(network.machine("validator-0").info().slot > 25);
});

test("the error for an invalid misbehaviour setting names the offending field", () => {
  const text = (value: unknown) => {
    const defect = misbehaviourDefect(value);
    return defect && `${defect.field}: ${defect.message}`;
  };
  assert.match(text({ kind: "sulk" }) ?? "", /^kind: /);
  assert.match(text({}) ?? "", /^kind: /);
  assert.match(text({ kind: "stall", percent: 50 }) ?? "", /^percent: /);
  assert.match(text({ kind: "equivocate", percent: 0 }) ?? "", /^percent: /);
  assert.match(text({ kind: "serve-old-tip" }) ?? "", /^slots: /);
  assert.match(text({ kind: "lie-about-height", by: 0 }) ?? "", /^by: must not be 0/);
  assert.equal(text({ kind: "stall", fromSlot: 3 }), null);
  const stall: Misbehaviour = { kind: "stall", fromSlot: 3 };
  assert.equal(misbehaviourText(stall), "stall (fromSlot 3)");
});
