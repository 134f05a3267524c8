import type { SelftestCase } from "../../lib/cli/selftest/case.ts";
import { SELFTEST_CASES } from "../../lib/cli/selftest/cases.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/reference/selftest.md` with the cases that each expectation catches, and those that must pass. */
export function selftestPage() {
  const caught = Map.groupBy(SELFTEST_CASES, (one) => one.caught?.expectation);
  return pageWithTables("docs/reference/selftest.md", {
    caught: () =>
      table(
        ["Expectation", "Cases that it catches"],
        [...caught].flatMap(([name, cases]) =>
          name ? [[`[\`${name}\`](expectations.md#${name})`, namesOf(cases)]] : [],
        ),
      ),
    silent: () =>
      table(
        ["Case", "Network"],
        [...Map.groupBy(caught.get(undefined) ?? [], ({ what }) => what)].map(([what, cases]) => [
          namesOf(cases),
          what,
        ]),
      ),
  });
}

function namesOf(cases: readonly SelftestCase[]): string {
  return cases.map(({ name }) => `\`${name}\``).join(", ");
}
