/** Stores the findings of searches, and the coverage of those without a file. It writes at once, so a killed search loses nothing. */
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { digestOf } from "../core/canonical-json.ts";
import { CodedError } from "../core/errors.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { foreignError, isTaken } from "../host/files/own-files.ts";
import { pairsOf } from "../search/coverage.ts";
import { WORST_FIRST } from "../search/harm.ts";
import type { Covered } from "../search/mixes.ts";

const counts = v.record(v.string(), v.pipe(v.number(), v.minValue(0)));
const SubjectSchema = v.object({
  build: v.string(),
  trials: v.number(),
  themes: counts,
  repeats: counts,
  pairs: counts,
});
const FindingSchema = v.object({
  bug: v.string(),
  /** The name that the shrunk file gives the bug, if that is another. */
  alias: v.optional(v.string()),
  /** The digest of the file's text, for as long as it waits to be shrunk. */
  unshrunk: v.optional(v.string()),
  title: v.optional(v.string()),
  harm: v.fallback(v.optional(v.picklist(WORST_FIRST)), undefined),
  /** The other bugs that its page lists as its symptoms. They are no findings in a run that shows this one. */
  symptoms: v.optional(v.array(v.string())),
  /** The bugs that experiments have joined to it, each with the text of its former scenario. */
  joined: v.optional(v.record(v.string(), v.string())),
  /** Set if experiments have shown that it needs a restart. The same failure without one is another bug. */
  needsRestart: v.optional(v.literal(true)),
});
export type StoredFinding = v.InferOutput<typeof FindingSchema>;
const schema = v.object({
  "nomos-run": v.literal("coverage 1"),
  /** By node kind and backend. */
  subjects: v.record(v.string(), SubjectSchema),
  /** By the name of the scenario file. */
  findings: v.record(v.string(), FindingSchema),
});
type Stored = v.InferOutput<typeof schema>;

const FILE = "coverage.json";

function jsonIn(path: string): unknown {
  return jsonOrNull(attempt(() => readFileSync(path, "utf8"))?.replace(/^\uFEFF/, "") ?? "");
}

/** Returns true if the coverage.json of a folder belongs to another tool. One that isn't JSON may have been ours. */
export function hasForeignCoverage(folder: string): boolean {
  const json = jsonIn(join(folder, FILE));
  return typeof json === "object" && json !== null && !("nomos-run" in json);
}

export class Memory {
  /** What earlier searches have covered. */
  readonly earlier: Covered & { readonly trials: number };
  readonly #folder: string;
  readonly #path: string;
  readonly #subject: string;
  readonly #build: string;

  /** @param build changes whenever the nodes' program does. @throws CodedError NR-HOST-WRITE */
  constructor(folder: string, subject: string, build: string) {
    this.#folder = folder;
    this.#path = join(folder, FILE);
    this.#subject = subject;
    this.#build = build;
    this.earlier = this.#own(this.#read());
  }

  addTrial(themes: readonly string[], isRepeat: boolean): void {
    this.#change((stored) => {
      const own = this.#own(stored);
      const add = (to: Record<string, number>, names: readonly string[]) => {
        for (const name of names) to[name] = (to[name] ?? 0) + 1;
      };
      add(own.themes, themes);
      add(own.repeats, isRepeat ? themes : []);
      add(own.pairs, pairsOf(themes));
      stored.subjects[this.#subject] = { ...own, trials: own.trials + 1 };
    });
  }

  addFinding(name: string, bug: string, isShrunk: boolean, alias = bug): void {
    const unshrunk = isShrunk ? undefined : this.#digestOf(name);
    this.#change(({ findings }) => {
      const { alias: _alias, unshrunk: _unshrunk, ...described } = findings[name] ?? {};
      findings[name] = { ...described, bug, ...(alias !== bug && { alias }), ...(unshrunk && { unshrunk }) };
    });
  }

  /** Stores what the page of a finding says. */
  describeFinding(name: string, facts: Omit<StoredFinding, "bug" | "alias" | "unshrunk">): void {
    this.#change(({ findings }) => {
      const stored = findings[name];
      if (stored) findings[name] = { ...stored, ...facts };
    });
  }

  removeFinding(name: string): void {
    this.#change(({ findings }) => void Reflect.deleteProperty(findings, name));
  }

  /** Returns the bug for which a search saved this file. */
  findingIn(name: string): StoredFinding | undefined {
    return this.#read().findings[name];
  }

  /** Returns true if a search ended before it had shrunk this file, and nobody has changed it since. */
  awaitsShrinking(name: string): boolean {
    const { unshrunk } = this.#read().findings[name] ?? {};
    return unshrunk !== undefined && unshrunk === this.#digestOf(name);
  }

  #digestOf(name: string): string | undefined {
    return attempt(() => digestOf(readFileSync(join(this.#folder, name), "utf8"))) ?? undefined;
  }

  /** A new build meets each theme again, but goes on with the pairs that have met least often. */
  #own({ subjects }: Stored): Stored["subjects"][string] {
    const fresh = { build: this.#build, trials: 0, themes: {}, repeats: {}, pairs: {} };
    const own = subjects[this.#subject] ?? fresh;
    return own.build === this.#build ? own : { ...fresh, trials: own.trials, pairs: own.pairs };
  }

  #read(): Stored {
    if (!isTaken(this.#path)) return { "nomos-run": "coverage 1", subjects: {}, findings: {} };
    const stored = v.safeParse(schema, jsonIn(this.#path));
    if (stored.success) return stored.output;
    if (hasForeignCoverage(this.#folder)) throw foreignError(this.#path);
    throw new CodedError(
      "NR-HOST-WRITE",
      `${this.#path} is damaged or from a later version, so the bug of each saved scenario is unknown`,
      {
        hint: "Restore it, or resolve its merge conflict. To do without it, move it away.",
      },
    );
  }

  /** Reads the file again each time, because another search may share it. */
  #change(change: (stored: Stored) => void): void {
    const stored = this.#read();
    change(stored);
    try {
      mkdirSync(this.#folder, { recursive: true });
    } catch (thrown) {
      throw writeError(this.#folder, thrown, "file");
    }
    writeFileAtomicallySync(this.#path, `${JSON.stringify(stored, null, 2)}\n`);
  }
}
