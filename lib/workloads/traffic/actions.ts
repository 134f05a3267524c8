/** Shared code for workloads with actions: it validates a list, runs it in order, and records the outcomes. */

import * as v from "valibot";
import { formatDuration } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { TaskSet } from "../../core/task-set.ts";
import type { Action, Outcome, Placed } from "../../model/actions.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { WrittenNetwork } from "../../model/workload.ts";
import { positive } from "../../plan/bounds.ts";
import { longerDrive } from "../../plan/fit.ts";
import { available } from "../../plan/nearest.ts";
import { shown } from "../../plan/shown.ts";

/** The fields of {@link Placed}. */
export const PLACE = { atMs: v.optional(positive), node: v.optional(v.string()) };

/** The schema of a list of actions. It has no default, so that a plan without a list keeps its digest. */
export const listOf = <Schema extends v.GenericSchema>(action: Schema) =>
  v.optional(v.pipe(v.array(action), v.minLength(1)));

export const nodeOf = ({ node }: Placed, { topology }: Plan) => node ?? must(topology.nodes[0], "a node").name;

/**
 * Returns the `atMs` field for an action at this time. It rounds down, so that the action stays within the run's
 * duration.
 */
export const timeOf = (ms: number): Placed => (ms >= 1 ? { atMs: Math.floor(ms) } : {});

/**
 * Validates a list of actions.
 * @param drawing for each option that only controls random actions, whether it is set
 */
export function checkList(
  actions: readonly Placed[] | undefined,
  drawing: Readonly<Record<string, boolean>>,
  { nodes }: WrittenNetwork,
): ValidationError[] {
  if (!actions) return [];
  const validationErrors: ValidationError[] = [];
  for (const option of Object.keys(drawing).filter((name) => drawing[name])) {
    const message = `the option ${option} has no effect, because the workload sends only its list of actions`;
    const hint = "Remove that option, or remove the send() calls.";
    validationErrors.push({ code: "NR-PLAN-OPTION", path: `options.${option}`, message, hint });
  }
  const known = nodes.map(({ name }) => name);
  let latest = 0;
  for (const [i, { node, atMs = latest }] of actions.entries()) {
    const path = `options.actions.${i}`;
    if (node !== undefined && !known.includes(node)) {
      const message = `action ${i + 1} goes to ${shown(node)}, but there is no such node`;
      validationErrors.push({ code: "NR-PLAN-UNKNOWN", path, message, hint: available(node, known) });
    }
    if (atMs < latest) {
      const message = `action ${i + 1} is due at ${formatDuration(atMs)}, but follows an action that is due at ${formatDuration(latest)}`;
      validationErrors.push({
        code: "NR-PLAN-VALUE",
        path,
        message,
        hint: "Write the actions in the order of their times.",
      });
    }
    latest = atMs;
  }
  return validationErrors;
}

/** Returns a validation error if an action is due after the run's duration is over. */
export function checkTimes(actions: readonly Placed[], { durationMs }: Plan): ValidationError[] {
  const i = actions.findLastIndex(({ atMs = 0 }) => atMs >= durationMs);
  const atMs = actions[i]?.atMs;
  if (atMs === undefined) return [];
  const message = `action ${i + 1} is due at ${formatDuration(atMs)}, but the run duration is only ${formatDuration(durationMs)}`;
  const hint = "Use an earlier time, or a longer run.";
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: `options.actions.${i}`, message, hint, fits: [longerDrive(atMs + 1)] }];
}

/** `plan` describes this many actions of a list. */
const DESCRIBED = 10;

/** Returns the lines of `nomos-run plan` for a list. */
export function describeList<A extends Placed>(actions: readonly A[], inWords: (action: A) => string): string[] {
  const more = actions.length - DESCRIBED;
  return [
    ...actions.slice(0, DESCRIBED).map((one) => (one.atMs ? `at ${formatDuration(one.atMs)}, ` : "") + inWords(one)),
    ...(more > 0 ? [`and ${counted(more, "more action")}`] : []),
  ];
}

/**
 * Starts actions in list order, and waits for all of them.
 * @param queueOf returns the resource that an action needs exclusively, such as a wallet. Actions that share it run one
 * at a time
 */
export async function inOrder<A extends Placed>(
  { clock, signal }: RunContext,
  actions: readonly A[],
  queueOf: (action: A) => unknown,
  perform: (action: A, n: number) => Promise<void>,
): Promise<void> {
  const from = clock.now();
  const tasks = new TaskSet(signal);
  const queues = new Map<unknown, Promise<void>>();
  const begin = async () => {
    for (const [n, action] of actions.entries()) {
      if (action.atMs === undefined) await Promise.all(queues.values());
      else await clock.sleep(Math.max(0, from + action.atMs - clock.now()), signal);
      const work = Promise.resolve(queues.get(queueOf(action))).then(() => perform(action, n));
      queues.set(queueOf(action), work);
      tasks.add(work);
    }
  };
  await tasks.within(begin());
}

/** Records exactly one outcome for each action of a workload. */
export class Outcomes {
  readonly #workload: string;
  readonly #open = new Map<number, { readonly action: Action; hasBegun: boolean }>();

  constructor(workload: string) {
    this.#workload = workload;
  }

  expect(n: number, action: Action): void {
    this.#open.set(n, { action, hasBegun: false });
  }

  begin(n: number, action: Action): void {
    this.#open.set(n, { action, hasBegun: true });
  }

  end({ events }: RunContext, n: number, outcome: Outcome, why?: string, more: { isCut?: true } = {}): void {
    const action = this.#open.get(n)?.action;
    if (!action) return;
    this.#open.delete(n);
    events.emit("action.ended", { workload: this.#workload, n, action, outcome, ...(why && { why }), ...more });
  }

  /**
   * Ends the unfinished actions when their stage is over.
   * @param kept the actions that wait for a later stage
   */
  cut(ctx: RunContext, kept: readonly number[] = []): void {
    for (const [n, { hasBegun }] of this.#open) {
      if (kept.includes(n)) continue;
      this.end(ctx, n, hasBegun ? "unknown" : "not-started", "the run had no more time for it", { isCut: true });
    }
  }
}
