import { SELFTEST_CASES } from "../../lib/selftest/cases.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/reference/selftest.md` with its tables of misbehaviours and healthy networks. */
export function selftestPage() {
  return pageWithTables("docs/reference/selftest.md", {
    caught: () =>
      table(
        ["Case", "Misbehaviour", "Caught by"],
        SELFTEST_CASES.flatMap(({ name, what, caught }) =>
          caught ? [[`\`${name}\``, what, `[\`${caught.expectation}\`](expectations.md#${caught.expectation})`]] : [],
        ),
      ),
    silent: () =>
      table(
        ["Case", "Network"],
        SELFTEST_CASES.flatMap(({ name, what, caught }) => (caught ? [] : [[`\`${name}\``, what]])),
      ),
  });
}
