import { CodedError } from "../core/errors.ts";

export interface Arguments {
  readonly positionals: readonly string[];
  /** The words after `--`, if the command runs them. */
  readonly trailing?: readonly string[] | undefined;
  /** Checks whether a flag was given. All methods take the flag's long name. */
  has(name: string): boolean;
  /** Returns the flag's value, exactly as written. */
  value(name: string): string | undefined;
  /** Returns all values of a repeatable flag, in order. */
  values(name: string): readonly string[];
  /** Flags that the command doesn't know, if it accepts such flags. */
  readonly others: readonly OtherFlag[];
  /** The options set in the project file or in one of its presets. A printed command may have to override them. */
  readonly projectKeys?: readonly string[];
  /** Returns `file:line` if the project file has set or deleted this variable. */
  readonly placeOfVariable?: (name: string) => string | undefined;
}

/** A flag that the command doesn't know, such as an option of a task. */
export interface OtherFlag {
  readonly name: string;
  /** The value, or `yes` if the flag has none. */
  readonly value: string;
  /** Creates the error for an unknown flag. @param more names of flags that are valid besides the command's own */
  unknown(more: readonly string[]): CodedError;
}
