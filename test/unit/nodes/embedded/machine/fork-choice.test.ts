import assert from "node:assert/strict";
import test from "node:test";
import type { Block, ConsensusParams } from "../../../../../lib/model/chain/types.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import type { Message, Output, Step } from "../../../../../lib/nodes/embedded/machine/types.ts";
import { Forge } from "./support/blocks.ts";
import { createFixture, type Fixture, slotTime } from "./support/network.ts";

const K = 3;
const NOW = slotTime(30);

/** Every node leads every slot, which allows any tree of blocks. */
function fixtureOf(tieBreak: ConsensusParams["tieBreak"]): { fixture: Fixture; forge: Forge } {
  const fixture = createFixture({ nodes: 3, consensus: { f: 1, k: K, tieBreak } });
  return { fixture, forge: new Forge(fixture) };
}

/** Creates a machine in slot 30 that hasn't proposed. */
function observer(fixture: Fixture): Machine {
  const machine = new Machine({ ...fixture.config("validator-0"), neighbours: ["peer", "other"] }, null, NOW);
  machine.start(NOW);
  return machine;
}

function tell(machine: Machine, message: Message, from = "peer", now = NOW): Step {
  return machine.handle({ type: "message", from, message }, now);
}

function show(machine: Machine, blocks: readonly Block[]): Output[] {
  return blocks.flatMap((block) => [...tell(machine, { type: "block", block }).outputs]);
}

/** Creates a chain of blocks in consecutive slots on a parent. */
function branch(forge: Forge, name: string, parent: string, fromSlot: number, length: number): Block[] {
  const blocks: Block[] = [];
  for (let i = 0; i < length; i++) blocks.push(forge.block(name, fromSlot + i, blocks.at(-1)?.id ?? parent));
  return blocks;
}

test("a node breaks a tie between chains by the smaller tip id or by first-seen, as configured", () => {
  for (const tieBreak of ["smaller-id", "first-seen"] as const) {
    const { fixture, forge } = fixtureOf(tieBreak);
    const rivals = fixture.names.map((name) => forge.block(name, 1)).sort((a, b) => (a.id < b.id ? -1 : 1));
    for (const order of [rivals, rivals.toReversed()]) {
      const machine = observer(fixture);
      show(machine, order);
      const expected = tieBreak === "smaller-id" ? rivals[0] : order[0];
      assert.equal(machine.info().tip, expected?.id, tieBreak);
    }
  }
});

test("a node follows the longer chain and finalises the block k below its tip", () => {
  const { fixture, forge } = fixtureOf("smaller-id");
  const short = branch(forge, "validator-1", fixture.genesis.id, 1, 2);
  const long = branch(forge, "validator-2", fixture.genesis.id, 1, 5);
  const machine = observer(fixture);
  show(machine, short);
  const outputs = show(machine, long);
  assert.deepEqual(machine.info(), { tip: long[4]?.id, lib: long[1]?.id, slot: 5, height: 5, mode: "Bootstrapping" });
  assert.deepEqual(
    machine.headers(),
    long
      .slice(1)
      .map(({ id }) => id)
      .toReversed(),
  );
  assert.deepEqual(machine.headers(long[3]?.id, long[2]?.id), [long[3]?.id, long[2]?.id]);
  assert.deepEqual(machine.headers("00".repeat(32)), []);
  assert.deepEqual(machine.headers(long[0]?.id), [], "below the LIB");
  assert.equal(machine.block(fixture.genesis.id), null, "genesis is not stored");
  assert.equal(machine.block(short[0]?.id ?? ""), short[0], "a fork that was cut off is still stored");
  const logs = outputs.flatMap((output) => (output.type === "log" ? [output.text] : []));
  assert.ok(logs.some((text) => /chain reorganised to block 0x.* at height \d: \d blocks removed/.test(text)));
  assert.ok(logs.some((text) => text === `block 0x${long[1]?.id} at height 2 is final`));
});

test("a node refuses a longer chain that forked below the LIB", () => {
  const { fixture, forge } = fixtureOf("smaller-id");
  const machine = observer(fixture);
  const mine = branch(forge, "validator-1", fixture.genesis.id, 1, 5);
  show(machine, mine);
  const theirs = branch(forge, "validator-2", fixture.genesis.id, 1, 9);
  const outputs = show(machine, theirs);
  assert.equal(machine.info().tip, mine[4]?.id);
  assert.ok(outputs.some((output) => output.type === "log" && /forked before the last final block/.test(output.text)));
  assert.ok(!outputs.some((output) => output.type === "send"), "nothing is fetched or passed on");
});

test("a node imports blocks that arrive in reverse order", () => {
  const { fixture, forge } = fixtureOf("smaller-id");
  const machine = observer(fixture);
  const blocks = branch(forge, "validator-1", fixture.genesis.id, 1, 6);
  show(machine, blocks.toReversed());
  assert.equal(machine.info().tip, blocks[5]?.id);
});

test("a node accepts two blocks of one leader in one slot and logs a warning", () => {
  const { fixture, forge } = fixtureOf("first-seen");
  const machine = observer(fixture);
  const [base] = branch(forge, "validator-1", fixture.genesis.id, 1, 1) as [Block];
  const twins = [forge.block("validator-2", 2, base.id), forge.block("validator-2", 2, fixture.genesis.id)];
  const outputs = show(machine, [base, ...twins]);
  for (const { id } of twins) assert.ok(machine.block(id));
  assert.ok(outputs.some((output) => output.type === "log" && /has two blocks in slot 2/.test(output.text)));
});

test("a node asks another neighbour when one doesn't answer within a quarter of a slot", () => {
  const { fixture, forge } = fixtureOf("smaller-id");
  const machine = observer(fixture);
  for (const peer of ["peer", "other"]) machine.handle({ type: "connected", peer }, NOW);
  const blocks = branch(forge, "validator-1", fixture.genesis.id, 1, 4);
  const tip = blocks[3]?.id ?? "";
  const requests = ({ outputs }: Step) =>
    outputs.flatMap((output) => (output.type === "send" && output.message.type === "sync-request" ? [output.to] : []));
  const first = tell(machine, { type: "hello", genesis: fixture.genesis.id, tip, height: 4 });
  assert.deepEqual(requests(first), ["peer"]);
  assert.deepEqual(requests(machine.handle({ type: "tick" }, NOW + 249)), []);
  assert.deepEqual(requests(machine.handle({ type: "tick" }, NOW + 250)), ["other"]);
  tell(machine, { type: "sync-reply", want: tip, blocks, more: false }, "other", NOW + 260);
  assert.ok(machine.headers(machine.info().tip, fixture.genesis.id).includes(tip));
});

test("a node fetches nothing from a neighbour on another network", () => {
  const { fixture } = fixtureOf("smaller-id");
  const machine = observer(fixture);
  machine.handle({ type: "connected", peer: "peer" }, NOW);
  const { outputs } = tell(machine, { type: "hello", genesis: "ab".repeat(32), tip: "cd".repeat(32), height: 9 });
  assert.deepEqual(
    outputs.map(({ type }) => type),
    ["log"],
  );
});
