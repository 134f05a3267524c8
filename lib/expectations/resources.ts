import * as v from "valibot";
import { largest } from "../core/statistics/extremes.ts";
import type { Window } from "../evidence/folds/window.ts";
import type { EventOf, RunEvent } from "../model/events.ts";
import type { Figure } from "../model/verdict.ts";
import { positive } from "../plan/limits.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { counted, inWindow, listed, names, undecided } from "./findings.ts";
import { recordUsage } from "./look-at-nodes.ts";
import { marginsOf } from "./margins.ts";

const limit = v.optional(v.nullable(positive), null);
/** Limits on each node's use of its machine; null means no limit. */
const schema = v.strictObject({
  /** Processor time over the window, in percent of one core. */
  maxCpuPercent: limit,
  /** Memory at any time. */
  maxResidentMiB: limit,
  /** Memory that is not shared with other processes. */
  maxPrivateMiB: limit,
});
type Options = v.InferOutput<typeof schema>;

/** Measures that can be limited, with the option, the name in figures and the unit in messages. */
const MEASURES = [
  { option: "maxCpuPercent", name: "cpuPercent", unit: "% of a core", of: ({ cpuPercent }: NodeUsage) => cpuPercent },
  {
    option: "maxResidentMiB",
    name: "residentMiB",
    unit: "MiB resident",
    of: ({ residentMiB }: NodeUsage) => residentMiB,
  },
  { option: "maxPrivateMiB", name: "privateMiB", unit: "MiB private", of: ({ privateMiB }: NodeUsage) => privateMiB },
] as const;

/** Expects that no node exceeds its resource limits. */
export const resources: BuiltInExpectation<typeof schema> = {
  kind: "resources",
  options: schema,
  comes: "on-request",
  needsChain: false,
  dependsOnPace: false,

  figures: (options) => limited(options).map(({ name }) => name),

  margins: (judgement) =>
    marginsOf(
      judgement,
      MEASURES.map(({ name, option }) => [name, "at most", option]),
    ),

  describe(options) {
    const limits = limited(options).map(({ option, unit }) => `${options[option]} ${unit}`);
    return [`no node uses more than ${limits.join(", ")}`];
  },

  object(options) {
    if (limited(options).length > 0) return [];
    const hint = `Give at least one of ${MEASURES.map(({ option }) => option).join(", ")}.`;
    return [{ code: "NR-PLAN-VALUE", path: "options", message: "resources has no limits", hint }];
  },

  whyNotAttached: ({ hasProcesses }) =>
    hasProcesses
      ? null
      : "measures the nodes' processes, which needs a network deployed by a local run on this machine",

  observe: recordUsage,
  judge: inWindow(({ plan, events }, window, options) => {
    const usage = foldUsage(events, window);
    const nodes = plan.topology.nodes.map(({ name }) => name);
    const unseen = nodes.filter((name) => !usage.has(name));
    if (unseen.length === nodes.length) return undecided("the backend doesn't report the nodes' resource use");
    const measured = limited(options).map((measure) => {
      const limit = options[measure.option] ?? Number.POSITIVE_INFINITY;
      const found = [...usage].map(([node, used]) => ({ node, value: measure.of(used) }));
      const most = found.reduce((best, one) => (one.value > best.value ? one : best));
      return { ...measure, limit, most, over: found.filter(({ value }) => value > limit) };
    });
    const over = measured.filter((one) => one.over.length > 0);
    const facts = measured
      .map(({ most, unit, limit }) => `${most.node} used ${most.value.toFixed(1)} ${unit}, at most ${limit} allowed`)
      .join("; ");
    const missing = `${counted(unseen.length, "node")} ${unseen.length === 1 ? "was" : "were"} not measured: ${names(unseen)}; `;
    return {
      outcome: over.length > 0 ? "failed" : unseen.length > 0 ? "inconclusive" : "passed",
      summary: over.length === 0 && unseen.length > 0 ? missing + facts : facts,
      figures: Object.fromEntries(
        measured.map(({ name, most }): [string, Figure] => [name, Number(most.value.toFixed(2))]),
      ),
      limits: Object.fromEntries(measured.map(({ option, limit }): [string, Figure] => [option, limit])),
      findings: listed(
        over.flatMap((one) =>
          one.over.map(
            ({ node, value }) => `${node} used ${value.toFixed(1)} ${one.unit}, at most ${one.limit} allowed`,
          ),
        ),
      ),
    };
  }),
};

function limited(options: Options) {
  return MEASURES.filter(({ option }) => options[option] !== null);
}

/** A node's resource use in the judged window. */
interface NodeUsage {
  /** Processor time during the observed time, in percent of one core. */
  readonly cpuPercent: number;
  /** Highest value of all observations. */
  readonly residentMiB: number;
  readonly privateMiB: number;
}

const MIB = 1024 ** 2;

/**
 * Returns the resource use of each observed node. A process that starts within the window is measured from its start.
 */
function foldUsage(events: readonly RunEvent[], window: Window): ReadonlyMap<string, NodeUsage> {
  const looks = events
    .filter((event) => event.type === "node.usage")
    .filter(({ t, seq }) => t >= window.openedAt && seq < window.closedSeq);
  const startedAt = new Map(
    events.filter((event) => event.type === "node.started").map(({ node, start, t }) => [`${node} ${start}`, t]),
  );
  const usage = new Map<string, NodeUsage>();
  for (const [node, own] of Map.groupBy(looks, (look) => look.node)) {
    let cpu = 0;
    let watched = 0;
    let last: EventOf<"node.usage"> | undefined;
    for (const look of own) {
      const began = startedAt.get(`${node} ${look.start}`) ?? Number.NEGATIVE_INFINITY;
      if (last?.start === look.start) {
        cpu += look.cpuSeconds - last.cpuSeconds;
        watched += (look.t - last.t) / 1_000;
      } else if (began >= window.openedAt) {
        cpu += look.cpuSeconds;
        watched += (look.t - began) / 1_000;
      }
      last = look;
    }
    if (watched === 0) continue;
    usage.set(node, {
      cpuPercent: (100 * cpu) / watched,
      residentMiB: largest(own.map(({ residentBytes }) => residentBytes)) / MIB,
      privateMiB: largest(own.map(({ privateBytes }) => privateBytes)) / MIB,
    });
  }
  return usage;
}
