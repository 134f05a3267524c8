import { CodedError } from "../../core/errors.ts";

/** Shell metacharacters. `=` is special only in the first word, so it is checked separately. */
const SHELL_ONLY = /[|&;<>()$`"\\*?[\]{}#~!\n]/;

/** Quotes a word for POSIX shells, if it needs quotes. */
export function quoteWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * Splits a command into its program and arguments, for machines without a shell. Understands whitespace and the single
 * quotes that {@link quoteWord} writes.
 * @throws CodedError NR-HOST-NO-SHELL for anything that only a shell can do
 */
export function commandWords(command: string): readonly string[] {
  const words: string[] = [];
  // A word consists of quoted parts, escaped quotes and plain parts.
  for (const [raw] of command.matchAll(/(?:'[^']*'|\\'|[^\s'])+|'/g)) {
    const plain = raw.replaceAll(/'[^']*'|\\'/g, "");
    if (raw === "'" || SHELL_ONLY.test(plain) || (words.length === 0 && /^\w+=/.test(plain)))
      throw needsShell(command, raw);
    words.push(raw.replaceAll(/'([^']*)'|\\(')/g, "$1$2"));
  }
  if (words.length === 0) throw needsShell(command, "an empty command");
  return words;
}

function needsShell(command: string, what: string): CodedError {
  return new CodedError("NR-HOST-NO-SHELL", `${what} requires a shell, but neither bash nor sh is installed`, {
    at: command.trim(),
    hint: "Install a shell, or run a single program with plain arguments and use ${...} to insert values.",
  });
}
