import { type Random, randomStream } from "../../lib/core/random.ts";
import { createSimulationDeployer } from "../../lib/deployers/simulation/simulation.ts";
import { all, leaders, minority, one, scenario } from "../../lib/index.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { RefusedPlan } from "../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../lib/scenario/builder/chaos.ts";
import { registryOf } from "./simulate.ts";

/**
 * The lengths of the lists of rates, layouts and faults are coprime, so a series of plans mixes them all.
 */
const RATES = [0.03, 0.9, 0.1, 1, 0.3, 0.8, 0.6, 0.9];
const LAYOUTS = ["networkFull", "networkChain", "networkStar"] as const;
const SIZES = [5, 3, 8, 4, 12, 6, 4, 3, 7, 5, 4];
/** The extreme network sizes, by plan index. A network of one or two nodes has no quorum if one node is down. */
const SIZE_OF: Readonly<Record<number, number>> = { 0: 1, 13: 1, 26: 2, 49: 2, 6: 20, 22: 30, 23: 30, 33: 30 };
const DRAWS = 300;
export const HEALTHY_SEEDS = ["1", "2", "3", "4", "5"];

interface Setting {
  readonly random: Random;
  readonly nodes: number;
  readonly slotMs: number;
  readonly at: number;
  /** The start, duration and optional repeat interval of a lasting fault. */
  readonly times: { readonly at: number; readonly for: number; readonly every?: number };
}

type Fault = (setting: Setting) => readonly [method: keyof ChaosBuilder, options: object] | null;

const node = ({ random }: Setting) => random.pick([one(), one(), leaders()]);
const some = ({ random }: Setting) => random.pick([one(), minority(), all()]);
const oneWay = ({ random }: Setting) => random.float() < 0.3;

/** Every fault but `bandwidth`, which the simulation doesn't have. */
const FAULTS: readonly Fault[] = [
  () => null,
  (s) => ["restart", { at: s.at, targets: node(s) }],
  (s) => ["rollingRestart", { at: s.at, pause: s.slotMs }],
  (s) => ["stop", { ...s.times, targets: node(s) }],
  (s) => ["kill", { ...s.times, targets: node(s) }],
  (s) => ["pause", { ...s.times, targets: node(s) }],
  (s) => ["wipe", { ...s.times, targets: one() }],
  (s) => ["join", { at: s.at, targets: `validator-${s.nodes - s.random.pick([1, 2])}` }],
  (s) => ["partition", { ...s.times, targets: s.random.pick([one(), minority()]), oneWay: oneWay(s) }],
  (s) => {
    const delay = s.slotMs * s.random.pick([0.05, 0.2, 0.45, 0.6, 0.85]);
    const jitter = s.slotMs * s.random.pick([0.001, 0.1]);
    return ["delay", { at: s.at, for: s.times.for * s.random.pick([1, 5]), targets: some(s), delay, jitter }];
  },
  (s) => ["loss", { ...s.times, targets: some(s), loss: s.random.pick([0.05, 0.2, 0.5]), oneWay: oneWay(s) }],
  (s) => ["flap", { at: s.at, for: 4 * s.times.for, targets: some(s), cut: s.slotMs, period: 5 * s.slotMs }],
  (s) => ["clockOffset", { ...s.times, targets: some(s), offset: s.slotMs * s.random.pick([-4, -1, 1, 2.5, 4]) }],
];

export interface HealthyPlan {
  readonly title: string;
  readonly written: WrittenPlan;
}

/**
 * Returns a plan of healthy nodes. The index decides block rate, layout, size and kind of fault. Everything else is
 * drawn at random until `plan` accepts the plan with each of the seeds and gives no warning.
 */
