/**
 * Decides whether a node leaks memory, disk space, files or threads:
 *
 * 1. The blocks of each process that followed `minBlocks` blocks are split into five parts, of which the first is a
 *    warm-up.
 * 2. It takes the lowest use in each part, and the gain from each part to the next.
 * 3. The check fails if the total gain exceeds the slack, and every gain is above the limit or clearly larger than the
 *    one before. Files and threads have only a fixed limit.
 * 4. It is inconclusive if no process was measured for long enough, or if a gain is above a limit that the user wrote
 *    without being proof of a leak.
 */

import * as v from "valibot";
import { sum } from "../core/statistics/sum.ts";
import type { RunEvent } from "../model/events/events.ts";
import { findWindow } from "../model/evidence/folds/window.ts";
import { counted } from "../model/evidence/text.ts";
import { wholeFromOne } from "../model/plan.ts";
import { runsIn } from "../model/traits.ts";
import type { Violation } from "../model/verdict.ts";
import { notNegative } from "../plan/bounds.ts";
import { GROWTH_RULES } from "./growth.rules.ts";
import { undecided } from "./judging/judgements.ts";
import { recordUsage } from "./judging/poll-nodes.ts";
import { judgeViolations, kindsBy } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

const KIB = 1_024;
const MIB = KIB * KIB;
const SAMPLE_MS = 5_000;
/** A node's blocks are split into this many parts. The first one is its warm-up, and isn't judged. */
const PARTS = 5;
/** Growth counts as accelerating if each part adds this many times as much as the part before it. */
const FASTER = 1.2;
const USUAL_LIMITS = { maxMemoryKiBPerBlock: 64, maxDiskKiBPerBlock: Infinity };

const schema = v.strictObject({
  /** A node is checked only if it has followed this many blocks without a restart. */
  minBlocks: v.optional(v.pipe(wholeFromOne, v.minValue(4 * PARTS)), 300),
  /**
   * The memory that a node may go on gaining with each block; 64 if it is left out. If you set it, a higher gain never
   * passes.
   */
  maxMemoryKiBPerBlock: v.optional(notNegative),
  /** The disk space that a node may go on gaining with each block; null means any, as long as the gain doesn't rise. */
  maxDiskKiBPerBlock: v.optional(v.nullable(notNegative), null),
  /**
   * Total growth that is always allowed, so that caches and database buffers can fill. A slow leak needs a long run to
   * exceed this allowance.
   */
  slackMiB: v.optional(notNegative, 128),
});
type Options = v.InferOutput<typeof schema>;

const MEASURES = [
  { name: "memory", field: "privateBytes", limit: "maxMemoryKiBPerBlock", figure: "memoryKiBPerBlock" },
  { name: "disk", field: "diskBytes", limit: "maxDiskKiBPerBlock", figure: "diskKiBPerBlock" },
] as const;
type Measure = (typeof MEASURES)[number];

/** A node needs only a bounded number of open files and threads, so any lasting gain is a leak. */
const COUNTS = [
  { name: "open files", field: "openFiles", kind: "files-keep-growing" },
  { name: "threads", field: "threads", kind: "threads-keep-growing" },
] as const;
/**
 * More new files or threads per block than this is a leak. Some growth is normal, because a database keeps each new
 * table open.
 */
const MAX_COUNT_PER_BLOCK = 0.05;
/** Pools of connections and threads can grow by this many. */
const COUNT_SLACK = 32;

interface Sample {
  readonly t: number;
  readonly height: number;
  readonly privateBytes: number;
  readonly diskBytes?: number | undefined;
  readonly openFiles?: number | undefined;
  readonly threads?: number | undefined;
}

/** How one measure of one process grew. */
interface Trend {
  readonly node: string;
  readonly measure: Measure;
  readonly blocks: number;
  readonly atMs: number;
  /** The gain from each part to the next, in KiB per block. */
  readonly gains: readonly number[];
  readonly totalMiB: number;
}

