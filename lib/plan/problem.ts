import type { ErrorCode } from "../core/error-codes.ts";
import type { ValidationError } from "../model/validation-error.ts";

/** An error in the user's input, or a warning about it. */
export interface Problem {
  readonly code: ErrorCode;
  /** What is wrong, including the value and the limit. */
  readonly message: string;
  /** The cause: `file:line` of a scenario, a flag or a variable. Absent if unknown. */
  readonly at?: string;
  /** How to fix the problem. */
  readonly hint: string;
  /** Lines of code that the user can paste to follow the hint. */
  readonly toPaste?: readonly string[];
}

/** Prefixes the paths of validation errors with the path of the part that they are about. */
export function within(path: string, validationErrors: readonly ValidationError[] = []): ValidationError[] {
  const below = (inner: string) => (inner === "" ? path : `${path}.${inner}`);
  return validationErrors.map(({ fits, ...one }) => ({
    ...one,
    path: below(one.path),
    ...(fits && { fits: fits.map((fit) => (fit.fromRoot ? fit : { ...fit, path: below(fit.path) })) }),
  }));
}

/** Formats a problem in three lines: its place and code, the message and the hint. Code to paste follows. */
export function problemText(problem: Problem): string {
  const place = problem.at === undefined ? problem.code : `${problem.at}  ${problem.code}`;
  const code = (problem.toPaste ?? []).map((line) => `      ${line}`);
  return [`  ${place}`, `    ${problem.message}`, `    ${problem.hint}`, ...code].join("\n");
}

/** Formats a problem in one line, for the events of a run. */
export function problemLine({ at, code, message, hint }: Problem): string {
  return `${at === undefined ? "" : `${at}: `}${message}. ${hint} (${code})`;
}

/** The parts of a plan that are known to be wrong. Checks must not rely on them. */
export class WrongParts {
  readonly #paths: Set<string>;

  /** @param paths dotted paths in the plan; workloads, expectations and nodes by name */
  constructor(paths: Iterable<string> = []) {
    this.#paths = new Set(paths);
  }

  copy(): WrongParts {
    return new WrongParts(this.#paths);
  }

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  add(path: string): void {
    this.#paths.add(path);
  }

  /** Returns true if none of these parts, their ancestors or their descendants has a known problem. */
  sound(...parts: readonly string[]): boolean {
    // Ignore invalid configuration patches. A patch changes only a node's own file, which no other check relies on.
    const relied = [...this.#paths].filter((path) => !isWithin(path, "topology.configPatch"));
    return parts.every((part) => relied.every((wrong) => !isWithin(wrong, part) && !isWithin(part, wrong)));
  }
}

function isWithin(path: string, whole: string): boolean {
  return path === whole || path.startsWith(`${whole}.`);
}
