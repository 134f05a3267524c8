import { readFileSync } from "node:fs";
import { resolve } from "node:path";

/** Functions that return a table's text, by the name in its marker. */
export type Tables = Readonly<Record<string, () => string>>;

/** Returns a page of this repository with its tables filled in. @param page path from the root */
export function pageWithTables(page: string, tables: Tables): readonly [page: string, text: string] {
  return [page, fillTables(page, readPage(page), tables)];
}

/** Returns the text of a page of this repository. @param page path from the root */
export function readPage(page: string): string {
  return readFileSync(resolve(import.meta.dirname, "../..", page), "utf8");
}

/**
 * Replaces each table of a page between `<!-- table: NAME -->` and `<!-- /table -->`.
 * @throws Error if a table has no marker, or a marker has no table
 */
export function fillTables(page: string, text: string, tables: Tables): string {
  const missing = new Set(Object.keys(tables));
  const result = text.replace(/(<!-- table: ([\w-]+) -->\n)[\s\S]*?(<!-- \/table -->)/g, (_, open, name, close) => {
    const make = tables[name];
    if (!make) throw new Error(`${page} has a marker for an unknown table "${name}"`);
    missing.delete(name);
    return `${open}${make()}\n${close}`;
  });
  if (missing.size > 0) throw new Error(`${page} has no marker for these tables: ${[...missing].join(", ")}`);
  return result;
}

/** Returns a table in Markdown. */
export function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [line(heads), `|${"---|".repeat(heads.length)}`, ...rows.map(line)].join("\n");
}
