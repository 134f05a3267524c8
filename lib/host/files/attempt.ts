import { CodedError, systemCode } from "../../core/errors.ts";

/**
 * Makes a system call that is allowed to fail, and returns null if it does.
 * @param codes the errors to tolerate, such as ENOENT; by default all system errors
 */
export function attempt<T>(call: () => T, codes?: readonly string[]): T | null {
  try {
    return call();
  } catch (error) {
    const code = systemCode(error);
    if (code === undefined || (codes && !codes.includes(code))) throw error;
    return null;
  }
}

/** Runs `work` and returns the coded error that it throws, if any. */
export function codedErrorOf(work: () => unknown): CodedError | undefined {
  try {
    work();
    return undefined;
  } catch (error) {
    if (error instanceof CodedError) return error;
    throw error;
  }
}

/** Parses JSON; returns null if the text is invalid. */
export function jsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
