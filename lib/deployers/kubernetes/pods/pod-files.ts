import { createWriteStream } from "node:fs";
import { rename } from "node:fs/promises";
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import type { Clock } from "../../../core/clock.ts";
import { errorText, systemCode } from "../../../core/errors.ts";
import { type Look, waitFor } from "../../../core/wait.ts";
import { writeError } from "../../../host/files/disk-errors.ts";
import { insideFolder, makeFolder } from "../../managed/node-files.ts";
import { API_BACK_MS } from "../client/api.ts";
import { mapConcurrently } from "../deliver.ts";
import type { SupervisorClient } from "../supervisor-client.ts";

/** Copies files from the pod of a Job. Paths in the pod are relative to its supervisor's folder. */
export class PodFiles {
  readonly #supervisor: SupervisorClient;
  readonly #clock: Clock;

  constructor(supervisor: SupervisorClient, clock: Clock) {
    this.#supervisor = supervisor;
    this.#clock = clock;
  }

  /** Lists the files below a path in the pod. If the path is itself a file, the list has one empty string. */
  async list(path: string, signal: AbortSignal): Promise<readonly string[]> {
    return await this.#supervisor.call("list", { path }, signal);
  }

  /** Copies a run folder from the pod. The report is copied last, so a folder with a report is complete. */
  async copyRun(from: string, to: string, signal: AbortSignal, leftOut: readonly string[] = []): Promise<void> {
    const copy = (path: string) => this.copy(`${from}/${path}`, insideFolder(to, path), signal);
    const paths = await this.list(from, signal);
    await mapConcurrently(
      paths.filter((path) => path !== "run.json" && !leftOut.includes(path)),
      copy,
    );
    if (paths.includes("run.json")) await copy("run.json");
  }

  async copy(from: string, to: string, signal: AbortSignal): Promise<void> {
    const partial = `${to}.partial`;
    await makeFolder(dirname(to));
    const look = async (): Promise<Look<null>> => {
      try {
        await pipeline(await this.#supervisor.file(from, signal), createWriteStream(partial));
        return { done: true, value: null };
      } catch (thrown) {
        if (["ENOSPC", "EDQUOT"].includes(systemCode(thrown) ?? "")) throw writeError(to, thrown);
        return { done: false, seen: errorText(thrown) };
      }
    };
    const what = `${from} from the pod ${this.#supervisor.pod}`;
    await waitFor({ clock: this.#clock, what, timeoutMs: API_BACK_MS, intervalMs: 500, signal, look });
    await rename(partial, to);
  }
}
