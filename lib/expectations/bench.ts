import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { type BenchCase, foldBench } from "../model/evidence/folds/bench.ts";
import { aggregate, measureAll } from "../model/evidence/folds/samples.ts";
import { between, exactly, type Measured } from "../model/evidence/measured.ts";
import { names } from "../model/evidence/text.ts";
import type { Plan } from "../model/plan.ts";
import type { Outcome } from "../model/verdict.ts";
import { positive } from "../plan/bounds.ts";
import { nearestOrAll } from "../plan/nearest.ts";
import { BENCH_RULES } from "./bench.rules.ts";
import { ENDPOINTS, type Endpoint, measureRound, type Phase, ROUNDS } from "./judging/bench-measure.ts";
import { inWindow, listed, worstOutcome } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { blurText, judgeLimit } from "./judging/limits.ts";
import { marginsOf } from "./judging/margins.ts";
import { samplesFor } from "./judging/percentiles.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** Limits on the latency of the nodes' endpoints, both under load and idle. */
const schema = v.strictObject({
  /** Any of `info`, `headers`, `block`, `network` and `mempool`. */
  endpoints: v.optional(v.pipe(v.array(v.picklist(Object.keys(ENDPOINTS) as Endpoint[])), v.minLength(1)), ["info"]),
  /** The nodes to measure; null means the first. */
  nodes: v.optional(v.nullable(v.pipe(v.array(v.string()), v.minLength(1))), null),
  /** Number of requests per node, endpoint and phase, from 100 to 2,000. */
  samples: v.optional(v.pipe(v.number(), v.integer(), v.minValue(100), v.maxValue(2_000)), 200),
  /** Limit on the p95 of every node, endpoint and phase; null means none. */
  p95Ms: v.optional(v.nullable(positive), null),
});
type Options = v.InferOutput<typeof schema>;

const PHASES = { load: "Load", idle: "Idle" } as const;
const PERCENTILES = { P50: "p50", P95: "p95", P99: "p99", Max: "max" };

const nodesOf = ({ nodes }: Options, { topology }: Plan) => nodes ?? topology.nodes.slice(0, 1).map(({ name }) => name);
const casesOf = ({ endpoints }: Options) =>
  endpoints.flatMap((endpoint) => (Object.keys(PHASES) as Phase[]).map((phase) => ({ endpoint, phase })));
const metricsOf = (options: Options) =>
  casesOf(options).flatMap((one) =>
    Object.entries(PERCENTILES).map(([word, over]) => ({
      ...one,
      over,
      name: `${one.endpoint}${PHASES[one.phase]}${word}Ms`,
    })),
  );