/** Expects that the memory, files and threads of nodes level off, and that neither memory nor disk grows faster as the chain gets longer. */
export const growth: BuiltInExpectation<typeof schema> = {
  kind: "growth",
  rule: "memory and disk use per block level off",
  rules: GROWTH_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: false,
  traits: ["judgesEachCase"],

  planning: {
    describe: ({ minBlocks, maxMemoryKiBPerBlock = USUAL_LIMITS.maxMemoryKiBPerBlock }) => [
      `over ${minBlocks} blocks or more, memory levels off at ${maxMemoryKiBPerBlock} KiB per block, and disk use per block doesn't rise`,
    ],

    object({ minBlocks }, plan, { blockIntervalMs }) {
      if (runsIn(plan.deployer, "virtual time")) {
        const message = "growth measures processes, but simulated nodes have none";
        return [
          { code: "NR-PLAN-CAPABILITY", path: "", message, hint: "Use another backend, or remove the expectation." },
        ];
      }
      const neededS = Math.ceil((minBlocks * blockIntervalMs) / 1_000);
      if (plan.durationMs >= 1_000 * neededS) return [];
      const message = `growth needs ${minBlocks} blocks, but the drive has about ${Math.floor(plan.durationMs / blockIntervalMs)}`;
      return [
        {
          code: "NR-PLAN-IMPOSSIBLE",
          path: "",
          message,
          hint: `Use --duration ${neededS}s or more, or lower minBlocks.`,
        },
      ];
    },

    dependsOnLoad: (options) => MEASURES.some(({ limit }) => typeof options[limit] === "number"),

    whyNotAttached: ({ hasProcesses }) =>
      hasProcesses
        ? null
        : "measures the nodes' processes, which needs a network deployed by a local run on this machine",
  },

  observing: {
    observe: (ctx) => recordUsage(ctx, Math.min(SAMPLE_MS, 2 * ctx.plan.consensus.slotMs)),
  },

  judge(evidence, options) {
    const search = findWindow(evidence.events);
    if ("missing" in search) return undecided(search.missing);
    const lives = samplesByLife(evidence.events);
    if (lives.length === 0) return undecided("the backend doesn't report the nodes' resource use");
    const longest = Math.max(...lives.map(({ samples }) => blocksIn(samples)));
    const long = lives.filter(({ samples }) => blocksIn(samples) >= options.minBlocks);
    const trends = long.flatMap(({ node, samples }) =>
      MEASURES.flatMap((measure) => trendOf(node, samples, measure) ?? []),
    );
    if (trends.length === 0) {
      return undecided(`no process was measured over ${options.minBlocks} blocks; the longest saw ${longest}`);
    }
    const latest = MEASURES.flatMap((measure) => {
      const gains = trends.flatMap((trend) => (trend.measure === measure ? trend.gains.slice(-1) : []));
      return gains.length === 0 ? [] : [{ ...measure, gain: Number(Math.max(...gains).toFixed(1)) }];
    });
    const nodes = counted(new Set(trends.map(({ node }) => node)).size, "node");
    const gains = latest.map(({ name, gain }) => `${gain} KiB of ${name}`).join(" and ");
    const unseen = Math.round((options.slackMiB * KIB * PARTS) / (PARTS - 2) / longest);
    const limit =
      options.maxMemoryKiBPerBlock === undefined && unseen > USUAL_LIMITS.maxMemoryKiBPerBlock
        ? `; only a longer run can fail a gain below ${unseen} KiB`
        : "";
    const judged = judgeViolations(evidence, {
      facts: `${nodes} followed up to ${longest} blocks, and at last gained at most ${gains} per block${limit}`,
      figures: { blocks: longest, ...Object.fromEntries(latest.map(({ figure, gain }) => [figure, gain])) },
      violations: [
        ...trends.flatMap((trend) => violationOf(trend, options) ?? []),
        ...long.flatMap(({ node, samples }) => leaksOf(node, samples)),
      ],
    });
    const [doubt] = trends.flatMap((trend) => (violationOf(trend, options) ? [] : (doubtAbout(trend, options) ?? [])));
    return doubt && judged.outcome === "passed" ? { ...judged, outcome: "inconclusive", summary: doubt } : judged;
  },

  results: {
    figures: () => ["blocks", ...MEASURES.map(({ figure }) => figure)],
    kindsOfViolation: kindsBy(),
  },
};

