/** A scenario and its flags as data, so that a test can draw one and change it as a user would. */
import fc from "fast-check";
import type { Duration } from "../../../../lib/core/duration.ts";
import type { Settings } from "../../../../lib/plan/inputs.ts";
import type { WrittenPlan } from "../../../../lib/plan/written.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";

export interface Choices {
  readonly nodeKind: string;
  readonly deployer: string;
  readonly strict: boolean;
  readonly validators: number;
  readonly executors: number;
  readonly layout: "networkStar" | "networkChain" | "networkFull" | null;
  readonly slotMs: number | null;
  readonly f: number | null;
  readonly k: number | null;
  readonly tieBreak: "smaller-id" | null;
  readonly wallets: number;
  readonly txs: { readonly rate: number; readonly users: number | null; readonly invalid: boolean } | null;
  readonly blobs: { readonly rate: number; readonly channels: number; readonly size: number } | null;
  readonly inscriptions: { readonly rate: number; readonly channels: number | null } | null;
  readonly restarts: { readonly minMs: number } | null;
  readonly fault: { readonly kind: "pause" | "kill" | "partition" | "stop"; readonly forMs: number } | null;
  readonly judgesThroughput: boolean;
  readonly conservation: boolean;
  readonly maxBadSharesPercent: number | null;
  readonly durationMs: number;
}

const seldom = <T>(value: fc.Arbitrary<T>) => fc.oneof({ arbitrary: fc.constant(null), weight: 5 }, value);
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { freq: 2 });
const rarely = seldom(fc.constant(true)).map(Boolean);
const record = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) => fc.record<T>(model, { noNullPrototype: true });

export const choices: fc.Arbitrary<Choices> = record<Choices>({
  nodeKind: fc.constantFrom("logos", "nomos", "reference"),
  deployer: fc.constant("local"),
  strict: fc.boolean(),
  validators: fc.constantFrom(3, 4, 6, 32),
  executors: fc.constantFrom(1, 2),
  layout: fc.constantFrom("networkStar", "networkChain", "networkFull", null),
  slotMs: seldom(fc.constantFrom(500, 1_500, 3_000)),
  f: seldom(fc.constantFrom(0.3, 0.5, 1)),
  k: seldom(fc.constantFrom(10, 30)),
  tieBreak: seldom(fc.constant("smaller-id" as const)),
  wallets: fc.constantFrom(20, 50, 300, 1_000),
  txs: maybe(record({ rate: fc.constantFrom(0.5, 5, 12, 30), users: maybe(fc.constantFrom(5, 20)), invalid: rarely })),
  blobs: maybe(
    record({ rate: fc.constantFrom(0.3, 2, 9), channels: fc.constantFrom(1, 3), size: fc.constantFrom(248, 100) }),
  ),
  inscriptions: seldom(record({ rate: fc.constantFrom(0.5, 3), channels: maybe(fc.constant(2)) })),
  restarts: seldom(record({ minMs: fc.constantFrom(5_000, 20_000) })),
  fault: maybe(
    record({
      kind: fc.constantFrom("pause", "kill", "partition", "stop"),
      forMs: fc.constantFrom(4_000, 12_000, 300_000),
    }),
  ),
  judgesThroughput: rarely,
  conservation: rarely,
  maxBadSharesPercent: fc.constant(null),
  durationMs: fc.constantFrom(30_000, 90_000, 600_000),
});

const ms = (value: number): Duration => `${value}ms`;

export function settingsOf({ nodeKind, deployer, strict }: Choices): Settings {
  return { drawnSeed: "1", nodeKind, deployer, strict };
}

export function written(chosen: Choices): WrittenPlan {
  const { layout, slotMs, f, k, tieBreak, txs, blobs, inscriptions, restarts, fault } = chosen;
  const made = scenario("drawn")
    .wallets(chosen.wallets)
    .expectConsensusLiveness()
    .withRunDuration(ms(chosen.durationMs));
  made.topologyWith((t) => {
    t.validators(chosen.validators).executors(chosen.executors);
    if (layout) t[layout]();
    if (slotMs) t.slotDuration(ms(slotMs));
    if (f) t.activeSlotCoeff(f);
    if (k) t.securityParam(k);
    if (tieBreak) t.tieBreak(tieBreak);
    return t;
  });
  if (txs) {
    made.transactionsWith((t) => {
      if (txs.users) t.users(txs.users);
      if (txs.invalid) t.invalid({ percent: 10 });
      return t.rate(txs.rate);
    });
  }
  if (txs && chosen.judgesThroughput) made.expect("transaction-throughput", { atLeast: 0.1 });
  if (txs && chosen.conservation) made.expectConservation();
  if (blobs) made.daWith((da) => da.blobRate(blobs.rate).channelRate(blobs.channels).blobSize(blobs.size));
  const { maxBadSharesPercent } = chosen;
  if (blobs && maxBadSharesPercent) made.expect("data-availability", { maxBadSharesPercent });
  if (inscriptions) {
    const { rate, channels } = inscriptions;
    made.inscriptionsWith((messages) => (channels ? messages.channels(channels) : messages).rate(rate));
  }
  if (restarts || fault) {
    made.enableNodeControl().chaosWith((chaos) => {
      const delay = (factor: number) => ms(factor * (restarts?.minMs ?? 0));
      if (restarts) chaos.restart({ minDelay: delay(1), maxDelay: delay(1.5), targetCooldown: delay(2) });
      if (fault) chaos[fault.kind]({ at: "10s", for: ms(fault.forMs), targets: "validator-0" });
      return chaos;
    });
  }
  return made.build();
}
