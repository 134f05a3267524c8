import { CodedError } from "../../core/errors.ts";

/** The value of a parameter in a Gherkin step. */
export interface Given {
  /** The parameter's type, which is the name between the braces of the Cucumber expression. */
  readonly type: string;
  readonly value: unknown;
  /** The part of the step's text that the value was read from. */
  readonly text: string;
}

/** Creates the error for a Gherkin step that matches a definition, but can't be carried out. */
export function wrongSentence(message: string, hint: string): CodedError {
  return new CodedError("NR-FEATURE-SENTENCE", message, { hint });
}

/** Refuses a mistyped number before it exhausts the memory. */
export function checkCount(count: number, things: string, most = 100_000): void {
  if (count > most) throw wrongSentence(`a sentence makes at most ${most} ${things}, not ${count}`, "Write fewer.");
}

/** Returns the options of a wait with this deadline. With 0 seconds, the condition is still checked once. */
export function within(seconds: number): { readonly within: `${number}s` } {
  return { within: `${Math.max(seconds, 0.001)}s` };
}
