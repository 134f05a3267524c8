/** Finds the lines of keys in the object literals of a source text, since a loaded object no longer knows them. */

/** Matches one token of source code: a comment, a string literal, a word or a single symbol. */
const TOKEN = /\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\[^]|[^`\\])*`|[\p{L}\d_$]+|\S/gu;

export interface WrittenKey {
  /** The keys of the enclosing object literals, followed by this key. */
  readonly path: readonly string[];
  readonly line: number;
  /** Identifies the object literal, because several literals can have the same path. */
  readonly literal: number;
}

export function keysIn(source: string): readonly WrittenKey[] {
  const tokens = [...source.matchAll(TOKEN)].filter(([text]) => !/^\/[/*]/.test(text));
  const keys: WrittenKey[] = [];
  const open: { readonly sign: string; readonly at: number; key?: string }[] = [];
  let [line, counted] = [1, 0];
  for (const [i, { 0: text, index }] of tokens.entries()) {
    const inner = open.at(-1);
    if (/^[{[(]$/.test(text)) open.push({ sign: text, at: index });
    else if (/^[}\])]$/.test(text)) open.pop();
    else if (inner?.sign === "{" && /^[{,]$/.test(tokens[i - 1]?.[0] ?? "")) {
      delete inner.key;
      if (!/^[:,}(]$/.test(tokens[i + 1]?.[0] ?? "")) continue;
      inner.key = text.replace(/^["'](.*)["']$/s, "$1");
      line += source.slice(counted, index).split("\n").length - 1;
      counted = index;
      keys.push({ path: open.flatMap(({ key }) => key ?? []), line, literal: inner.at });
    }
  }
  return keys;
}

/** Returns the line of a key path. Falls back to a part of the path, as keys may be defined apart or computed. */
export function lineOf(keys: readonly WrittenKey[], path: readonly string[]): number | undefined {
  const isAt = (wanted: readonly string[]) => (key: WrittenKey) => JSON.stringify(key.path) === JSON.stringify(wanted);
  const tails = path.map((_, i) => path.slice(i));
  const heads = path.map((_, i) => path.slice(0, -i - 1));
  return [...tails, ...heads].map((part) => keys.findLast(isAt(part))).find((key) => key)?.line;
}

/** Returns the keys that occur twice in one object literal. JavaScript would silently drop the earlier value. */
export function repeatedKeys(keys: readonly WrittenKey[]): readonly WrittenKey[] {
  const same = Map.groupBy(keys, ({ literal, path }) => `${literal} ${path.at(-1)}`);
  return [...same.values()].flatMap((all) => all.slice(1));
}
