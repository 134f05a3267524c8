import { CodedError } from "../core/errors.ts";
import type { SetField } from "../plan/choose.ts";
import type { Arguments } from "./arguments.ts";
import type { OptionSpec } from "./command.ts";
import { readSet } from "./plan-flags.ts";

/** Flags that run one plan several times. */
export const BATCH_OPTIONS: readonly OptionSpec[] = [
  { flags: "--repeat <n>", summary: "Run n times, each with its own seed: <seed>-1, <seed>-2 ..." },
  { flags: "--until-failure", summary: "Repeat until a run doesn't pass, at most --repeat times if given" },
  {
    flags: "--matrix <path=values>",
    summary: "Run once per value of a plan field: wallets.count=10,50; several flags give all combinations",
    repeatable: true,
  },
  { flags: "--jobs <n>", summary: "Make up to n runs at once, but at most one for each processor" },
  { flags: "--last-failed", summary: "Instead of files: repeat the runs of the last call that didn't pass" },
];

/** The runs to make of each plan. */
export interface Batch {
  /** Combinations of field values to run; one empty combination without a matrix. */
  readonly cells: readonly (readonly SetField[])[];
  /** Number of runs per combination; infinite for `--until-failure` without `--repeat`. */
  readonly times: number;
  readonly untilFailure: boolean;
  /** Most runs at the same time. */
  readonly jobs: number;
}

/** A larger number is a typo: nobody would wait that long. */
const MOST_RUNS = 100_000;

/** @throws CodedError NR-CLI-VALUE, NR-CLI-OPTION */
export function readBatch(args: Arguments): Batch {
  const untilFailure = args.has("until-failure");
  const times = readCount(args, "repeat") ?? (untilFailure ? Number.POSITIVE_INFINITY : 1);
  const axes = args.values("matrix").map(readAxis);
  const twice = axes.find(([first], i) => axes.slice(0, i).some(([other]) => other?.path === first?.path));
  if (twice) {
    throw new CodedError("NR-CLI-OPTION", `--matrix ${twice[0]?.path} is given twice`, {
      hint: "Give it once with all its values, separated by commas.",
    });
  }
  const count = axes.reduce((product, axis) => product * axis.length, 1);
  if (count > MOST_RUNS) {
    throw new CodedError("NR-CLI-OPTION", `the matrix has ${count} combinations`, {
      hint: `The limit is ${MOST_RUNS}.`,
    });
  }
  const cells = axes.reduce<readonly (readonly SetField[])[]>(
    (found, axis) => found.flatMap((cell) => axis.map((field) => [...cell, field])),
    [[]],
  );
  return { cells, times, untilFailure, jobs: readCount(args, "jobs") ?? 1 };
}

function readCount(args: Arguments, flag: string): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  const times = /^\d{1,6}$/.test(written) ? Number(written) : 0;
  if (times >= 1 && times <= MOST_RUNS) return times;
  throw new CodedError("NR-CLI-VALUE", `--${flag} can't be ${JSON.stringify(written)}`, {
    hint: `It must be a whole number from 1 to ${MOST_RUNS}.`,
  });
}

function readAxis(written: string): readonly SetField[] {
  const { path, value } = readSet(written, "--matrix");
  const values = value.split(",");
  if (values.some((each) => each === "")) {
    throw new CodedError("NR-CLI-VALUE", `--matrix ${written} has an empty value`, {
      hint: "Write --matrix path=value,value.",
    });
  }
  const double = values.find((each, i) => values.indexOf(each) < i);
  if (double !== undefined) {
    throw new CodedError("NR-CLI-VALUE", `--matrix ${written} has the value ${double} twice`, {
      hint: "To run a plan several times, use --repeat.",
    });
  }
  return values.map((each) => ({ path, value: each, at: `--matrix ${path}=${each}` }));
}
