import { invalidFlag, optionError, valueError } from "../../core/refusals.ts";
import type { SetField } from "../../plan/inputs.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import { readSet } from "../planning/plan-flags.ts";

export const TOLERANCE_OPTION: OptionSpec = {
  flags: "--tolerance <percent>",
  summary: "Exit with 1 if a key metric is this much worse than in the baseline, such as 10% or p99=30%",
  repeatable: true,
};

/** Flags that run one plan several times. */
export const BATCH_OPTIONS: readonly OptionSpec[] = [
  { flags: "--repeat <n>", summary: "Run n times, each with its own seed: <seed>-1, <seed>-2 ..." },
  { flags: "--until-failure", summary: "Repeat until a run doesn't pass, at most --repeat times if given" },
  { flags: "--max-failures <n>", summary: "Stop after n unsuccessful runs" },
  { flags: "--retries <n>", summary: "Repeat an inconclusive run up to n times; a failure is never repeated" },
  {
    flags: "--matrix <path=values>",
    summary: "Run once per value of a plan field: nodes=3,10; several flags give all combinations",
    repeatable: true,
  },
  {
    flags: "--jobs <n|auto>",
    summary:
      "Run up to n tests at once, at most one per CPU; auto chooses n for this machine, and starts the longest tests first",
  },
  { flags: "--last-failed", summary: "Repeat the previous command's runs that didn't pass or finish; takes no files" },
  {
    flags: "--shard <i/n>",
    summary: "Split the runs into n parts, and run only part i; join the results with the command summary",
  },
  {
    flags: "--times <path>",
    summary:
      "Use the durations of earlier runs to balance shards and order tests; takes a times.json or a folder of results",
    repeatable: true,
  },
  {
    flags: "--baseline <run>",
    summary: "Compare the key metrics with a run or a folder of runs; the tolerance is 10% by default",
    repeatable: true,
  },
  TOLERANCE_OPTION,
];

/** Describes how often each plan runs, and with which variations. */
export interface Batch {
  /** Combinations of field values to run; one empty combination without a matrix. */
  readonly cells: readonly (readonly SetField[])[];
  /** Number of runs per combination; infinite for `--until-failure` without `--repeat`. */
  readonly times: number;
  readonly untilFailure: boolean;
  readonly maxFailures?: number | undefined;
  /** How often an inconclusive run may be repeated. */
  readonly retries?: number | undefined;
  /** Maximum number of concurrent runs. */
  readonly jobs: number | "auto";
}

/** The limit on the runs of one command. A larger number is probably a typo. */
const MOST_RUNS = 100_000;

/** @throws CodedError NR-CLI-VALUE, NR-CLI-OPTION */
export function readBatch(args: Arguments): Batch {
  const untilFailure = args.has("until-failure");
  const times = readCount(args, "repeat") ?? (untilFailure ? Number.POSITIVE_INFINITY : 1);
  const axes = args.values("matrix").map(readAxis);
  const twice = axes.find(([first], i) => axes.slice(0, i).some(([other]) => other?.path === first?.path));
  if (twice) {
    throw optionError(
      `--matrix ${twice[0]?.path} is given twice`,
      "Give it once with all its values, separated by commas.",
    );
  }
  const count = axes.reduce((product, axis) => product * axis.length, 1);
  if (count > MOST_RUNS) throw optionError(`the matrix has ${count} combinations`, `The limit is ${MOST_RUNS}.`);
  let cells: Batch["cells"] = [[]];
  for (const axis of axes) cells = cells.flatMap((cell) => axis.map((field) => [...cell, field]));
  const retries = args.value("retries") === "0" ? 0 : readCount(args, "retries", ", or 0");
  return {
    cells,
    times,
    untilFailure,
    retries,
    maxFailures: readCount(args, "max-failures"),
    jobs: readJobCount(args) ?? 1,
  };
}

/** @throws CodedError NR-CLI-VALUE */
export function readJobCount(args: Arguments): number | "auto" | undefined {
  return args.value("jobs") === "auto" ? "auto" : readCount(args, "jobs", ", or auto");
}

export function readCount(args: Arguments, flag: string, orElse = ""): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  const times = /^\d{1,6}$/.test(written) ? Number(written) : 0;
  if (times >= 1 && times <= MOST_RUNS) return times;
  throw invalidFlag(`--${flag}`, written, `It must be a whole number from 1 to ${MOST_RUNS}${orElse}.`);
}

function readAxis(written: string): readonly SetField[] {
  const { path, value } = readSet(written, "--matrix");
  const values = value.split(",");
  if (values.some((each) => each === "")) {
    throw valueError(`--matrix ${written} has an empty value`, "Write --matrix path=value,value.");
  }
  const unseen = new Set(values);
  const duplicate = values.find((each) => !unseen.delete(each));
  if (duplicate !== undefined) {
    throw valueError(
      `--matrix ${written} has the value ${duplicate} twice`,
      "To run a plan several times, use --repeat.",
    );
  }
  return values.map((each) => ({ path, value: each, at: `--matrix ${path}=${each}` }));
}
