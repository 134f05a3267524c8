import { createHash } from "node:crypto";
import type { Clock } from "../../core/clock.ts";
import type { LineWriter } from "../../host/run-folder/line-writer.ts";
import type { EventData, EventSink, EventType, RunEvent } from "../../model/events/events.ts";
import { asCoded } from "../coded.ts";

interface RecorderOptions {
  readonly clock: Clock;
  readonly writer: LineWriter;
  /** Removes secrets from events. */
  readonly redact: <T>(value: T) => T;
  /** Hides the environment's secrets from the file and the listeners. `events` keeps them, so that they match the plan. */
  readonly hide?: (<T>(value: T) => T) | undefined;
  readonly listeners: readonly ((event: RunEvent) => void)[];
}

/**
 * Records the run's event stream: numbers and timestamps events, keeps and writes them, and passes them on to
 * listeners. An event that can't be written doesn't stop the caller. Instead, `failed` aborts with the cause, and the
 * run ends with an error.
 */
export class Recorder implements EventSink {
  readonly #options: RecorderOptions;
  readonly #failure = new AbortController();
  readonly #events: RunEvent[] = [];
  /** Digest and number of the lines so far. */
  readonly #digest = createHash("sha256");
  #lines = 0;
  /** Aborts, with a coded error as reason, when the stream can no longer be written. */
  readonly failed: AbortSignal = this.#failure.signal;
  readonly events: readonly RunEvent[] = this.#events;

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  emit<T extends EventType>(type: T, data: EventData<T>): void {
    // Drop events after `run.ended`. A workload that never stopped may still emit them, and they would look like
    // tampering.
    if (this.#events.at(-1)?.type === "run.ended") return;
    const { clock, listeners, redact, hide } = this.#options;
    const t = Math.round(clock.now() * 1_000) / 1_000;
    const event = redact({ v: 1, seq: this.#events.length, t, type, ...data }) as unknown as RunEvent;
    this.#events.push(event);
    const shown = hide?.(event) ?? event;
    this.#write(shown);
    for (const listener of listeners) listener(shown);
  }

  /** Returns the number and digest of the lines so far. */
  soFar(): EventData<"run.ended"> {
    return { count: this.#lines, sha256: this.#digest.copy().digest("hex") };
  }

  /** Writes the last line, which seals the stream. @returns the line count and digest, which run.json repeats */
  async seal(): Promise<EventData<"run.ended">> {
    const sealed = this.soFar();
    this.emit("run.ended", sealed);
    try {
      await this.#options.writer.close();
    } catch (thrown) {
      this.#fail(thrown);
    }
    return sealed;
  }

  #write(event: RunEvent): void {
    if (this.failed.aborted) return;
    const line = `${JSON.stringify(event)}\n`;
    this.#digest.update(line);
    this.#lines++;
    try {
      this.#options.writer.append(line);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #fail(thrown: unknown): void {
    this.#failure.abort(asCoded(thrown, "NR-RUN-RECORD", "the event stream can't be written"));
  }
}
