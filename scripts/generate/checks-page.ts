import { CHECK_TEXTS } from "../../lib/cli/manual/check-texts.ts";
import { BUILT_IN_EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { pageWithTables } from "./marked-tables.ts";
import { optionTable } from "./options.ts";

/** The checks that get no table of options, because scenarios configure them through methods that the page explains. */
const WITH_METHODS = ["logs", "promql", "sometimes", "thresholds"];

/** Returns `docs/checks.md` with the description and the options of each built-in check. */
export function checksPage() {
  const entries = Object.entries(CHECK_TEXTS).map(([kind, { catches, misses }]) => {
    // Leave out `falseAlarm`, which the page explains once for all checks.
    const { falseAlarm: _, ...options } = BUILT_IN_EXPECTATIONS.get(kind)?.options.entries ?? {};
    const hasTable = !WITH_METHODS.includes(kind) && Object.keys(options).length > 0;
    const table = hasTable ? `\n\n${optionTable(`lib/expectations/${kind}.ts`, options)}` : "";
    return [kind, () => `${catches[0]} ${misses[0]}${table}`] as const;
  });
  return pageWithTables("docs/checks.md", Object.fromEntries(entries));
}
