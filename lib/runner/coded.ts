import type { ErrorCode } from "../core/error-codes.ts";
import { CodedError, errorText } from "../core/errors.ts";

export function hasCode(thrown: unknown, ...codes: readonly ErrorCode[]): boolean {
  return thrown instanceof CodedError && codes.includes(thrown.code);
}

/** Returns a coded error unchanged, and wraps any other as `context: message`. */
export function asCoded(thrown: unknown, code: ErrorCode, context: string): CodedError {
  if (thrown instanceof CodedError) return thrown;
  return new CodedError(code, `${context}: ${errorText(thrown)}`, { cause: thrown });
}
