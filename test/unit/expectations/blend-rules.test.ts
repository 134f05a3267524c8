import assert from "node:assert/strict";
import test from "node:test";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import { DEFAULT_BLEND } from "../../../lib/model/chain-definition.ts";
import type { EventData } from "../../../lib/model/events.ts";
import { planOf, Recording } from "../../support/recording.ts";

const NODES = ["validator-0", "validator-1", "validator-2"];
const EPOCH_SLOTS = 30;
const consensus = { slotMs: 2_000, k: 5, f: 0.5, tieBreak: "first-seen" } as const;
const chain = {
  blend: { ...DEFAULT_BLEND, providers: 2 },
  epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 },
};
type Providers = EventData<"blend.seen">["providers"];

/** The providers of the genesis, which prove their activity in every epoch until `provesUntil`. */
function ledger(epoch: number, provesUntil = Infinity): Providers {
  const nonce = Math.min(epoch, provesUntil);
  return NODES.slice(0, 2).map((provider) => ({
    provider,
    created: 0,
    active: Math.max(2, nonce),
    withdrawn: null,
    nonce,
  }));
}

function kinds(
  providersIn: (epoch: number) => Providers,
  isCore: (node: string, epoch: number) => boolean,
  isCut = false,
  { peersIn = (_epoch: number): number => 1, dropsAt = 0, late = { slot: 0, tip: 0 } } = {},
) {
  const run = new Recording(planOf({ validators: 3, executors: 0 }, { consensus, chain })).boot();
  run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 });
  for (const node of NODES.slice(late.slot > 0 ? 1 : 0)) run.at(100, "node.online", { node, start: 1 });
  const cut = { from: "validator-0", to: "validator-1", delayMs: 0, jitterMs: 0, loss: 1 };
  if (isCut) run.at(200, "links.set", { conditions: [cut] });
  for (let slot = 1; slot < 7 * EPOCH_SLOTS; slot++) {
    run.block(slot, { on: NODES.slice(slot > late.tip && slot <= late.slot ? 1 : 0) });
    if (slot === late.slot) run.at(slot * 2_000 + 520, "node.online", { node: "validator-0", start: 1 });
    const epoch = Math.floor(slot / EPOCH_SLOTS);
    const dropped = { node: "validator-1", request: "withdraw", since: (slot - 10) * 2_000, blocks: 10 };
    if (slot === dropsAt) run.at(slot * 2_000 + 550, "blend.dropped", { ...dropped, isNonceTaken: false });
    for (const node of slot % 5 === 0 ? NODES : []) {
      const seen = { slot, isCore: isCore(node, epoch), peers: peersIn(epoch), providers: providersIn(epoch) };
      run.at(slot * 2_000 + 600, "blend.seen", { node, start: 1, ...seen });
    }
  }
  return [
    ...new Set(
      chainRules.judge(run.evidence(), {}).violations?.map(({ kind, node }) => `${kind} ${node ?? ""}`.trim()),
    ),
  ];
}

const isProvider = (node: string) => node !== "validator-2";

test("providers that prove their activity and work as core nodes keep the rules", () => {
  assert.deepEqual(kinds(ledger, isProvider), []);
});

test("a node is reported if its role in Blend differs from its role in the ledger", () => {
  const idle = kinds(ledger, (node, epoch) => isProvider(node) && !(node === "validator-1" && epoch === 3));
  assert.deepEqual(idle, ["blend-role-off-ledger validator-1"]);
  assert.deepEqual(
    kinds(ledger, () => true),
    ["blend-role-off-ledger validator-2"],
  );
});

test("when a withdrawal leaves too few members, the other provider must stop serving too", () => {
  const leaving = (epoch: number) =>
    ledger(epoch).map((one, i) => (i === 1 && epoch >= 2 ? { ...one, withdrawn: 4 } : one));
  assert.deepEqual(
    kinds(leaving, (node, epoch) => isProvider(node) && epoch < 4),
    [],
  );
  const stays = kinds(leaving, (node, epoch) => isProvider(node) && (epoch < 4 || node === "validator-0"));
  assert.deepEqual(stays, ["blend-role-off-ledger validator-0"]);
});

test("providers that never get a proof into the chain fail, unless faults disturbed them", () => {
  const untilLapse = (node: string, epoch: number) => isProvider(node) && epoch <= 4;
  assert.deepEqual(
    kinds((epoch) => ledger(epoch, 0), untilLapse),
    ["providers-never-active"],
  );
  assert.deepEqual(
    kinds((epoch) => ledger(epoch, 0), untilLapse, true),
    [],
  );
});

test("the epoch in the upper half of a nonce is no proof of activity", () => {
  const late = (epoch: number) => ledger(epoch, 0).map((one) => ({ ...one, nonce: 2 ** 32 }));
  assert.deepEqual(
    kinds(late, (node, epoch) => isProvider(node) && epoch <= 4),
    ["providers-never-active"],
  );
});

test("core nodes without peers for an epoch fail, unless a fault explains it", () => {
  const lonely = { peersIn: (epoch: number) => Number(epoch !== 3) };
  const both = ["blend-without-peers validator-0", "blend-without-peers validator-1"];
  assert.deepEqual(kinds(ledger, isProvider, false, lonely), both);
  assert.deepEqual(kinds(ledger, isProvider, true, lonely), []);
});

test("a withdrawal that had to be asked for again fails, unless a fault explains it", () => {
  assert.deepEqual(kinds(ledger, isProvider, false, { dropsAt: 90 }), ["provider-request-lost validator-1"]);
  assert.deepEqual(kinds(ledger, isProvider, true, { dropsAt: 90 }), []);
});

test("a provider that goes online with the tip of an earlier epoch may miss this epoch, but no later one", () => {
  const slot = 3 * EPOCH_SLOTS + 5;
  const missing = (epoch: number, tip: number) =>
    kinds(ledger, (node, now) => isProvider(node) && (node !== "validator-0" || now !== epoch), false, {
      late: { slot, tip },
    }).includes("blend-role-off-ledger validator-0");
  assert.deepEqual([missing(3, 5), missing(4, 5), missing(3, slot)], [false, true, true]);
});
