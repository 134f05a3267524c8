import { CodedError, systemCode } from "../core/errors.ts";
import { renderError } from "../report/error-text.ts";
import { uncaughtError } from "../runner/own-error-text.ts";
import type { Round } from "../suites/watch-protocol.ts";
import { EXIT, errorExit } from "./exit-codes.ts";
import { type Output, outputOf } from "./output.ts";

/** The process that the command line runs in: its outputs, environment and working directory. */
export interface CliContext {
  readonly output: Output;
  readonly errors: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
  /** The absolute path of the project file that `--config` names. Feature files take their phrases from it. */
  readonly namedProject?: string | undefined;
  /** True if this process is the runner that `up` leaves in the background. */
  readonly isHolder?: true;
  /** Set for a command that is so short that a second thread would slow it noticeably. */
  readonly startsNoThread?: true;
  /** Set if this process runs one round of `--watch`. */
  readonly round?: Round | undefined;
  /**
   * Handles uncaught errors, which otherwise end the program with exit code 3. Returns a function that removes the
   * handler.
   */
  onUncaught(handler: (error: unknown) => void): () => void;
  /**
   * Sets the error to print and exit with if a scenario's code calls `process.exit`. The latest registration wins.
   * Returns a function that removes it.
   */
  onExit(meaning: () => CodedError): () => void;
}

export function processContext(): CliContext {
  const errors = outputOf("stderr");
  const handlers: ((error: unknown) => void)[] = [];
  const meanings: (() => CodedError)[] = [];
  process.on("uncaughtException", (error) => {
    const handler = handlers.at(-1);
    if (handler) return handler(error);
    errors.write(renderError(uncaughtError(error), { debug: true }));
    meanings.length = 0;
    process.exit(EXIT.error);
  });
  process.on("exit", () => {
    const error = meanings.at(-1)?.();
    if (!error) return;
    errors.write(renderError(error, { debug: false }));
    process.exitCode = errorExit(error);
  });
  return {
    output: outputOf("stdout"),
    errors,
    env: process.env,
    folder: workingFolder(),
    onUncaught(handler) {
      handlers.push(handler);
      return () => void handlers.splice(handlers.indexOf(handler), 1);
    },
    onExit(meaning) {
      meanings.push(meaning);
      return () => void meanings.splice(meanings.indexOf(meaning), 1);
    },
  };
}

/** @throws CodedError NR-HOST-FOLDER when it was deleted */
function workingFolder(): string {
  try {
    return process.cwd();
  } catch (thrown) {
    if (systemCode(thrown) !== "ENOENT") throw thrown;
    throw new CodedError("NR-HOST-FOLDER", "the current folder no longer exists", {
      hint: "Change to another folder.",
      cause: thrown,
    });
  }
}
