import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { runInThisContext } from "node:vm";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import * as api from "../../../lib/index.ts";
import { ChaosBuilder } from "../../../lib/scenario/builder/chaos.ts";
import { BUILT_IN_WORKLOADS } from "../../../lib/scenario/builder/workloads.ts";
import { DataAvailabilityOptionsSchema } from "../../../lib/workloads/traffic/data-availability/capacity.ts";
import { OPERATION_KINDS } from "../../../lib/workloads/traffic/operations/kinds.ts";
import { LimitOptionsSchema, TransactionsOptionsSchema } from "../../../lib/workloads/traffic/transactions/options.ts";
import { defaultText } from "../../../scripts/generate/options.ts";
import { fragments } from "./extract.ts";

const DOCS = join(import.meta.dirname, "../../../docs");

/** The text below each of a page's headings of this level. */
function sections(page: string, level: "##" | "###"): ReadonlyMap<string, string> {
  const parts = readFileSync(join(DOCS, page), "utf8").split(new RegExp(`^${level} `, "m"));
  return new Map(parts.slice(1).map((part) => [part.slice(0, part.indexOf("\n")), part] as const));
}

/** Calls of a builder that the page shows on lines of their own. */
function examplesIn(text: string): readonly string[] {
  return [...text.matchAll(/^ {2}(\..*\))$/gm)].map(([, call = ""]) => call);
}

/** A scenario with everything that expectations and workloads require, except chaos. */
const wide = () =>
  api
    .scenario("documented")
    .topologyWith((t) => t.networkFull().validators(5).executors(1))
    .wallets(60)
    .enableNodeControl()
    .transactionsWith((txs) => txs.rate(1))
    .daWith((da) => da.blobRate(1))
    .withRunDuration("120s");

function call(receiver: unknown, example: string): unknown {
  const { one, minority, majority, share, all, leaders } = api;
  return runInThisContext(`({ it, one, minority, majority, share, all, leaders }) => it${example}`)({
    it: receiver,
    ...{ one, minority, majority, share, all, leaders },
  });
}

test("docs/checks.md has an example of every check that a scenario must ask for", () => {
  const found = sections("checks.md", "###");
  for (const { kind, comes } of BUILT_IN_EXPECTATIONS.values()) {
    if (comes !== "on-request") continue;
    const [example = ""] = examplesIn(found.get(kind) ?? "");
    assert.ok(example !== "" && call(wide(), example), `${kind} has no section with an example`);
  }
});

test("docs/traffic.md has an example of every built-in workload that has no page of its own", () => {
  const shown = fragments()
    .filter(({ at }) => at.startsWith("docs/traffic.md"))
    .map(({ text }) =>
      call(
        api
          .scenario("traffic")
          .topologyWith((t) => t.validators(3).executors(1))
          .wallets(400),
        text,
      ),
    )
    .flatMap((builder) => (builder as api.ScenarioBuilder).withRunDuration("30m").build().document.workloads)
    .map(({ kind }) => kind);
  assert.deepEqual([...BUILT_IN_WORKLOADS.keys()].filter((kind) => !shown.includes(kind)).toSorted(), [
    "chaos",
    "test-peer",
  ]);
});

test("docs/inject-faults.md has a row with an example for every kind of fault", () => {
  const rows = [...readFileSync(join(DOCS, "inject-faults.md"), "utf8").matchAll(/^\| `(\.(\w+)\(.*?\))` \|/gm)];
  const others = ["constructor", "apply", "maxUnavailable", "allowQuorumLoss"];
  const faults = Object.getOwnPropertyNames(ChaosBuilder.prototype).filter((name) => !others.includes(name));
  assert.deepEqual(rows.map(([, , fault = ""]) => fault).toSorted(), faults.toSorted());
  for (const [, example = ""] of rows) {
    const written = wide()
      .chaosWith((chaos) => call(chaos.maxUnavailable(3), example) as typeof chaos)
      .build();
    assert.ok(written.document.workloads.some(({ kind }) => kind === "chaos"));
  }
});

test("docs/traffic.md has a row for every kind of operation", () => {
  const rows = (sections("traffic.md", "##").get("Operations") ?? "").split("\n");
  const hasRow = (kind: string) =>
    rows.some((row) => row.startsWith("| ") && row.split(" | ")[0]?.includes(`\`${kind}\``));
  assert.deepEqual(
    OPERATION_KINDS.filter((kind) => !hasRow(kind)),
    [],
  );
});

test("docs/traffic.md lists every traffic option with its default", () => {
  const { Transactions: transactions = "", "Blobs and data availability": blobs = "" } = Object.fromEntries(
    sections("traffic.md", "##"),
  );
  for (const [text, { entries }] of [
    [transactions, TransactionsOptionsSchema],
    [transactions, LimitOptionsSchema],
    [blobs, DataAvailabilityOptionsSchema],
  ] as const) {
    for (const [key, schema] of Object.entries(entries)) {
      const name = `\`${key.replace(/Ms$/, "")}\``;
      const cells = text.split("\n").map((line) => line.split(" | "));
      const row = cells.find((row) => row.length > 2 && (row[0]?.includes(name) || row.at(-1)?.includes(name)));
      assert.ok(row, `${key} has no row`);
      const usual = defaultText(key, schema);
      if (/\d/.test(usual)) assert.ok(row[2]?.replace(" |", "").split(", ").includes(usual), `${key}: ${usual}`);
    }
  }
});
