import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../../lib/expectations/built-in.ts";
import type { ExpectationKind } from "../../lib/model/expectation.ts";
import { pageWithTables, table } from "./marked-tables.ts";
import { optionTable } from "./options.ts";

const PAGE = "docs/reference/expectations.md";

/** Expectations whose options have their own methods in scenarios. */
const WITH_METHODS = ["logs", "promql", "sometimes", "thresholds"];

/** Says what adds a check to a plan. The table lists the checks in this order. */
const ADDED_BY: Readonly<Record<ExpectationKind["comes"], string>> = {
  always: "every scenario",
  "with-wallets": "every scenario with wallets",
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

function overview(): string {
  const rows = Object.entries(ADDED_BY).flatMap(([when, addedBy]) =>
    [...BUILT_IN_EXPECTATIONS.values()]
      .filter(({ comes }) => comes === when)
      .map(({ kind, rule }) => [`[\`${kind}\`](#${kind})`, METHODS[kind] ? `\`${METHODS[kind]}\`` : addedBy, rule]),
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
  return pageWithTables(PAGE, { overview, ...Object.fromEntries(tables) });
}
