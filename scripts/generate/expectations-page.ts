import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { formatDuration } from "../../lib/core/duration.ts";
import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../../lib/expectations/built-in.ts";
import { GRACES } from "../../lib/model/evidence/graces.ts";
import type { ExpectationKind } from "../../lib/model/expectation.ts";
import { pageWithTables, table } from "./marked-tables.ts";
import { optionTable } from "./options.ts";

const PAGE = "docs/reference/expectations.md";

/** Expectations whose options have their own methods in scenarios. */
const WITH_METHODS = ["logs", "promql", "sometimes", "thresholds"];

/** Says what adds a check to a plan. The table lists the checks in this order. */
const ADDED_BY: Readonly<Record<ExpectationKind["comes"], string>> = {
  always: "every plan",
  "with-wallets": "every plan with wallets",
  "with-control": "`chaosWith`, `enableNodeControl`, custom workloads",
  "with-programs": "a second `program`",
  "with-workload": "its workload",
  "on-request": "`expect`",
};

/** The builder's methods that add a check. */
const METHODS: Readonly<Record<string, string>> = {
  steps: "steps",
  "fault-recovery": "chaosWith",
  "transaction-inclusion": "transactionsWith",
  "transaction-limit": "findLimit",
  "data-availability": "daWith",
  operations: "operationsWith",
  "odd-requests": "oddRequestsWith",
  "test-peer": "testPeerWith",
  liveness: "expectConsensusLiveness",
  convergence: "expectConvergence",
  "fair-share": "expectFairShare",
  conservation: "expectConservation",
  divergence: "expectDivergence",
  resources: "expectResources",
  thresholds: "expectThreshold",
  promql: "expectPromql",
  bench: "benchWith",
  logs: "expectLog",
  sometimes: "sometimes",
} satisfies Partial<Record<ExpectationName, string>>;

function graces(): string {
  const rows = Object.values(GRACES).map(({ ms, excuses, why }) => [formatDuration(ms), excuses, why]);
  return table(["Grace", "Excuses", "Because"], rows);
}

/** Lists all checks. One without a section links to its source. */
function overview(): string {
  const page = readFileSync(resolve(import.meta.dirname, "../..", PAGE), "utf8");
  const linkTo = (kind: string) => (page.includes(`\n## ${kind}\n`) ? `#${kind}` : `../../lib/expectations/${kind}.ts`);
  const rows = Object.entries(ADDED_BY).flatMap(([when, addedBy]) =>
    [...BUILT_IN_EXPECTATIONS.values()]
      .filter(({ comes }) => comes === when)
      .map(({ kind, rule }) => [
        `[\`${kind}\`](${linkTo(kind)})`,
        METHODS[kind] ? `\`${METHODS[kind]}\`` : addedBy,
        rule,
      ]),
  );
  return table(["Expectation", "Added by", "Passes if"], rows);
}

/** Returns `docs/reference/expectations.md` with the list of all expectations, and the options of each. */
export function expectationsPage() {
  const tables = [...BUILT_IN_EXPECTATIONS].flatMap(([kind, { options }]) =>
    WITH_METHODS.includes(kind) || Object.keys(options.entries).length === 0
      ? []
      : [[kind, () => optionTable(`lib/expectations/${kind}.ts`, options.entries)] as const],
  );
  return pageWithTables(PAGE, { graces, overview, ...Object.fromEntries(tables) });
}
