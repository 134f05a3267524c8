import * as v from "valibot";
import type { EventOf } from "../model/events/events.ts";
import { measureAll, type UsageMeasure } from "../model/evidence/folds/samples.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { exactly, type Measured } from "../model/evidence/measured.ts";
import { counted, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { positive } from "../plan/bounds.ts";
import { conclude, inWindow, listed, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { blurText, judgeLimit } from "./judging/limits.ts";
import { marginsOf } from "./judging/margins.ts";
import { eventsByNode, peakMemory } from "./judging/node-figures.ts";
import { recordUsage, sampleUsage } from "./judging/poll-nodes.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { RESOURCES_RULES } from "./resources.rules.ts";

const limit = v.optional(v.nullable(positive), null);
/** Limits on each node's use of its machine; null means no limit. */
const schema = v.strictObject({
  /** Average CPU use during the run, in percent of one core. */
  maxCpuPercent: limit,
  /** Peak resident memory. */
  maxResidentMiB: limit,
  /** Peak of the memory that is not shared with other processes. */
  maxPrivateMiB: limit,
});
type Options = v.InferOutput<typeof schema>;

/** The measures that can be limited, with their option, their name in metrics and their unit in messages. */
const MEASURES = [
  { option: "maxCpuPercent", name: "cpuPercent", unit: "% of a core" },
  { option: "maxResidentMiB", name: "residentMiB", unit: "MiB resident" },
  { option: "maxPrivateMiB", name: "privateMiB", unit: "MiB private" },
] as const;

/** Expects that no node exceeds its resource limits. */
export const resources: BuiltInExpectation<typeof schema> = {
  kind: "resources",
  rule: "no node used too much memory or CPU time",
  rules: RESOURCES_RULES,
  options: schema,
  comes: "on-request",
  needsChain: false,
  dependsOnPace: false,

  planning: {
    describe(options) {
      const limits = limited(options).map(({ option, unit }) => `${options[option]} ${unit}`);
      return [`no node uses more than ${limits.join(", ")}`];
    },

    object(options) {
      if (limited(options).length > 0) return [];
      const hint = `Set at least one of ${MEASURES.map(({ option }) => option).join(", ")}.`;
      return [{ code: "NR-PLAN-VALUE", path: "options", message: "resources has no limits", hint }];
    },

    dependsOnLoad: () => true,

    whyNotAttached: ({ hasProcesses }) =>
      hasProcesses
        ? null
        : "measures the nodes' processes, which needs a network deployed by a local run on this machine",
  },

  observing: {
    observe: (ctx) => recordUsage(ctx),
    collect: sampleUsage,
  },

  judge: withViolations(
    inWindow((evidence, window, options) => {
      const usage = foldUsage(evidence, window);
      const nodes = evidence.plan.topology.nodes.map(({ name }) => name);
      const unseen = nodes.filter((name) => !usage.has(name));
      if (unseen.length === nodes.length) return undecided("the backend doesn't report the nodes' resource use");
      const measured = limited(options).map(({ option, name, unit }) => {
        const limit = options[option] ?? Number.POSITIVE_INFINITY;
        const found = [...usage].map(([node, { [name]: used }]) => ({
          node,
          metric: name,
          used,
          outcome: judgeLimit(used, "<=", limit),
          text: `${node} used ${used.value.toFixed(1)} ${unit}, at most ${limit} allowed`,
        }));
        const most = found.reduce((best, one) => (one.used.value > best.used.value ? one : best));
        return { option, name, limit, most, found };
      });
      const all = measured.flatMap(({ found }) => found);
      const findings = all
        .filter(({ outcome }) => outcome === "failed")
        .filter(({ text, node, metric, used }) =>
          evidence.fails(violation("usage-too-high", text, { node }, { metric, value: used.value })),
        )
        .map(({ text }) => text);
      const open = all.find(({ outcome }) => outcome === "inconclusive");
      const blurred = open ? `${open.text}, ${blurText(open.used, (value) => value.toFixed(1))}` : null;
      const missing = `${counted(unseen.length, "node")} ${unseen.length === 1 ? "was" : "were"} not measured: ${names(unseen)}`;
      const facts = measured.map(({ most }) => most.text).join("; ");
      return {
        ...conclude(findings.length > 0, unseen.length > 0 ? missing : blurred, facts),
        figures: Object.fromEntries(measured.map(({ name, most }) => [name, Number(most.used.value.toFixed(2))])),
        limits: Object.fromEntries(measured.map(({ option, limit }) => [option, limit])),
        findings: listed(findings),
      };
    }),
  ),

  results: {
    figures: (options) => limited(options).map(({ name }) => name),
    measure(evidence, window) {
      const usage = [...foldUsage(evidence, window).values()];
      return Object.fromEntries(
        MEASURES.map(({ name }) => [
          name,
          measureAll(
            "max",
            usage.map((one) => one[name]),
          ),
        ]),
      );
    },
    margins: marginsOf(MEASURES.map(({ name, option }) => [name, "at most", option])),
  },
};

function limited(options: Options) {
  return MEASURES.filter(({ option }) => options[option] !== null);
}

type NodeUsage = Readonly<Record<UsageMeasure, Measured>>;

/**
 * Returns the mean processor use and peak memory use of each measured node. A process that starts within the window
 * counts from its start.
 */
function foldUsage(evidence: Evidence, window: Window): ReadonlyMap<string, NodeUsage> {
  const byNode = eventsByNode(evidence, window);
  const usage = new Map<string, NodeUsage>();
  for (const { name: node } of evidence.plan.topology.nodes) {
    const own = byNode.get(node) ?? [];
    const starts = own.filter((event) => event.type === "node.started");
    let cpu = 0;
    let watched = 0;
    let last: EventOf<"node.usage"> | undefined;
    for (const sample of own.filter((event) => event.type === "node.usage")) {
      const began = starts.find(({ start }) => start === sample.start)?.t;
      if (last?.start === sample.start) {
        cpu += sample.cpuSeconds - last.cpuSeconds;
        watched += (sample.t - last.t) / 1_000;
      } else if (began !== undefined) {
        cpu += sample.cpuSeconds;
        watched += (sample.t - began) / 1_000;
      }
      last = sample;
    }
    if (watched === 0) continue;
    usage.set(node, {
      cpuPercent: exactly((100 * cpu) / watched),
      residentMiB: peakMemory(own, "residentMiB"),
      privateMiB: peakMemory(own, "privateMiB"),
    });
  }
  return usage;
}
