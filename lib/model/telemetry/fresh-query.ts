/** Strings, label matchers, ranges, lists of label names, words and single characters. */
const TOKEN =
  /"(?:[^"\\]|\\.)*"|\{(?:"(?:[^"\\]|\\.)*"|[^"}])*\}|\[[^\]]*\]|\b(?:by|without|on|ignoring|group_left|group_right) ?\((?:"(?:[^"\\]|\\.)*"|[^")])*\)|[\w:.]+|\s+|[^]/g;
/** Words that aren't the name of a metric, even without parentheses behind them. */
const KEYWORD = /^(?:and|or|unless|atan2|bool|offset|group_left|group_right|inf|nan|[\d.].*)$/i;
const GROUPING = /^(?:by|without) ?\(/;

/**
 * Rewrites a PromQL query so that it sees only series with a sample in the last `maxAgeMs`. Selectors with `offset` or
 * `@` ask for the past on purpose, and stay as they are.
 * @param formatted a valid query as Prometheus formats it: without comments, and with all strings in double quotes
 */
export function freshQuery(formatted: string, maxAgeMs: number): string {
  const tokens = formatted.match(TOKEN) ?? [];
  const significantFrom = (i: number) => tokens.slice(i).find((token) => token.trim() !== "") ?? "";
  // `@ end()` keeps the age relative to the present inside a subquery.
  const onlyFresh = (expression: string, selector: string) =>
    `(${expression} and last_over_time(${selector}[${Math.max(1, Math.floor(maxAgeMs))}ms] @ end()))`;
  const written: string[] = [];
  /**
   * One entry per open parenthesis. `from` is the index in `written` at which the function call begins, and `ranged` is
   * the call's range selector.
   */
  const calls: { readonly from: number; ranged?: string }[] = [];
  for (let i = 0; i < tokens.length; i++) {
    let token = tokens[i] ?? "";
    const next = significantFrom(i + 1);
    const isName = /^[\w:]+$/.test(token) && !KEYWORD.test(token) && next !== "(" && !GROUPING.test(next);
    if (isName || token.startsWith("{")) {
      if (isName && tokens[i + 1]?.startsWith("{")) token += tokens[++i];
      const isRange = /^\[[^:]*\]$/.test(tokens[i + 1] ?? "");
      const isPast = ["offset", "@"].includes(significantFrom(i + (isRange ? 2 : 1)));
      // PromQL can't filter a range, so filter the result of the function that takes the range instead.
      const call = calls.findLast(({ from }) => written[from] !== "(");
      if (isRange && !isPast && call) call.ranged = token;
      if (!isRange && !isPast) token = onlyFresh(token, token);
    }
    if (token === "(") calls.push({ from: written.length - Number(/^\w+$/.test(written.at(-1) ?? "")) });
    written.push(token);
    const closed = token === ")" ? calls.pop() : undefined;
    if (closed?.ranged !== undefined && written[closed.from] !== "absent_over_time")
      written.push(onlyFresh(written.splice(closed.from).join(""), closed.ranged));
  }
  return written.join("");
}
