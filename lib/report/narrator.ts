import { formatDuration } from "../core/duration.ts";
import type { EventData, EventOf, RunEvent } from "../model/events/events.ts";
import { type ControlFault, ControlFaults } from "../model/evidence/folds/control-faults.ts";
import { isFaultEvent } from "../model/evidence/folds/faults.ts";
import { stepName } from "../model/evidence/folds/steps.ts";
import { duration, few, seconds } from "../model/evidence/text.ts";
import { standingOf } from "../model/standing.ts";
import { faultHas, kindNamed } from "../workloads/faults/kinds.ts";
import { printable } from "./printable.ts";
import { shortIds } from "./shorten.ts";

/** Severity of a line, which determines its colour. */
export type Weight = "plain" | "good" | "warning" | "bad";

export interface EventLine {
  readonly weight: Weight;
  readonly text: string;
}

const plain = (text: string): EventLine => ({ weight: "plain", text });
const good = (text: string): EventLine => ({ weight: "good", text });
const warning = (text: string): EventLine => ({ weight: "warning", text });
const bad = (text: string): EventLine => ({ weight: "bad", text });

/**
 * The level of detail. `screen` omits the stages, because its panel shows them. `log` prints them. Both print one
 * summary for each planned fault. Only `all` lists what each node did during the fault.
 */
export type Detail = "screen" | "log" | "all";

/** A fault that has begun and not yet healed, whoever caused it. */
interface Fault extends Pick<EventData<"fault.started">, "fault" | "kind" | "program"> {
  readonly targets: readonly string[];
  /** True once the fault has been undone, while its nodes recover. */
  readonly isUndone?: boolean;
}

const LAST_OF_FAULT: readonly RunEvent["type"][] = [
  "fault.healed",
  "fault.unhealed",
  "fault.unjudged",
  "fault.ineffective",
];

/** Turns events into one-line messages for the user. */
export class Narrator {
  /** Nodes that aren't expected to answer, because they are still starting or have ended. */
  readonly #excused = new Set<string>();
  /** Nodes whose outage wasn't reported, so their recovery isn't either. */
  readonly #unreported = new Set<string>();
  readonly #planned = new Map<string, Fault>();
  readonly #called = new ControlFaults();
  /** The planned faults that steps inject. The step's own line names such a fault. */
  readonly #ofSteps = new Set<string>();
  /** The steps that have begun and not yet ended, by number. */
  readonly steps = new Map<number, EventOf<"step.started"> & { readonly seen?: string }>();

  readonly #nodes: string;
  readonly #detail: Detail;

  /** @param nodes names the run's nodes in its first line */
  constructor(nodes: string, detail: Detail) {
    this.#nodes = nodes;
    this.#detail = detail;
  }

  get faults(): readonly Fault[] {
    return [...this.#planned.values(), ...this.#called.open];
  }

  /** Returns the event's line; null for routine events and for those that are only counted. */
  line(event: RunEvent): EventLine | null {
    if (event.type === "run.started") return printable(plain(`${this.#nodes}; run ${event.runId}, seed ${event.seed}`));
    this.#noteBeginning(event);
    const line = this.#isExcused(event) ? null : (this.#stepLine(event) ?? this.#otherLine(event));
    this.#noteEnd(event);
    return printable(line);
  }

  #noteBeginning(event: RunEvent): void {
    if (event.type === "control.called") this.#called.take(event);
    if (event.type === "fault.planned" && event.inStep) this.#ofSteps.add(event.fault);
    if (event.type === "fault.started") this.#planned.set(event.fault, { ...event, targets: event.targets ?? [] });
    if (event.type === "step.started") this.steps.set(event.step, event);
    if (event.type === "step.waiting") {
      const step = this.steps.get(event.step);
      if (step) this.steps.set(event.step, { ...step, seen: event.seen, withinMs: event.withinMs });
    }
  }

