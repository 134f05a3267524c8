import { CodedError } from "../../core/errors.ts";

/** The value of a parameter in a step's sentence. */
export interface Given {
  /** The name in the braces of the expression. */
  readonly type: string;
  readonly value: unknown;
  /** The part of the sentence that the value was read from. */
  readonly text: string;
}

/** Creates the error for a sentence that matches a phrase, but can't be carried out. */
export function wrongSentence(message: string, hint: string): CodedError {
  return new CodedError("NR-FEATURE-SENTENCE", message, { hint });
}

/** Returns the options of a wait with this deadline. With 0 seconds, it still looks once. */
export function within(seconds: number): { readonly within: `${number}s` } {
  return { within: `${Math.max(seconds, 0.001)}s` };
}
