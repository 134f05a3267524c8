import { parse } from "@cucumber/tag-expressions";
import { CodedError, errorText } from "../../core/errors.ts";
import { asTag } from "../../plan/marks.ts";
import type { Candidate } from "./test.ts";

/** The values of `--grep`, `--grep-invert` and `--tag`. */
export interface Filters {
  readonly grep: readonly string[];
  readonly grepInvert: readonly string[];
  readonly tags: readonly string[];
}

/**
 * Returns a predicate that selects tests. One of the patterns must match, and all tag expressions must hold.
 * @throws CodedError NR-CLI-VALUE
 */
export function filterOf({ grep, grepInvert, tags }: Filters): (candidate: Candidate) => boolean {
  const [wanted, unwanted, expressions] = [grep.map(matcherOf), grepInvert.map(matcherOf), tags.map(tagMatcher)];
  return (one) =>
    one.hasWrongMarks ||
    ((wanted.length === 0 || wanted.some((matches) => matches(one))) &&
      !unwanted.some((matches) => matches(one)) &&
      expressions.every((holds) => holds(one.test.tags)));
}

/** Also match the pattern as plain text, so that a pasted title matches even if it contains brackets. */
function matcherOf(written: string): (candidate: Candidate) => boolean {
  const plain = (text: string) => text.normalize().toLowerCase();
  const pattern = patternOf(written.normalize());
  const matches = (text: string) => plain(text).includes(plain(written)) || !!pattern?.test(text.normalize());
  return ({ test: { title, tags }, name, marks: { rule } }) =>
    [title, ...tags, ...(name === "default" ? [] : [name]), ...(rule === undefined ? [] : [rule])].some(matches);
}

function patternOf(written: string): RegExp | undefined {
  try {
    return new RegExp(written, "i");
  } catch {
    return undefined;
  }
}

/** Reads an expression such as `@smoke and not @slow`. The `@` is optional. @throws CodedError NR-CLI-VALUE */
export function tagMatcher(written: string): (tags: readonly string[]) => boolean {
  try {
    if (written.trim() === "") throw new SyntaxError("it is empty");
    if (written.includes(",")) throw new SyntaxError("no tag has a comma");
    const expression = parse(written);
    return (tags) => expression.evaluate(tags.flatMap((tag) => [tag, tag.slice(1)]));
  } catch (cause) {
    const why = errorText(cause).replace(/^.*syntax error: /s, "");
    throw new CodedError("NR-CLI-VALUE", `${JSON.stringify(written)} is not a tag expression: ${why}`, {
      hint: 'Join tags with and, or, not and brackets: "@smoke and not (@slow or @real)".',
      cause,
    });
  }
}

/** Returns the tags that an expression names. */
export function tagsIn(expression: string): readonly string[] {
  const words = expression.match(/(?:\\.|[^\s()])+/g) ?? [];
  return words
    .filter((word) => !["and", "or", "not"].includes(word))
    .map((word) => asTag(word.replace(/\\(.)/g, "$1")));
}

/**
 * Returns true if this line of a test's file is part of the test. A line in a helper function is part of every test
 * that the helper creates.
 */
export function isAtLine({ marks }: Candidate, line: number): boolean {
  return marks.spans.some(({ from, to }) => from <= line && line <= to);
}