  /**
   * Forgets the faults and steps that an event ends. Call it after making the event's line, which still needs their
   * names.
   */
  #noteEnd(event: RunEvent): void {
    if (event.type !== "control.called") this.#called.take(event);
    if (event.type === "fault.ended") {
      const fault = this.#planned.get(event.fault);
      if (fault) this.#planned.set(event.fault, { ...fault, isUndone: true });
    }
    if (isFaultEvent(event) && LAST_OF_FAULT.includes(event.type)) this.#planned.delete(event.fault);
    if (event.type === "step.ended") this.steps.delete(event.step);
  }

  #isExcused(event: RunEvent): boolean {
    if (event.type === "node.started" || event.type === "node.ended") this.#excused.add(event.node);
    if (event.type === "node.answered") this.#excused.delete(event.node);
    if (event.type !== "node.reachable") return false;
    if (event.reachable) return this.#unreported.delete(event.node);
    const isExplained = this.#excused.has(event.node) || (this.#detail !== "all" && this.#maySilence(event.node));
    this.#unreported[isExplained ? "add" : "delete"](event.node);
    return isExplained;
  }

  /**
   * Returns true if a fault may explain why a node doesn't answer. A pause does so even after it has ended, because a
   * request can time out just after the node resumes.
   */
  #maySilence(node: string): boolean {
    return this.#faultsOn(node).some(
      ({ kind, isUndone }) =>
        faultHas(kind, "freezes") ||
        (!isUndone && !faultHas(kind, "sparesRequests") && !faultHas(kind, "asksProvider")),
    );
  }

  #faultsOn(node: string): readonly Fault[] {
    return this.faults.filter(({ targets }) => targets.includes(node));
  }

  #stepLine(event: RunEvent): EventLine | undefined {
    if (event.type === "step.started" && this.#detail === "all") return plain(`${stepName(event)}: ${event.title}`);
    if (event.type !== "step.ended") return undefined;
    const { title = "", kind } = this.steps.get(event.step) ?? {};
    const name = stepName({ step: event.step, kind });
    const text = this.#detail === "all" ? title : shortIds(title);
    const took = event.ms < 1_000 ? duration(event.ms) : seconds(event.ms);
    if (event.outcome === "passed") return plain(`${name}: ${text} (${took})`);
    if (event.outcome === "failed") return bad(`${name} failed after ${took}: ${text}`);
    if (event.failure) return plain(`${name} gave up after ${took}: ${text}; ${shortIds(event.failure.seen)}`);
    return plain(`${name} was cancelled: ${text}`);
  }

  #otherLine(event: RunEvent): EventLine | null {
    if (this.#detail === "all") return eventLine(event);
    if (this.#detail === "screen" && isOnlyForLogs(event)) return null;
    const line = this.#calmLine(event);
    // Don't shorten the hashes in errors and task messages, because they may be checksums or image names.
    const isVerbatim = event.type === "error" || event.type === "task.note" || event.type === "task.ended";
    return line && (isVerbatim ? line : { ...line, text: shortIds(line.text) });
  }

  /**
   * Returns an event's line, but hides planned events and errors that a fault explains. This reduces an outage to one
   * line.
   */
  #calmLine(event: RunEvent): EventLine | null {
    switch (event.type) {
      case "service.ready":
        return event.start === 1 && this.steps.size === 0 ? eventLine(event) : null;
      case "node.ended":
      case "service.ended":
        return event.expected ? null : eventLine(event);
      case "node.started":
        if (event.by !== "fault") return eventLine(event);
        return this.steps.size > 0 || this.#faultsOn(event.node).length > 0
          ? null
          : plain(`${event.node} started again`);
      case "control.called":
        return this.#callLine(event.seq, "");
      case "control.failed":
        return this.#callLine(event.call, " failed");
      case "fault.started":
        return this.#ofSteps.has(event.fault) ? null : plain(`${doing(event)} (${event.fault})`);
      case "fault.effective":
      case "fault.healed":
        return null;
      case "fault.unhealed":
      case "fault.ineffective": {
        const { kind, targets, program } = this.#planned.get(event.fault) ?? {};
        const about = targets ? `: ${kind} ${targets.join(", ")}${program ? ` to ${program}` : ""},` : "";
        return eventLine({ ...event, fault: event.fault + about });
      }
      case "tx.refused":
        return this.#faultsOn(event.node).length > 0 ? null : eventLine(event);
      // Hide these failures during any fault, because blobs and inscriptions need several nodes. The checks still judge
      // them.
      case "inscription.failed":
      case "blob.failed":
        return this.faults.length > 0 ? null : eventLine(event);
      case "expectation.judged":
        // Print no line for a check's result, because the verdict follows at once and lists the failures.
        return null;
      case "workload.ended":
        return eventLine({ ...event, why: firstLine(event.why) });
      default:
        return eventLine(event);
    }
  }

  #callLine(seq: number, outcome: string): EventLine | null {
    const begun = this.#called.open.filter(({ call }) => call.seq === seq && !call.inStep);
    const [first] = begun;
    return first ? plain(`${begun.map(doingByCall).join(" and ")}${outcome} (called by ${first.call.by})`) : null;
  }
}

const ON_ONE_LINK: Partial<Record<ControlFault["kind"], string>> = {
  loss: "dropping packets",
  delay: "delaying packets",
};

/** A fault on a single link belongs to neither end, so the printed line names both nodes. */
function doingByCall(fault: ControlFault): string {
  const [link, ...others] = fault.links;
  const action = ON_ONE_LINK[fault.kind];
  if (!action || !link || others.some(({ from, to }) => from !== link.to || to !== link.from)) {
    return doing(fault);
  }
  const ends = others.length > 0 ? `between ${link.from} and ${link.to}` : `from ${link.from} to ${link.to}`;
  return `${action} ${ends}`;
}

