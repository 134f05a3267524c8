import { randomUUID } from "node:crypto";
import type { ServerResponse } from "node:http";
import { pause } from "../../../core/wait.ts";
import { ProcessorWaits } from "../../../host/machine/machine-load.ts";
import { readClocks } from "../../../host/machine/machine-watch.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { BUILD } from "../../../host/runtime/build-stamp.ts";
import type { NodeWatch } from "./node-watch.ts";
import { HEARTBEAT_MS, type MachineReading, type OutputPlace, type Update, type WatchedAnswer } from "./protocol.ts";
import type { SupervisedProgram } from "./supervised-program.ts";

/** This delay batches the output of a busy program into fewer messages. */
const GATHER_MS = 20;

/** Streams what a supervisor sees to the runners that follow it. */
export class Updates {
  /** The program is killed this long after the last runner has disconnected. Without a value it keeps running. */
  abandonAfterMs: number | undefined;
  readonly #id = randomUUID();
  readonly #program: SupervisedProgram;
  readonly #watch: NodeWatch;
  readonly #waits = new ProcessorWaits();
  readonly #began = readClocks();
  #reading: MachineReading = { steppedMs: 0, waitedPercent: null };
  #readAt = Number.NEGATIVE_INFINITY;
  #followers = 0;
  #absence = new AbortController();

  constructor(program: SupervisedProgram, watch: NodeWatch, abandonAfterMs: number | undefined) {
    this.#program = program;
    this.#watch = watch;
    this.abandonAfterMs = abandonAfterMs;
    void this.#awaitFollower();
  }

  /** Sends updates until the client disconnects. */
  async stream(from: OutputPlace, response: ServerResponse): Promise<void> {
    this.#followers++;
    this.#absence.abort();
    response.once("close", () => --this.#followers === 0 && void this.#awaitFollower());
    response.writeHead(200, { "content-type": "application/x-ndjson" });
    const { output, changes } = this.#program;
    const sent = new WeakSet<WatchedAnswer>();
    const unsent = () => this.#watch.answers().filter((answer) => !sent.has(answer));
    for (let offset = from.id === this.#id ? from.offset : 0; !response.destroyed; ) {
      const update: Update = {
        base64: output.from(offset).toString("base64"),
        place: { id: this.#id, offset: output.end },
        state: this.#program.state,
        answers: unsent(),
        machine: this.#readMachine(),
        build: BUILD,
      };
      offset = output.end;
      for (const answer of update.answers) sent.add(answer);
      await new Promise((written) => response.write(`${JSON.stringify(update)}\n`, written));
      await systemClock.sleep(GATHER_MS);
      const hasUpdate = () => output.end > offset || this.#program.state !== update.state || unsent().length > 0;
      await changes.until(hasUpdate, AbortSignal.timeout(HEARTBEAT_MS)).catch(() => undefined); // A heartbeat is due.
    }
  }

  async #awaitFollower(): Promise<void> {
    if (this.abandonAfterMs === undefined) return;
    this.#absence = new AbortController();
    const { signal } = this.#absence;
    await pause(systemClock, this.abandonAfterMs, signal);
    if (!signal.aborted) this.#program.abandon();
  }

  #readMachine(): MachineReading {
    const ms = systemClock.now() - this.#readAt;
    if (ms < HEARTBEAT_MS) return this.#reading;
    const { now, wall } = readClocks();
    const waitedMs = this.#waits.meanMs([this.#program.processes()]);
    this.#readAt = now;
    this.#reading = {
      steppedMs: Math.round(wall - this.#began.wall - (now - this.#began.now)),
      waitedPercent: waitedMs === null ? null : Math.round(100 * Math.min(1, waitedMs / ms)),
    };
    return this.#reading;
  }
}
