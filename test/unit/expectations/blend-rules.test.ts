import assert from "node:assert/strict";
import test from "node:test";
import { observeBlend } from "../../../lib/expectations/chain-rules/blend.ts";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { DEFAULT_BLEND } from "../../../lib/model/node/chain-definition.ts";
import { StatusError } from "../../../lib/model/node/status-error.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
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

interface Setting {
  readonly peersIn?: (epoch: number) => number;
  readonly dropsAt?: number;
  readonly late?: { readonly slot: number; readonly tip: number };
  readonly layers?: number;
  /** Records the slot's block, or further events. Returns true if it has recorded the block. */
  readonly inSlot?: (run: Recording, slot: number) => unknown;
  readonly ofWarnings?: boolean;
}

function kinds(
  providersIn: (epoch: number) => Providers,
  isCore: (node: string, epoch: number) => boolean,
  isCut = false,
  { peersIn = () => 1, dropsAt = 0, late = { slot: 0, tip: 0 }, layers = 1, inSlot, ofWarnings }: Setting = {},
) {
  const run = new Recording(
    planOf({ validators: 3, executors: 0 }, { consensus, chain: { ...chain, blend: { ...chain.blend, layers } } }),
  ).boot();
  run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 });
  for (const node of NODES.slice(late.slot > 0 ? 1 : 0)) run.at(100, "node.online", { node, start: 1 });
  const cut = { from: "validator-0", to: "validator-1", delayMs: 0, jitterMs: 0, loss: 1 };
  if (isCut) run.at(200, "links.set", { conditions: [cut] });
  for (let slot = 1; slot < 7 * EPOCH_SLOTS; slot++) {
    if (inSlot?.(run, slot) !== true)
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
  const { violations, warnings } = chainRules.judge(run.evidence(), {});
  return [...new Set((ofWarnings ? warnings : violations)?.map(({ kind, node }) => `${kind} ${node ?? ""}`.trim()))];
}

const isProvider = (node: string) => node !== "validator-2";

