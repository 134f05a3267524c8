import { formatDuration } from "../core/duration.ts";
import type { EventData, RunEvent } from "../model/events.ts";
import { printable } from "./printable.ts";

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

/** Turns events into one-line messages for the user. */
export class Narrator {
  /** Nodes that aren't expected to answer, because they are still starting or have ended. */
  readonly #excused = new Set<string>();
  /** Nodes whose outage wasn't reported, so their recovery isn't either. */
  readonly #unreported = new Set<string>();

  readonly #nodes: string;

  /** @param nodes names the run's nodes in its first line */
  constructor(nodes: string) {
    this.#nodes = nodes;
  }

  /** Returns the event's line; null for routine events and for those that are only counted. */
  line(event: RunEvent): EventLine | null {
    if (event.type === "run.started") return printable(plain(`${this.#nodes}; run ${event.runId}, seed ${event.seed}`));
    if (event.type === "node.started" || event.type === "node.ended") this.#excused.add(event.node);
    if (event.type === "node.answered") this.#excused.delete(event.node);
    if (event.type === "node.reachable") {
      if (event.reachable && this.#unreported.delete(event.node)) return null;
      if (!event.reachable && this.#excused.has(event.node)) {
        this.#unreported.add(event.node);
        return null;
      }
    }
    return printable(eventLine(event));
  }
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
      const weight = event.outcome === "passed" ? "good" : event.outcome === "failed" ? "bad" : "warning";
      return { weight, text: `${event.expectation} ${event.outcome}: ${event.summary}` };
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
