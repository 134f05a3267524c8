/** Measures a run in its worker, for a comparison of builds. It judges nothing and records no events. */

import { meanOf } from "../../core/statistics/student.ts";
import { reasonOfExit } from "../../expectations/compatibility.ts";
import type { ProcessUsage } from "../../model/backend/cluster.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { RouteSample } from "../../model/odd-requests.ts";
import type { Plan } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { keyMetrics } from "../../report/metrics.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import type { Fact, Observed } from "../../search/observed.ts";
import { type Answer, joinFacts, shapeOf } from "./answers.ts";
import type { MetricName } from "./metrics.ts";
import { buildsIn, compareRequests, flawAnswers, newNodesIn, oddRequestName, Pairing } from "./pairing.ts";
import { costlierIn } from "./resources.ts";
import { askOnce, Sampler, visitStreams } from "./sampler.ts";
import { wordsIn } from "./wording.ts";

/** The cost per block is measured only over at least this many blocks. */
const MIN_BLOCKS = 5;

interface Sample {
  readonly height: number;
  readonly slot: number;
  /** The resource usage by node and start, so that samples from different processes are never compared. */
  readonly usage: ReadonlyMap<string, ProcessUsage & { readonly node: string }>;
}

export class ComparisonObserver {
  readonly name = "comparison";
  readonly #pairing = new Pairing();
  readonly #sampler = new Sampler(this.#pairing);
  #routes: readonly RouteSample[] = [];
  #lastAnswers: readonly Answer[] = [];
  #first: Sample | undefined;
  #last: Sample | undefined;

  async observe(ctx: RunContext): Promise<void> {
    this.#first = await takeSample(ctx);
    this.#routes = ctx.nodeKind.chain?.routes?.(ctx.plan) ?? [];
    // Send the same requests in single-build runs too, because the requests can make a node log errors.
    await Promise.all([this.#sampler.run(ctx), visitStreams(ctx)]);
  }

  async collect(ctx: RunContext): Promise<void> {
    this.#last = await takeSample(ctx);
    await this.#sampler.round(ctx, true);
    if (!isMixed(ctx.plan)) this.#lastAnswers = await askOnce(ctx);
  }

  observed(plan: Plan, report: RunReport, events: readonly RunEvent[]): Observed {
    const facts = isMixed(plan) ? [] : [...shapeOf(this.#lastAnswers), ...factsIn(events), ...depthIn(events, plan)];
    const buildOf = buildsIn(events);
    const lives = this.#first && this.#last ? livesBetween(this.#first, this.#last) : [];
    this.#pairing.record(this.#sampler.ownDecisions.disagreements);
    compareRequests(this.#pairing, events, this.#routes);
    this.#pairing.record(costlierIn(lives.map((life) => ({ ...life, ...buildOf(life.after.node) }))));
    const repairs = events.filter(
      (event) => event.type === "peer.redialled" || (event.type === "operation.offered" && event.handedOver),
    );
    const metrics: Partial<Record<MetricName, number | undefined>> = {
      ...(this.#first && this.#last && costsBetween(this.#first, this.#last)),
      "inclusion time": keyMetrics(report, events).find(({ id }) => id === "p50")?.value,
      repairs: repairs.length,
    };
    return {
      build: events.find((event) => event.type === "node.started")?.program ?? null,
      error: report.errors[0]?.code ?? null,
      said: reasonOfExit(events),
      forkedAtMs: report.expectations
        .filter(isExpectationThat("forbidsForks"))
        .flatMap(({ violations = [] }) => violations)[0]?.lateSinceMs,
      isMixed: isMixed(plan),
      newNodes: newNodesIn(events),
      facts: joinFacts(facts),
      disagreements: this.#pairing.disagreements,
      ...wordsIn(events),
      compared: this.#pairing.compared,
      figures: Object.fromEntries(
        Object.entries(metrics).filter((entry): entry is [string, number] => Number.isFinite(entry[1])),
      ),
    };
  }
}

const isMixed = ({ programs = [] }: Plan) => programs.length > 1;

async function takeSample({ cluster, feed }: RunContext): Promise<Sample> {
  const usage = new Map<string, ProcessUsage & { node: string }>();
  for (const { planned, start } of cluster.running()) {
    const used = await cluster.usage?.(planned.name);
    if (used) usage.set(`${planned.name} ${start}`, { ...used, node: planned.name });
  }
  const { height, slot } = feed.head();
  return { height, slot, usage };
}

/** Returns the use of each process that both samples have. */
function livesBetween(first: Sample, last: Sample) {
  return [...last.usage].flatMap(([life, after]) => {
    const before = first.usage.get(life);
    return before ? { before, after } : [];
  });
}

/** Returns the costs between two samples. A metric that the backend can't measure is NaN. */
function costsBetween(first: Sample, last: Sample): Partial<Record<MetricName, number>> {
  const blocks = last.height - first.height;
  if (blocks < MIN_BLOCKS) return {};
  const lived = livesBetween(first, last);
  const grown = (measure: keyof ProcessUsage) =>
    meanOf(lived.map(({ before, after }) => (after[measure] ?? NaN) - (before[measure] ?? NaN)));
  return {
    "CPU per block": (1_000 * grown("cpuSeconds")) / blocks,
    "disk per block": Math.max(0, grown("diskBytes")) / 1_024 / blocks,
    memory: meanOf(lived.map(({ after }) => after.privateBytes)) / 2 ** 20,
    "blocks per 100 slots": (100 * blocks) / (last.slot - first.slot),
  };
}

function factsIn(events: readonly RunEvent[]): Fact[] {
  const flaws = flawAnswers(events).map(({ subject, value }): Fact => ({ topic: "flaw", subject, value }));
  const others = events.flatMap((event): Fact[] => {
    if (event.type === "request.answered" && event.status !== null)
      return [{ topic: "status", subject: oddRequestName(event), value: String(event.status) }];
    if (event.type !== "log.read") return [];
    // Compare only the logged errors that are known to be normal. The search investigates other errors separately.
    return event.groups.flatMap(({ usual }) => (usual ? { topic: "error", subject: usual, value: "" } : []));
  });
  return [...flaws, ...others];
}

/** Returns how far a node's last final block usually lies below its tip. */
function depthIn(events: readonly RunEvent[], { consensus: { k } }: Plan): Fact[] {
  const depths = events
    .filter((event) => event.type === "chain.view")
    .flatMap(({ height, libHeight }) => (libHeight ? height - libHeight : []))
    .sort((a, b) => a - b);
  const median = depths[Math.floor(depths.length / 2)];
  return median === undefined ? [] : [{ topic: "depth", subject: `of finality with k ${k}`, value: String(median) }];
}