/** Measures how fast nodes answer while the workloads run, and after they have settled. */
export const bench: BuiltInExpectation<typeof schema> = {
  kind: "bench",
  rule: "endpoints of nodes answer in time",
  rules: BENCH_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,

  planning: {
    describe: (options, plan) => [
      `${options.samples} requests to ${names(options.endpoints)} of ${names(nodesOf(options, plan))}, under load and idle${limitText(options)}`,
    ],

    dependsOnLoad: ({ p95Ms }) => p95Ms !== null,

    object({ nodes }, { topology }) {
      const known = topology.nodes.map(({ name }) => name);
      return (nodes ?? [])
        .filter((name) => !known.includes(name))
        .map((name) => ({
          code: "NR-PLAN-EXPECTATION",
          path: "options.nodes",
          message: `there is no node ${name}`,
          hint: nearestOrAll(name, known),
        }));
    },

    isMachineTime: () => true,
  },

  observing: {
    async observe(ctx, options) {
      const { clock, driveEnds, plan, signal } = ctx;
      const random = ctx.random("rounds");
      const start = clock.now();
      // Leave the last interval of the drive free, so that the last round also finishes under load.
      const intervalMs = (driveEnds - start) / (ROUNDS + 1);
      for (let round = 0; round < ROUNDS && clock.now() < driveEnds; round++) {
        await clock.sleep(Math.max(0, start + (round + random.float()) * intervalMs - clock.now()), signal);
        await measureRound(ctx, "load", { ...options, nodes: nodesOf(options, plan) });
      }
    },

    async collect(ctx, options) {
      for (let round = 0; round < ROUNDS; round++)
        await measureRound(ctx, "idle", { ...options, nodes: nodesOf(options, ctx.plan) });
    },
  },

  judge: withViolations(
    inWindow(({ events, plan, fails }, _window, options) => {
      const measured = foldBench(events);
      const of = (wanted: { endpoint: string; phase: Phase }) =>
        measured.filter(({ endpoint, phase }) => endpoint === wanted.endpoint && phase === wanted.phase);
      const checked = casesOf(options).flatMap((one) =>
        nodesOf(options, plan).map((node): { outcome: Outcome; p95: number; text: string } => {
          const own = of(one).find((each) => each.node === node);
          const { samplesMs = [], failure } = own ?? {};
          const what = `${one.endpoint} of ${node} ${one.phase === "load" ? "under load" : "when idle"}`;
          const p95 = aggregate("p95", samplesMs) ?? 0;
          const failed = failure ? `; a request failed: ${failure}` : "";
          if (samplesMs.length < samplesFor(99)) {
            const text = `${what} has ${samplesMs.length} samples, but needs ${samplesFor(99)}${failed}`;
            return { outcome: "inconclusive", p95, text };
          }
          const bounded = (own && measureCase(own, "p95", options)) ?? exactly(p95);
          const outcome = judgeLimit(bounded, "<=", options.p95Ms ?? Infinity);
          const doubt = outcome === "inconclusive" ? `, ${blurText(bounded, formatDuration)}` : "";
          const text = `${what} has a p95 of ${formatDuration(p95)}${doubt}${failed}`;
          const fields = { endpoint: one.endpoint, phase: one.phase, ms: p95 };
          const isKnownBug = outcome === "failed" && !fails(violation("endpoint-too-slow", text, { node }, fields));
          return { outcome: isKnownBug ? "passed" : outcome, p95, text };
        }),
      );
      const outcome = worstOutcome(checked);
      const findings = checked
        .filter((one) => one.outcome === outcome)
        .sort((a, b) => b.p95 - a.p95)
        .map(({ text }) => text);
      const metrics = metricsOf(options).map((one) => {
        const perNode = of(one).flatMap(({ samplesMs }) => aggregate(one.over, samplesMs) ?? []);
        return [one.name, aggregate("max", perNode)];
      });
      return {
        outcome,
        summary: `at worst, ${findings[0]}${limitText(options)}`,
        figures: Object.fromEntries(metrics),
        limits: { p95Ms: options.p95Ms },
        findings: listed(findings),
      };
    }),
  ),

  results: {
    figures: (options) => metricsOf(options).map(({ name }) => name),

    measure({ events }, _window, options) {
      const cases = foldBench(events);
      const metrics = metricsOf(options).map(({ name, endpoint, phase, over }) => {
        const own = cases.filter((one) => one.endpoint === endpoint && one.phase === phase);
        return [
          name,
          measureAll(
            "max",
            own.flatMap((one) => measureCase(one, over, options) ?? []),
          ),
        ];
      });
      return Object.fromEntries(metrics);
    },

    margins(judgement) {
      const limited = Object.keys(judgement.figures).filter((name) => name.endsWith("P95Ms"));
      return marginsOf(limited.map((name) => [name, "at most", "p95Ms"]))(judgement);
    },
  },
};

/** A failed request loses the times of its whole round, and these may have been the slowest. */
function measureCase({ samplesMs, failedRounds }: BenchCase, over: string, { samples }: Options): Measured | undefined {
  const value = aggregate(over, samplesMs) ?? 0;
  const lost = Array.from({ length: failedRounds * Math.ceil(samples / ROUNDS) }, () =>
    between(0, value, Infinity, "unanswered"),
  );
  return measureAll(over, [...samplesMs.map(exactly), ...lost], value);
}

function limitText({ p95Ms }: Options): string {
  return p95Ms === null ? "" : `; a p95 of at most ${formatDuration(p95Ms)} is allowed`;
}
