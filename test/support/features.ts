import assert from "node:assert/strict";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { Glossary } from "../../lib/scenario/gherkin/glossary.ts";
import type { Phrases } from "../../lib/scenario/gherkin/own-phrases.ts";
import { featurePlans } from "../../lib/scenario/gherkin/plans.ts";

export const FILE = "/tests/a.feature";

export function plansOf(text: string, phrases: Phrases = {}): readonly WrittenPlan[] {
  return [...featurePlans(FILE, text, new Glossary(phrases, "phrases.ts")).values()];
}

/** Returns the plan of a Gherkin scenario with these lines, which start at line 3. Prefixes each step with `And`. */
export function planOf(lines: readonly string[], phrases: Phrases = {}): WrittenPlan {
  const body = lines.map((line) => (/^(\||"""| )/.test(line) ? line : `And ${line}`));
  const [plan] = plansOf(["Feature: F", "Scenario: S", ...body].join("\n"), phrases);
  assert.ok(plan);
  return plan;
}

/** Gherkin steps for two connected nodes with a wallet each. They fill lines 3 to 10 of the feature file. */
export const TWO_WALLETS = [
  "the genesis block has the following wallet resources:",
  "| account_index | token_count | token_amount |",
  "| 1 | 2 | 5000 |",
  "I have a cluster with capacity of 2 nodes",
  "I start nodes with wallet resources:",
  "| node_name | account_index | wallet_name | connected_to |",
  "| A | 1 | RICH | |",
  "| B | 2 | POOR | A |",
] as const;
