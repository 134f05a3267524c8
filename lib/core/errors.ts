import { ERROR_CODES, type ErrorClass, type ErrorCode } from "./error-codes.ts";

export interface ErrorFacets {
  /** Advice for the user, in one sentence. */
  readonly hint?: string;
  /** Where the user's input caused the error: `file:line` of a scenario, a flag or a variable. */
  readonly at?: string | undefined;
  /** The source lines that caused the error, with a marker under the exact position. */
  readonly excerpt?: string;
  /** The lines of a log or a command's output that the message ends with. By default, those that the cause quotes. */
  readonly quoted?: readonly string[] | undefined;
  readonly cause?: unknown;
}

/** Formats quoted lines for the end of a message. */
export function quotedText(quoted: readonly string[]): string {
  return quoted.map((line) => `\n    ${line}`).join("");
}

/** The only error class of nomos-run. Has a stable code, and says what happened, where, and what to do. */
export class CodedError extends Error {
  readonly code: ErrorCode;
  readonly hint: string | undefined;
  readonly at: string | undefined;
  readonly excerpt: string | undefined;
  readonly quoted: readonly string[] | undefined;

  constructor(code: ErrorCode, message: string, facets: ErrorFacets = {}) {
    super(message, facets.cause === undefined ? undefined : { cause: facets.cause });
    this.name = "CodedError";
    this.code = code;
    this.hint = facets.hint;
    this.at = facets.at;
    this.excerpt = facets.excerpt;
    this.quoted = facets.quoted ?? (facets.cause instanceof CodedError ? facets.cause.quoted : undefined);
  }

  get class(): ErrorClass {
    return ERROR_CODES[this.code].class;
  }
}

/** Returns the message of any thrown value, without a stack. */
export function errorText(thrown: unknown): string {
  try {
    return thrown instanceof Error ? String(thrown.message) : String(thrown);
  } catch {
    // The object has no prototype, or its own toString throws.
    return "a value that can't be converted to text";
  }
}

/**
 * Describes an unexpected error for a node's log. Summaries and pages quote logs, so a stack has no place there. An
 * error that points to a bug names the function that threw it.
 */
export function crashText(thrown: unknown): string {
  if (!(thrown instanceof Error)) return errorText(thrown);
  const isBug = thrown.name !== "Error";
  const place = isBug ? /^ {4}at (?:async )?(\S+) \(/m.exec(String(thrown.stack))?.[1] : undefined;
  return `${thrown.name}: ${errorText(thrown)}${place ? ` (in ${place})` : ""}`;
}

/** Returns the `code` of a Node system error (`ECONNREFUSED`), or of the first of its causes that has one. */
export function systemCode(thrown: unknown): string | undefined {
  for (let error = thrown; error instanceof Error; error = error.cause) {
    const code = (error as { code?: unknown }).code;
    if (typeof code === "string") return code;
  }
  return undefined;
}

/**
 * Returns `value`, which can't be missing unless nomos-run has a bug.
 * @throws CodedError NR-CORE-INTERNAL when it is missing.
 */
export function must<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new CodedError("NR-CORE-INTERNAL", `${what} is missing`);
  return value;
}
