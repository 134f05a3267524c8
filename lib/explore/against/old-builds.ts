/** Caches the results of old builds. The base of pull requests seldom changes, so this saves most of their runs. */

import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../../host/files/attempt.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { replaceable } from "../../host/files/own-files.ts";
import { nameOf, type RunSummary, Shown } from "./observations.ts";

export const OLD_BUILDS_FILE = "old-builds.json";
const MOST_BUILDS = 4;

const schema = v.object({
  "nomos-run": v.literal("old builds 1"),
  /** Maps each build's digest to its observations and their values. The most recently extended build comes last. */
  builds: v.record(v.string(), v.record(v.string(), v.array(v.string()))),
});

export class OldBuilds {
  readonly #folder: string;
  readonly #path: string;

  /**
   * Opens the cache in a folder.
   * @throws CodedError NR-HOST-WRITE if an unrelated file has the cache's name
   */
  constructor(folder: string) {
    this.#folder = folder;
    this.#path = replaceable(join(folder, OLD_BUILDS_FILE), (text) => v.is(schema, jsonOrNull(text)));
  }

  recall(digest: string): Shown {
    const shown = new Shown();
    for (const [name, values] of Object.entries(this.#read()[digest] ?? {}))
      for (const value of values) shown.add(name, value);
    return shown;
  }

  /** Stores a run's observations, except delays (the machine may have caused them) and values (they may be noise). */
  add(digest: string, { observations }: RunSummary): void {
    const shown = this.recall(digest);
    const lasting = observations.filter(
      ({ topic, failure, lead }) =>
        topic !== "value" && failure?.trace?.role !== "symptom" && (!lead || lead.kind === "error"),
    );
    if (lasting.every((observation) => shown.has(observation))) return;
    for (const observation of lasting) shown.add(nameOf(observation), observation.value);
    const others = Object.entries(this.#read()).filter(([other]) => other !== digest);
    const own = Object.fromEntries([...shown.values].map(([name, values]) => [name, [...values]]));
    const builds = Object.fromEntries([...others.slice(1 - MOST_BUILDS), [digest, own]]);
    try {
      mkdirSync(this.#folder, { recursive: true });
    } catch (thrown) {
      throw writeError(this.#folder, thrown, "file");
    }
    writeFileAtomicallySync(this.#path, `${JSON.stringify({ "nomos-run": "old builds 1", builds })}\n`);
  }

  /** Reads the file each time, because shards may share it. */
  #read(): v.InferOutput<typeof schema>["builds"] {
    const stored = v.safeParse(schema, jsonOrNull(attempt(() => readFileSync(this.#path, "utf8")) ?? ""));
    return stored.success ? stored.output.builds : {};
  }
}
