import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { txHash } from "../../../../lib/model/chain/suite.ts";
import { type TxHash, ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { signInscription } from "../../../../lib/model/chain/wallet.ts";
import type { EventData, EventType } from "../../../../lib/model/events/events.ts";
import type { HeadChange } from "../../../../lib/model/feed.ts";
import type { RunContext } from "../../../../lib/model/run-context.ts";
import { BlockTree } from "../../../../lib/runner/feed/block-tree.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { steady } from "../../../../lib/workloads/traffic/open-loop.ts";
import { Senders, type TxSender } from "../../../../lib/workloads/traffic/senders.ts";
import { WorkloadStage } from "../../../../lib/workloads/traffic/stage.ts";
import { runVirtually } from "../../../support/virtual-run.ts";

/** Drops the events of built-in workloads, which custom ones may not record. */
const silent = (ctx: RunContext): RunContext => Object.create(ctx, { events: { value: { emit: () => undefined } } });

test("a transaction is resent if the traffic stage ended before the node responded", async () => {
  let asked = 0;
  const senders = new Senders(
    "slow",
    [
      {
        async send({ client }, _start, signal) {
          asked++;
          // The first node never answers, so this call ends only when the traffic stage does.
          if (asked === 1)
            await new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
          const signed = signInscription({ channel: "ab".repeat(32), parent: ZERO_ID, inscription: Uint8Array.of(1) });
          await client.submit(signed);
          return { tx: txHash(signed.tx) };
        },
      },
    ],
    10,
  );
  const plan = scenario("slow")
    .topologyWith((t) => t.validators(1))
    .withWorkload({
      name: "slow",
      start: (ctx) => senders.drive(silent(ctx), (n) => (n === 0 ? 0 : Number.POSITIVE_INFINITY), "channel"),
      settle: (ctx) => senders.tracker.settle(new WorkloadStage("slow", silent(ctx))),
    })
    .withRunDuration("40s")
    .build();
  await runVirtually(plan, { seed: "slow", profile: "fast" });
  assert.equal(asked, 2);
});

for (const [age, everyMs] of [
  ["recent", 15_000],
  ["final", 45_000],
] as const)
  test(`if a lagging node builds an earlier, ${age} transaction again, the workload doesn't count it as a new one`, async () => {
    const events: { readonly type: EventType; readonly data: EventData<EventType> }[] = [];
    const made: TxHash[] = [];
    const lagging: TxSender = {
      async send({ client }, { n }, signal) {
        const [first] = made;
        if (n === 1 && made.length === 1 && first !== undefined) {
          made.push(first);
          return { tx: first };
        }
        const inscription = Uint8Array.of(n);
        const signed = signInscription({ channel: `a${n}`.repeat(32), parent: ZERO_ID, inscription });
        await client.submit(signed, { signal });
        made.push(txHash(signed.tx));
        return { tx: txHash(signed.tx) };
      },
    };
    const plan = scenario("lagging")
      .topologyWith((t) => t.networkFull().validators(3))
      .withWorkload({
        name: "lagging",
        start(ctx) {
          const emit = <T extends EventType>(type: T, data: EventData<T>) => void events.push({ type, data });
          const recorded: RunContext = Object.create(ctx, { events: { value: { emit } } });
          return new Senders("lagging", [lagging], 10).drive(recorded, steady(everyMs), "wallet");
        },
      })
      .withRunDuration(4 * everyMs)
      .build();
    await runVirtually(plan, { seed: "lagging" });
    const accepted = events.flatMap(({ type, data }) => (type === "tx.accepted" && "made" in data ? [data.made] : []));
    assert.deepEqual([accepted.length, new Set(accepted).size], [4, 4]);
    const reasons = events.flatMap(({ type, data }) =>
      type === "tx.refused" && "reason" in data ? [data.reason] : [],
    );
    assert.deepEqual(reasons, ["the node lags behind the chain and rebuilt transaction 0"]);
  });

test("a transaction that every node refuses is dropped after five rounds, which frees its wallet", async () => {
  const tried: string[][] = [[], []];
  const finals: boolean[] = [];
  const refused: TxSender = {
    send({ planned }, { n }) {
      tried[n]?.push(planned.name);
      return Promise.resolve({ refused: "the mempool is full" });
    },
  };
  const plan = scenario("refused")
    .topologyWith((t) => t.validators(2))
    .withWorkload({
      name: "refused",
      start(ctx) {
        const emit = (_type: EventType, data: EventData<EventType>) => "final" in data && finals.push(!!data.final);
        const recorded: RunContext = Object.create(ctx, { events: { value: { emit } } });
        return new Senders("refused", [refused], 10).drive(recorded, steady(20_000), "wallet");
      },
    })
    .withRunDuration("40s")
    .build();
  await runVirtually(plan, { seed: "refused" });
  const fiveEach = ["validator-0", "validator-1"].flatMap((node) => Array<string>(5).fill(node));
  for (const nodes of tried) assert.deepEqual(nodes.toSorted(), fiveEach);
  const onlyLast = [...Array<boolean>(9).fill(false), true];
  assert.deepEqual(finals, [...onlyLast, ...onlyLast]);
});

test("a transaction dropped by a second reorganisation is resent, even if its first block is k blocks old", async () => {
  const TX = "ab".repeat(32);
  const tree = new BlockTree({ id: "main 0", parent: "", height: 0, slot: 0, txs: [], messages: [] });
  const listeners = new Set<(change: HeadChange) => void>();
  /** Moves the head to a branch that leaves the main chain after this height. Its first block has these transactions. */
  function grow(branch: string, after: number, until: number, txs: readonly TxHash[] = []): void {
    for (let height = after + 1; height <= until; height++) {
      const isFirst = height === after + 1;
      const parent = `${isFirst ? "main" : branch} ${height - 1}`;
      tree.add({ id: `${branch} ${height}`, parent, height, slot: height, txs: isFirst ? txs : [], messages: [] });
    }
    const change = must(tree.moveHead(`${branch} ${until}`), "a new head");
    for (const listener of listeners) listener(change);
  }
  const feed = {
    head: () => tree.head(),
    txDepth: (tx: TxHash) => tree.txDepth(tx),
    subscribe(listener: (change: HeadChange) => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const sentAt: number[] = [];
  const sender: TxSender = {
    send() {
      sentAt.push(tree.head().height);
      return Promise.resolve({ tx: TX });
    },
  };
  const plan = scenario("twice")
    .topologyWith((t) => t.validators(1).securityParam(4))
    .withWorkload({
      name: "twice",
      async start(ctx) {
        const scripted: RunContext = Object.create(silent(ctx), { feed: { value: feed } });
        const once = (n: number) => (n === 0 ? 0 : Number.POSITIVE_INFINITY);
        const driven = new Senders("twice", [sender], 4).drive(scripted, once, "channel");
        await ctx.clock.sleep(1_000);
        grow("first", 0, 1, [TX]);
        grow("main", 0, 3);
        grow("second", 3, 5, [TX]);
        grow("main", 3, 6);
        await driven;
      },
    })
    .withRunDuration("40s")
    .build();
  await runVirtually(plan, { seed: "twice" });
  assert.deepEqual(sentAt, [0, 6]);
});
