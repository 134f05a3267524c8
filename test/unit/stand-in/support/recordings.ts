import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Fact } from "../recorder/record.ts";

const FOLDER = join(import.meta.dirname, "../recorded/releases");

export const factsIn = (text: string): Fact[] =>
  text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));

/** The recorded answers and logs of real nodes, which were built from source with a simulated prover. */
export const RECORDINGS = readdirSync(FOLDER).map((file) => {
  const facts = factsIn(readFileSync(join(FOLDER, file), "utf8"));
  return { build: basename(file, ".ndjson"), version: facts.find((fact) => "version" in fact)?.version ?? "", facts };
});
