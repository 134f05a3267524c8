import type { EventData, EventOf, NodeProcess, RunEvent } from "../../events/events.ts";

/**
 * Adds the values that earlier builds recorded only within sentences. No other code parses the sentences of events, and
 * these patterns never change, because they describe released builds.
 */
export class Migration {
  readonly #withProcess = new Set<string>();
  readonly #invalid = new Set<string>();

  /** Returns the event as this build records it. Needs every event of a stream, in order. */
  of(event: RunEvent): RunEvent {
    switch (event.type) {
      case "node.started": {
        const process = event.process ?? processIn(event.handle);
        if (process) this.#withProcess.add(event.node);
        return process ? { ...event, process } : event;
      }
      case "node.ended":
        return this.#withProcess.has(event.node) && event.signal === undefined ? withExit(event) : event;
      case "fault.started":
        return event.targets ? event : { ...event, targets: event.target.split(", ") };
      case "tx.invalid":
        this.#invalid.add(event.tx);
        return event;
      case "tx.refused":
        if (event.answered !== undefined || !this.#invalid.has(event.tx)) return event;
        return { ...event, answered: !event.reason.startsWith("NR-") };
      case "workload.ended":
        if (!event.source || event.unplaced !== undefined) return event;
        return { ...event, unplaced: event.why.replace(` (${event.source.file}:${event.source.line})`, "") };
      case "warning": {
        const observer = event.observer ?? STOPPED_LOOKING.exec(event.text)?.[1];
        return observer === undefined ? event : { ...event, observer };
      }
      case "error":
        return withQuoted(event);
      case "blob.read":
        return { ...event, why: event.why.replace(`blob ${event.blob}`, "the blob") };
      default:
        return event;
    }
  }
}

const STOPPED_LOOKING = /^expectation (.+?) (?:stopped observing|failed to collect its evidence|missed evidence): /;
const QUOTING = new Set(["NR-HOST-COMMAND", "NR-RUN-NODE-DIED", "NR-RUN-READY"]);

/** Fills an error's `quoted` field from its message. The copies of errors in `run.json` need this too. */
export function withQuoted<Recorded extends EventData<"error">>(error: Recorded): Recorded {
  const [, ...quoted] = error.message.split("\n    ");
  return error.quoted || quoted.length === 0 || !QUOTING.has(error.code) ? error : { ...error, quoted };
}

function processIn(handle: string): NodeProcess | undefined {
  const [kind, id] = handle.split(" ");
  return id !== undefined && (kind === "pid" || kind === "container") ? { kind, id } : undefined;
}

function withExit(event: EventOf<"node.ended">): RunEvent {
  const [how, signal = null, code] = /^(?:(SIG\w+)|exit code (\d+))/.exec(event.why) ?? [];
  if (how === undefined) return event;
  const isOverLimit = event.why.startsWith(`${how}, out of memory`);
  return { ...event, signal, code: code === undefined ? null : Number(code), ...(isOverLimit && { cause: "memory" }) };
}
