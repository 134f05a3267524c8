import type { ErrorCode } from "./error-codes.ts";
import { CodedError } from "./errors.ts";

function withCode(code: ErrorCode) {
  return (message: string, hint: string, cause?: unknown) => new CodedError(code, message, { hint, cause });
}

/** A flag is unknown, missing, or in conflict with another. */
export const optionError = withCode("NR-CLI-OPTION");
/** A positional argument is missing, unexpected or unknown. */
export const argumentError = withCode("NR-CLI-ARGUMENT");
/** The value of a flag or argument can't be used. */
export const valueError = withCode("NR-CLI-VALUE");
export const unknownRunError = withCode("NR-CLI-RUN-UNKNOWN");
export const runAliveError = withCode("NR-CLI-RUN-ALIVE");
export const attachError = withCode("NR-ATTACH-NETWORK");
export const checksumError = withCode("NR-CLI-CHECKSUM");

export function invalidFlag(flag: string, written: string | undefined, hint: string, cause?: unknown): CodedError {
  return valueError(`${flag} can't be ${JSON.stringify(written)}`, hint, cause);
}

/** Returns undefined instead of refusing a value, for code that runs before the command reports its mistakes. */
export function unlessRefused<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof CodedError) return undefined;
    throw thrown;
  }
}