test("Blend providers that prove their activity and work as core nodes pass the Blend rules", () => {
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

test("if a withdrawal leaves Blend with too few providers, the remaining provider must stop acting as a core node too", () => {
  const leaving = (epoch: number) =>
    ledger(epoch).map((one, i) => (i === 1 && epoch >= 2 ? { ...one, withdrawn: 4 } : one));
  assert.deepEqual(
    kinds(leaving, (node, epoch) => isProvider(node) && epoch < 4),
    [],
  );
  const stays = kinds(leaving, (node, epoch) => isProvider(node) && (epoch < 4 || node === "validator-0"));
  assert.deepEqual(stays, ["blend-role-off-ledger validator-0"]);
});

test("Blend providers that never get a proof into the chain fail, unless faults disturbed them", () => {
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

test("an epoch number in the upper half of a Blend provider's nonce doesn't count as an activity proof", () => {
  const late = (epoch: number) => ledger(epoch, 0).map((one) => ({ ...one, nonce: 2 ** 32 }));
  assert.deepEqual(
    kinds(late, (node, epoch) => isProvider(node) && epoch <= 4),
    ["providers-never-active"],
  );
});

test("Blend core nodes without peers for an epoch fail, unless a fault explains it", () => {
  const lonely = { peersIn: (epoch: number) => Number(epoch !== 3) };
  const both = ["blend-without-peers validator-0", "blend-without-peers validator-1"];
  assert.deepEqual(kinds(ledger, isProvider, false, lonely), both);
  assert.deepEqual(kinds(ledger, isProvider, true, lonely), []);
});

test("a Blend withdrawal that had to be requested again fails the run, unless a fault explains it", () => {
  assert.deepEqual(kinds(ledger, isProvider, false, { dropsAt: 90 }), ["provider-request-lost validator-1"]);
  assert.deepEqual(kinds(ledger, isProvider, true, { dropsAt: 90 }), []);
});

test("a Blend provider that goes online with an outdated tip must act as a core node only from the next epoch on", () => {
  const slot = 3 * EPOCH_SLOTS + 5;
  const missing = (epoch: number, tip: number) =>
    kinds(ledger, (node, now) => isProvider(node) && (node !== "validator-0" || now !== epoch), false, {
      late: { slot, tip },
    }).includes("blend-role-off-ledger validator-0");
  assert.deepEqual([missing(3, 5), missing(4, 5), missing(3, slot)], [false, true, true]);
});

/** With this many layers, the lottery hardly ever leaves a provider without a proof. */
const SURE = { layers: 3 };
const allStop = (epoch: number) => ledger(epoch, 1).map((one) => ({ ...one, active: epoch === 0 ? 2 : 1 }));
const untilEpoch = (last: number) => (node: string, epoch: number) => isProvider(node) && epoch <= last;
const ofProofs = (found: readonly string[]) => found.filter((kind) => kind.startsWith("provider"));

test("a Blend provider that never proves its activity is reported, even if another provider does", () => {
  const oneNever = (epoch: number) => [...ledger(epoch).slice(0, 1), ...ledger(epoch, 0).slice(1)];
  assert.deepEqual(kinds(oneNever, untilEpoch(4), false, SURE), ["provider-inactive validator-1"]);
});

test("Blend providers that stop after their first proof get a warning after two epochs, and fail after three", () => {
  const both = ["provider-inactive validator-0", "provider-inactive validator-1"];
  assert.deepEqual(ofProofs(kinds(allStop, untilEpoch(3), false, SURE)), both);
  assert.deepEqual(ofProofs(kinds(allStop, untilEpoch(2), false, SURE)), []);
  assert.deepEqual(kinds(allStop, untilEpoch(2), false, { ...SURE, ofWarnings: true }), both);
});

test("missing activity proofs don't fail the run if short epochs make the lottery hard to win", () => {
  assert.deepEqual(ofProofs(kinds(allStop, untilEpoch(3))), []);
});

test("a Blend provider's activity proof may be missing if the storage price rose before the provider received the epoch's first block", () => {
  const found = (storageIn: (epoch: number) => number) => {
    const inSlot = (run: Recording, slot: number) => {
      // The nodes show the first blocks of each epoch late.
      if (slot % EPOCH_SLOTS < 3 && slot > 3) {
        const block = { node: "validator-2", block: `b${slot}`, parent: `b${slot - 1}`, height: slot, slot };
        run.at(slot * 2_000 + 500, "block.seen", { ...block, txs: [], messages: [] });
      } else run.block(slot);
      const storage = storageIn(Math.floor(slot / EPOCH_SLOTS));
      run.at(slot * 2_000 + 510, "block.priced", { node: "validator-2", block: `b${slot}`, execution: 1, storage });
      return true;
    };
    return ofProofs(kinds((epoch) => ledger(epoch, 0), untilEpoch(4), false, { ...SURE, inSlot }));
  };
  assert.deepEqual([found(() => 1), found((epoch) => epoch + 1)], [["providers-never-active"], []]);
});

test("a burst of transactions excuses a lost Blend request only until the mempools have drained", () => {
  const found = (fullUntil: number) => {
    const inSlot = (run: Recording, slot: number) => {
      if (slot === 20) run.at(slot * 2_000, "operation.started", { n: 1, kind: "count-burst" });
      const count = slot >= 20 && slot <= fullUntil ? 200 : 0;
      run.block(slot, { txs: Array.from({ length: count }, (_, i) => `tx-${slot}-${i}`) });
      return true;
    };
    return kinds(ledger, isProvider, false, { dropsAt: 90, inSlot });
  };
  assert.deepEqual([found(30), found(79)], [["provider-request-lost validator-1"], []]);
});

test("a server error of GET /blend/info is recorded once, and only if the node has been online for a while", async () => {
  const erredWith = async (onlineAt: number) => {
    const run = new Recording(planOf({ validators: 1, executors: 0 }, { consensus, chain })).boot();
    run.at(onlineAt, "node.online", { node: "validator-0", start: 1 });
    const over = new AbortController();
    let asked = 0;
    const client = {
      info: async () => ({ slot: 30 }),
      declarations: async () => [],
      async blendRole() {
        if (++asked === 3) over.abort();
        throw new StatusError("validator-0", { route: "GET /blend/info", status: 500, text: '"oops"' });
      },
    };
    await observeBlend({
      plan: run.plan,
      signal: over.signal,
      recorded: run.events,
      clock: { now: () => 60_000, sleep: async () => undefined },
      events: { emit: run.at.bind(run, 60_000) },
      nodeKind: { identityOf: (name: string) => ({ keys: { blendSigning: name } }) },
      cluster: { running: () => [{ client, planned: { name: "validator-0" }, start: 1 }] },
    } as unknown as RunContext);
    return run.events.flatMap((event) => (event.type === "node.erred" ? event.route : []));
  };
  assert.deepEqual([await erredWith(100), await erredWith(59_000)], [["GET /blend/info"], []]);
});

test("a briefly unresponsive node must still send its Blend activity proof, but a long outage excuses it", () => {
  const found = (silentSlots: number) => {
    const inSlot = (run: Recording, slot: number) => {
      if (slot % EPOCH_SLOTS !== 10 && slot % EPOCH_SLOTS !== 10 + silentSlots) return;
      run.at(slot * 2_000, "node.reachable", { node: "validator-2", reachable: slot % EPOCH_SLOTS !== 10, why: "" });
    };
    return ofProofs(kinds((epoch) => ledger(epoch, 0), untilEpoch(4), false, { inSlot }));
  };
  assert.deepEqual([found(1), found(10)], [["providers-never-active"], []]);
});
