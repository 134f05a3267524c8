/** Input that a user might type by mistake, with the expected message. */
export interface OddInput {
  /** Describes the mistake. It completes the test's title, "refuses ...". */
  readonly what: string;
  /** The command line, with spaces between its words. */
  readonly line: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The complete standard error; `DIR` is a placeholder for the working directory. */
  readonly says: string;
  /** Exit code; 64 unless the input is valid and the environment causes the error. */
  readonly code?: number;
}
