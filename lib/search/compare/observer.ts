/** Measures a run in its worker, for a comparison of builds. It judges nothing and records no events. */

import { meanOf } from "../../core/statistics/student.ts";
import type { ProcessUsage } from "../../model/backend/cluster.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Plan } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";
import { keyMetrics } from "../../report/metrics.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import type { Fact, Observed } from "../../search/observed.ts";
import { UNCHANGED } from "../../workloads/traffic/odd-requests/options.ts";
import { type Answer, joinFacts, shapeOf } from "./answers.ts";
import type { MetricName } from "./metrics.ts";
import { relationsIn } from "./relations.ts";
import { askOnce, Sampler } from "./sampler.ts";

/** The cost per block is measured only over at least this many blocks. */
const MIN_BLOCKS = 5;

interface Sample {
  readonly height: number;
  readonly slot: number;
  /** The resource usage by node and start, so that samples from different processes are never compared. */
  readonly usage: ReadonlyMap<string, ProcessUsage>;
}

export class ComparisonObserver {
  readonly name = "comparison";
  readonly #isProbe: boolean;
  #sampler: Sampler | undefined;
  #lastAnswers: readonly Answer[] = [];
  #first: Sample | undefined;
  #last: Sample | undefined;

  /** @param isProbe true to sample the routes all through the run, for facts about their values and relations */
  constructor(isProbe = false) {
    this.#isProbe = isProbe;
  }

  async observe(ctx: RunContext): Promise<void> {
    this.#first = await takeSample(ctx);
    if (this.#isProbe) this.#sampler = new Sampler(ctx);
    await this.#sampler?.run();
  }

  async collect(ctx: RunContext): Promise<void> {
    this.#last = await takeSample(ctx);
    this.#lastAnswers = await askOnce(ctx);
  }

  observed(plan: Plan, report: RunReport, events: readonly RunEvent[]): Observed {
    const facts = [...this.#factsOfAnswers(), ...factsIn(events), ...depthIn(events, plan)];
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
      facts: joinFacts(facts),
      figures: Object.fromEntries(
        Object.entries(metrics).filter((entry): entry is [string, number] => Number.isFinite(entry[1])),
      ),
    };
  }

  #factsOfAnswers(): Fact[] {
    // What a list in a list has at one moment, such as the operations in the tip's transactions, is a matter of chance.
    const last = shapeOf(this.#lastAnswers, 1);
    if (!this.#sampler) return last;
    const { snapshots, known } = this.#sampler;
    return [...last, ...shapeOf(snapshots.flatMap(({ answers }) => answers)), ...relationsIn(snapshots, known)];
  }
}

async function takeSample({ cluster, feed }: RunContext): Promise<Sample> {
  const usage = new Map<string, ProcessUsage>();
  for (const { planned, start } of cluster.running()) {
    const used = await cluster.usage?.(planned.name);
    if (used) usage.set(`${planned.name} ${start}`, used);
  }
  const { height, slot } = feed.head();
  return { height, slot, usage };
}

/** Returns the costs between two samples. A metric that the backend can't measure is NaN. */
function costsBetween(first: Sample, last: Sample): Partial<Record<MetricName, number>> {
  const blocks = last.height - first.height;
  if (blocks < MIN_BLOCKS) return {};
  const lived = [...last.usage].flatMap(([life, after]) => {
    const before = first.usage.get(life);
    return before ? { before, after } : [];
  });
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
  const made = new Map(events.filter((event) => event.type === "operation.made").map((one) => [one.tx, one]));
  return events.flatMap((event): Fact[] => {
    if (event.type === "request.answered" && event.status !== null) {
      const change = event.oddity === UNCHANGED ? "" : ` (${`${event.field} ${event.oddity}`.trim()})`;
      return [{ topic: "status", subject: event.route + change, value: String(event.status) }];
    }
    if (event.type === "operation.offered" && !event.again && !["busy", "none"].includes(event.answer)) {
      const { flaw, in: operation } = made.get(event.tx) ?? {};
      const value = `${event.answer}${event.status === undefined ? "" : ` with ${event.status}`}`;
      return flaw ? [{ topic: "flaw", subject: operation ? `${flaw} in ${operation}` : flaw, value }] : [];
    }
    if (event.type !== "log.read") return [];
    // Only usual errors become facts. Other errors are reported as leads.
    return event.groups.flatMap(({ usual }) => (usual ? { topic: "error", subject: usual, value: "" } : []));
  });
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