/** Returns the samples of each process since it went online, with the node's height at the time. */
function samplesByLife(events: readonly RunEvent[]): readonly { node: string; samples: readonly Sample[] }[] {
  const heights = new Map<string, number>();
  const samples: (Sample & { node: string; start: number })[] = [];
  for (const event of events) {
    if (event.type === "node.started") heights.delete(event.node);
    if (event.type === "chain.view") heights.set(event.node, event.height);
    const height = event.type === "node.usage" ? heights.get(event.node) : undefined;
    if (event.type === "node.usage" && height !== undefined) samples.push({ ...event, height });
  }
  const lives = Map.groupBy(samples, ({ node, start }) => `${node} ${start}`);
  return [...lives.values()].flatMap((own) => (own[0] ? [{ node: own[0].node, samples: own }] : []));
}

function blocksIn(samples: readonly Sample[]): number {
  return (samples.at(-1)?.height ?? 0) - (samples[0]?.height ?? 0);
}

/** Compares the minimum use in each part, because garbage and a database's journal only add temporary peaks. */
function stepsOf(samples: readonly Sample[], field: keyof Sample): number[] | null {
  const blocks = blocksIn(samples);
  const from = samples[0]?.height ?? 0;
  const floors = Array.from({ length: PARTS }, () => Infinity);
  for (const { height, [field]: used = Infinity } of samples) {
    const part = Math.max(0, Math.min(PARTS - 1, Math.floor((PARTS * (height - from)) / blocks)));
    floors[part] = Math.min(floors[part] ?? Infinity, used);
  }
  const judged = floors.slice(1);
  if (judged.includes(Infinity)) return null;
  return judged.slice(1).map((used, i) => used - (judged[i] ?? 0));
}

function leaksOf(node: string, samples: readonly Sample[]): Violation[] {
  const blocks = blocksIn(samples);
  return COUNTS.flatMap(({ name, field, kind }) => {
    const steps = stepsOf(samples, field) ?? [];
    const gained = sum(steps);
    if (gained <= COUNT_SLACK || steps.some((step) => step <= (MAX_COUNT_PER_BLOCK * blocks) / PARTS)) return [];
    const text = `the ${name} of ${node} kept growing: by ${steps.join(", then ")}, over ${blocks} blocks`;
    return { kind, text, node, atMs: samples.at(-1)?.t ?? 0, fields: { blocks, gained } };
  });
}

function trendOf(node: string, samples: readonly Sample[], measure: Measure): Trend | null {
  const blocks = blocksIn(samples);
  const steps = stepsOf(samples, measure.field);
  if (!steps) return null;
  const gains = steps.map((bytes) => bytes / KIB / (blocks / PARTS));
  const totalMiB = sum(steps) / MIB;
  return { node, measure, blocks, atMs: samples.at(-1)?.t ?? 0, gains, totalMiB };
}

function violationOf({ node, measure, blocks, atMs, gains, totalMiB }: Trend, options: Options): Violation | null {
  if (totalMiB <= options.slackMiB) return null;
  const limit = options[measure.limit] ?? USUAL_LIMITS[measure.limit];
  const speedsUp = gains.every((gain, i) => gain > FASTER * (gains[i - 1] ?? 0));
  if (!speedsUp && !gains.every((gain) => gain > limit)) return null;
  const how = speedsUp ? "faster and faster" : `without levelling off at ${limit} KiB per block`;
  const text = `the ${measure.name} of ${node} grew ${how}: by ${gains.map((gain) => gain.toFixed(0)).join(", then ")} KiB per block, over ${blocks} blocks`;
  const kind: keyof typeof GROWTH_RULES = `${measure.name}-${speedsUp ? "grows-faster" : "keeps-growing"}`;
  return { kind, text, node, atMs, fields: { blocks, kiBPerBlock: Math.round(gains.at(-1) ?? 0) } };
}

/** Describes a gain above a limit that the user wrote. It may still be a cache that fills, or noise. */
function doubtAbout({ node, measure, blocks, gains, totalMiB }: Trend, options: Options): string | null {
  const limit = options[measure.limit] ?? Infinity;
  const gain = Math.min(gains.at(-1) ?? 0, sum(gains) / gains.length);
  if (gain <= limit) return null;
  const needed = Math.ceil(blocks * Math.max(2, (FASTER * options.slackMiB) / totalMiB));
  const excess = `the ${measure.name} of ${node} grew by ${gain.toFixed(0)} KiB per block, and at most ${limit} are allowed`;
  return `${excess}; a run of about ${needed} blocks would tell a leak from a cache that fills`;
}
