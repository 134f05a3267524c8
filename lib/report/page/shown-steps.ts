import { realpathSync } from "node:fs";
import { join, sep } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { readRegular } from "../../host/run-folder/regular-file.ts";
import { foldSteps } from "../../model/evidence/folds/steps.ts";
import type { RunRecord } from "../../runner/start.ts";
import type { ShownStep } from "./data.ts";

/** Returns the steps of a run, each before its own parts, with their lines of the scenario. */
export function stepsOf({ folder, events }: RunRecord): readonly ShownStep[] {
  const steps = foldSteps(events);
  const files = new Set(steps.flatMap(({ source }) => source?.file ?? []));
  const texts = new Map([...files].map((file) => [file, keptLines(folder, file)]));
  const known = new Set(steps.map(({ step }) => step));
  const parts = Map.groupBy(steps, ({ step, parent = 0 }) => (known.has(parent) && parent < step ? parent : undefined));
  const under = (parent: number | undefined, depth: number): readonly ShownStep[] =>
    (parts.get(parent) ?? []).flatMap((step) => {
      const code = step.source && texts.get(step.source.file)?.[step.source.line - 1]?.trim();
      return [{ ...step, depth, code: code ?? null }, ...under(step.step, depth + 1)];
    });
  return under(undefined, 0);
}

/** Reads the copy of a file that the run kept, which has no secrets. It is stored under the last parts of its path. */
export function keptLines(folder: string, file: string): readonly string[] | null {
  const root = attempt(() => realpathSync(join(folder, "sources")));
  if (root === null) return null;
  const parts = file.split("/");
  const kept = parts
    .map((_, from) => attempt(() => realpathSync(join(root, ...parts.slice(from)))))
    // Accept only paths inside the run folder. The folder may come from somebody else, and must not be able to make the
    // page quote other files.
    .find((path) => path?.startsWith(root + sep));
  return kept ? attempt(() => readRegular(kept).split("\n")) : null;
}
