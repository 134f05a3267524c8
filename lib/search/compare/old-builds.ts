/** Caches the results of old builds. The base of pull requests seldom changes, so this saves most of their runs. */

import { join } from "node:path";
import * as v from "valibot";
import { StoredFile } from "../store/stored-file.ts";
import { nameOf, type RunSummary, Shown } from "./observations.ts";

export const OLD_BUILDS_FILE = "old-builds.json";
const MOST_BUILDS = 4;

const schema = v.object({
  "nomos-run": v.literal("old builds 1"),
  /** Maps each build's digest to its observations and their values. The most recently extended build comes last. */
  builds: v.record(v.string(), v.record(v.string(), v.array(v.string()))),
});

export class OldBuilds {
  readonly #file: StoredFile<v.InferOutput<typeof schema>>;

  /**
   * Opens the cache in a folder.
   * @throws CodedError NR-HOST-WRITE if the file is damaged, or belongs to another tool
   */
  constructor(folder: string) {
    this.#file = new StoredFile(join(folder, OLD_BUILDS_FILE), {
      schema,
      empty: () => ({ "nomos-run": "old builds 1" as const, builds: {} }),
      loss: "the results of old builds are unknown",
      isCompact: true,
    });
    this.#file.read();
  }

  recall(digest: string): Shown {
    const shown = new Shown();
    for (const [name, values] of Object.entries(this.#file.read().builds[digest] ?? {}))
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
    const own = Object.fromEntries([...shown.values].map(([name, values]) => [name, [...values]]));
    this.#file.change((stored) => {
      const others = Object.entries(stored.builds).filter(([other]) => other !== digest);
      stored.builds = Object.fromEntries([...others.slice(1 - MOST_BUILDS), [digest, own]]);
    });
  }
}