/** Says what a fault does: `restarting executor-1`. */
function doing({
  kind,
  targets = [],
  program,
}: Pick<Fault, "kind" | "program"> & { readonly targets?: readonly string[] | undefined }): string {
  const whom = few(targets);
  return (kindNamed(kind)?.doing(whom) ?? `${kind} ${whom}`) + (program ? ` to ${program}` : "");
}

/** Returns the first line only. The verdict shows the other lines, such as the diff of an assertion. */
function firstLine(text: string): string {
  const [first = "", ...more] = text.trim().split("\n");
  return more.length > 0 ? first.replace(/:$/, "") : first;
}

/** Returns true for events that need no line on a screen, because its panel shows them. */
function isOnlyForLogs(event: RunEvent): boolean {
  if (event.type === "stage.ended" || event.type === "workload.ended") return event.outcome === "done";
  return event.type === "window.opened" || event.type === "window.closed";
}

function eventLine(event: RunEvent): EventLine | null {
  switch (event.type) {
    case "stage.ended": {
      const weight = event.outcome === "done" ? "plain" : event.outcome === "late" ? "warning" : "bad";
      return { weight, text: `${event.stage}: ${event.outcome} after ${formatDuration(Math.round(event.ms))}` };
    }
    case "task.note":
      return plain(`${event.task}: ${event.text}`);
    case "task.ended":
      return (event.outcome === "failed" ? bad : plain)(`task ${event.task} ${event.outcome}: ${event.why}`);
    case "node.started":
      if (event.by === "foreign") return plain(`${event.node} is up (${startedAs(event)})`);
      return event.by === "run" ? null : plain(`${event.node} started again (${startedAs(event)})`);
    case "node.ended":
      if (event.expected) return plain(`${event.node} ended: ${event.why}`);
      return bad(`${event.node} ended unexpectedly: ${event.why}`);
    case "service.ready":
      return plain(`the service ${event.service} is ready`);
    case "service.ended":
      if (event.expected) return plain(`${event.service} ended: ${event.why}`);
      return bad(`${event.service} ended unexpectedly: ${event.why}`);
    case "node.reachable":
      if (event.reachable) return plain(`${event.node} answers again`);
      return warning(`${event.node} doesn't answer: ${event.why}`);
    case "window.opened":
      return plain(`the judged window opens at slot ${event.slot}, height ${event.height}`);
    case "window.closed":
      return plain(`the judged window closes at slot ${event.slot}, height ${event.height}`);
    case "tx.refused":
      return event.final ? warning(`transaction ${short(event.tx)} refused: ${event.reason}`) : null;
    case "inscription.failed":
      return warning(`inscription on channel ${short(event.channel)} failed: ${event.why}`);
    case "blob.failed":
      return warning(`blob ${event.n} failed: ${event.why}`);
    case "blob.read":
      return event.ok ? null : bad(`blob ${short(event.blob)} can't be read back: ${event.why}`);
    case "control.called":
      return plain(`${event.by} calls control.${event.call}${event.target === undefined ? "" : ` on ${event.target}`}`);
    case "fault.started":
      return plain(`fault ${event.fault}: ${event.kind} ${event.target}`);
    case "fault.effective":
      return plain(`fault ${event.fault} took effect: ${event.seen}`);
    case "fault.ineffective":
      return warning(`fault ${event.fault} had no effect: ${event.seen}`);
    case "fault.healed":
      return good(`fault ${event.fault} healed: ${event.seen}`);
    case "fault.unhealed":
      return bad(`fault ${event.fault} not healed: ${event.seen}`);
    case "workload.ended": {
      const why = event.why === "" ? "" : `: ${event.why}`;
      return (event.outcome === "failed" ? bad : plain)(`${event.workload} ${event.outcome}${why}`);
    }
    case "workload.unsettled":
      return warning(`${event.workload} did not settle: ${event.why}`);
    case "expectation.judged": {
      const standing = standingOf(event);
      const text = `${event.expectation} ${standing}: ${event.summary}`;
      if (standing === "not judged") return plain(text);
      return { weight: standing === "passed" ? "good" : standing === "failed" ? "bad" : "warning", text };
    }
    case "warning":
      return warning(`warning: ${event.text}`);
    case "error": {
      const hint = event.hint === null ? "" : ` (${event.hint})`;
      return bad(`error ${event.code} in ${event.stage}: ${event.message}${hint}`);
    }
    default:
      return null;
  }
}

/** Formats how often a node has started, and its process or container if it has one: `start 2, pid 4711`. */
function startedAs({ start, handle }: EventData<"node.started">): string {
  return [...new Set([`start ${start}`, handle])].join(", ");
}

/** Shortens an id to its first digits, which are enough to find it in the events. */
function short(id: string): string {
  return id.slice(0, 12);
}
