import { EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { pageWithTables } from "./marked-tables.ts";
import { optionTable } from "./options.ts";

/** Expectations whose options have their own methods in scenarios. */
const WITH_METHODS = ["logs", "promql", "sometimes", "thresholds"];

/** Returns `docs/reference/expectations.md` with the options of each expectation. */
export function expectationsPage() {
  const tables = Object.entries(EXPECTATIONS).flatMap(([kind, { options }]) =>
    WITH_METHODS.includes(kind) || Object.keys(options.entries).length === 0
      ? []
      : [[kind, () => optionTable(`lib/expectations/${kind}.ts`, options.entries)] as const],
  );
  return pageWithTables("docs/reference/expectations.md", Object.fromEntries(tables));
}
