import * as v from "valibot";
import type { Duration } from "../../../core/duration.ts";
import { must } from "../../../core/errors.ts";
import type { Look } from "../../../core/wait.ts";
import type { NodePrograms } from "../../../model/programs.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { positive } from "../../../plan/bounds.ts";
import { available } from "../../../plan/nearest.ts";
import { isNot, type Read, readFlag, readName } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { unknownProgram } from "../../../plan/topology/programs.ts";
import type { Act } from "../act.ts";
import { duration, readNames, targets } from "../fields.ts";
import type { FaultKind, FaultTimes, Fields, OptionsOf, Turn } from "../kind.ts";
import { everyLook, lookForNewProcess, onAll } from "../run/processes.ts";
import { candidates, type FaultTargets, nodeName } from "../targets.ts";

export interface Upgrade extends FaultTimes {
  /** The name of the program to upgrade to, as you declared it with `program()`. */
  readonly to: string;
  /** The nodes to upgrade; `all()` by default. A selector such as `one()` skips nodes that already run the program. */
  readonly targets?: FaultTargets;
  /** Stops all targets before it starts any. By default, the nodes are upgraded one by one. */
  readonly atOnce?: boolean;
  /** Time between one node's recovery and the next upgrade or rollback; `"10s"` by default. */
  readonly pause?: Duration;
  /** The targets that return to their earlier program afterwards; `true` for all of them. */
  readonly rollback?: boolean | string | readonly string[];
}

const fields = {
  to: { key: "to", schema: v.string(), read: readName },
  targets: targets("all"),
  atOnce: { key: "atOnce", schema: v.optional(v.boolean(), false), read: readFlag },
  pause: duration("pauseMs", v.optional(positive, 10_000)),
  rollback: {
    key: "rollback",
    schema: v.optional(v.union([v.boolean(), v.array(nodeName)]), false),
    read: readRollback,
  },
} as const satisfies Fields<Upgrade>;
type Options = OptionsOf<typeof fields>;

/** Restarts nodes with another program, on the state that the old one left. */
export const upgrade: FaultKind<Options> = {
  fields,
  effect: "down",
  traits: [],
  words: (whom) => `upgrade ${whom}`,
  doing: (whom) => `upgrading ${whom}`,
  needs: ["node.restart"],
  takesDown: "stopped",
  links: null,
  inTurn: ({ atOnce }) => !atOnce,
  installs: ({ to }) => to,
  turns,

  checkWritten({ targets, rollback }, nodes) {
    const refuse = (message: string, hint: string): ValidationError[] => [
      { code: "NR-PLAN-NO-TARGET", path: "", message, hint },
    ];
    const pick = Array.isArray(targets) ? null : targets.pick;
    if (pick === "leaders") {
      return refuse("upgrade must know its targets before the run, so it can't use leaders()", "Use one(), or a name.");
    }
    if (typeof rollback === "boolean") return [];
    if (pick !== null && pick !== "all") {
      return refuse(
        `rollback names nodes, but ${pick}() may choose others`,
        "Name the targets, or write rollback: true.",
      );
    }
    const known = candidates(targets, nodes).map(({ name }) => name);
    return rollback
      .filter((name) => !known.includes(name))
      .flatMap((name) =>
        refuse(`rollback names ${shown(name)}, which is no target of the upgrade`, available(name, known)),
      );
  },

  check: ({ to }, { programs }) => unknownProgram(to, programs, "to"),

  draw({ random, plan: { programs = [], topology }, targets }) {
    const first = candidates(targets, topology.nodes).map(({ program }) => program);
    const others = programs.filter(({ name }) => !first.includes(name));
    return others.length > 0 ? { targets, to: random.pick(others).name, rollback: random.float() < 0.5 } : null;
  },

  act: ({ to }, targets, _book, program = to) => upgradeAct(targets, program),
};

function readRollback(call: string, value: unknown): Read<boolean | string[]> {
  const read = typeof value === "boolean" ? { value } : readNames(call, value);
  return "value" in read
    ? read
    : isNot(call, value, "true, false or the names of nodes", 'Write true, or "validator-1".');
}

/**
 * A rollback goes through the nodes in reverse order. It restarts them all at once only if the upgrade did so too and
 * the rollback undoes all of it.
 */
function turns({ to, atOnce, rollback }: Options, chosen: readonly string[], before: NodePrograms): readonly Turn[] {
  const all = [...new Set(chosen)];
  const back = all.filter((name) => (typeof rollback === "boolean" ? rollback : rollback.includes(name)));
  const isWhole = back.length === all.length && new Set(back.map((name) => before.get(name))).size === 1;
  const forward = atOnce ? [all] : all.map((name) => [name]);
  const backward = atOnce && isWhole ? [back] : back.toReversed().map((name) => [name]);
  return [
    ...forward.map((targets) => ({ targets, program: to })),
    ...backward.map((targets) => ({ targets, program: before.get(targets[0] ?? "") ?? to })),
  ];
}

function upgradeAct(targets: readonly string[], program: string): Act {
  const before = new Map<string, string | null>();
  return {
    async begin(ctx) {
      const starts = must(ctx.cluster.starts, "the starts of the nodes that the run controls");
      for (const target of targets) before.set(target, (await ctx.cluster.observe(target)).identity);
      await onAll(ctx, "stop", targets);
      for (const target of targets) starts.choose(target, { ...starts.settingsOf(target), program });
      await onAll(ctx, "start", targets);
    },
    look: (ctx) => everyLook(targets, (target) => lookForProgram(ctx, target, program, before.get(target) ?? null)),
    affected: () => targets,
  };
}

/** Checks that the node has a new process that responds, and that the backend reports this program for the process. */
export async function lookForProgram(
  ctx: RunContext,
  target: string,
  program: string,
  before: string | null,
): Promise<Look<string>> {
  const node = ctx.cluster.node(target);
  if (node.state === "stopped")
    return { done: false, seen: `${target} ended with the program ${program}: ${node.why}` };
  const process = await lookForNewProcess(ctx, target, before);
  if (!process.done) return process;
  const { executable } = await ctx.cluster.observe(target);
  if (executable?.isRendered === false) {
    return { done: false, seen: `${target} runs ${executable.seen}, which is not the program ${program}` };
  }
  return {
    done: true,
    value: `${target} runs ${program}${executable ? ` (${executable.seen})` : ""}: ${process.value}`,
  };
}