export function healthyPlan(series: string, index: number): HealthyPlan {
  const registry = registryOf([createSimulationDeployer({})]);
  let why = "";
  for (let attempt = 0; attempt < DRAWS; attempt++) {
    try {
      const plan = draw(randomStream(series, `plan ${index}`, `draw ${attempt}`), index);
      const warningsOf = (seed: string) =>
        resolve(plan.written, { seed, drawnSeed: "", deployer: "sim", profile: undefined }, registry)
          // The drawn times are milliseconds without a unit.
          .warnings.filter(({ code }) => code !== "NR-CORE-DURATION");
      const warned = HEALTHY_SEEDS.find((seed) => warningsOf(seed).length > 0);
      if (warned === undefined) return plan;
      why = warningsOf(warned)[0]?.message ?? "";
    } catch (thrown) {
      if (!(thrown instanceof RefusedPlan)) throw thrown;
      why = thrown.problems[0]?.message ?? "";
    }
  }
  throw new Error(`none of ${DRAWS} draws for plan ${index} was accepted without a warning; the last: ${why}`);
}

function draw(random: Random, index: number): HealthyPlan {
  const of = <T>(list: readonly T[]) => list[index % list.length] as T;
  const [f, layout] = [of(RATES), of(LAYOUTS)];
  // Each node's lottery draw in each slot costs processor time, so networks with rare blocks are small.
  const nodes = SIZE_OF[index] ?? Math.min(of(SIZES), Math.max(3, Math.floor(f * 40)));
  // Long slots cost many polls, and a large k a long settle stage.
  const slotMs = random.pick(f < 0.5 || nodes > 6 ? [500, 1_000, 2_000] : [500, 1_000, 2_000, 2_000, 5_000, 20_000]);
  const k = random.pick(f < 0.2 ? [3, 4, 6] : f < 0.5 ? [6, 10] : [6, 10, 10, 20, 30]);
  const ties = random.pick(["smaller-id", "smaller-id", "first-seen"] as const);
  // If blocks are rare, the liveness check needs over a hundred of them. Only the smallest networks can afford that.
  const judgesLiveness = f > 0.5 || nodes / f <= 20 || nodes === 1;
  const blocks = judgesLiveness ? random.pick([25, 35]) + 110 * (1 - f) : random.pick([8, 12]);
  const slots = Math.round(blocks / f);
  // Traffic costs the most processor time in large networks and long runs.
  const traffic = random.pick(
    nodes > 12 || slots > 1_000 ? ["no traffic"] : ["no traffic", "transactions", "blobs", "inscriptions"],
  );
  const at = Math.round(slotMs * slots * (0.1 + 0.3 * random.float()));
  const lasts = slotMs * Math.ceil(random.pick([1, 2, 4, 8]) / random.pick([1, f]));
  const every = random.float() < 0.4 && { every: lasts + Math.round((slotMs * slots) / 4) };
  const fault = of(FAULTS)({ random, nodes, slotMs, at, times: { at, for: lasts, ...every } });
  const executors = traffic === "blobs" ? 1 : 0;
  const builder = scenario(`healthy-${index}`)
    .topologyWith((t) => {
      t[layout]()
        .validators(nodes - executors)
        .executors(executors);
      t.slotDuration(slotMs).activeSlotCoeff(f).securityParam(k).tieBreak(ties);
    })
    .withRunDuration(slots * slotMs);
  if (judgesLiveness) builder.expectConsensusLiveness();
  if (nodes > 1) builder.expectConvergence();
  if (traffic === "transactions") builder.wallets(20).transactionsWith((txs) => txs.rate(1));
  if (traffic === "blobs") builder.daWith((da) => da.channelRate(2).blobRate(0.5));
  if (traffic === "inscriptions") builder.inscriptionsWith((inscriptions) => inscriptions.rate(0.5));
  if (fault) builder.enableNodeControl().chaosWith((chaos) => void Reflect.apply(chaos[fault[0]], chaos, [fault[1]]));
  const chain = `f ${f}, k ${k}, ${slots} slots of ${slotMs} ms, ties by ${ties}`;
  const title = `${nodes} in ${layout}, ${chain}, ${traffic}, ${fault ? `${fault[0]} ${JSON.stringify(fault[1])}` : "no fault"}`;
  return { title, written: builder.build() };
}
