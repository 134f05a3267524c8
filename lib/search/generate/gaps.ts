/** Finds coverage gaps, and the themes that can close them. */
import type { RuleName } from "../../expectations/chain-rules/rules.ts";
import type { OperationKind } from "../../workloads/traffic/operations/kinds.ts";
import { type Coverage, count } from "./coverage.ts";
import { partitions, restarts, transfers } from "./themes/basic.ts";
import { bootstrap, loneStart, providers } from "./themes/outages.ts";
import { blend, shortEpochs } from "./themes/settings.ts";
import type { Theme } from "./themes/theme.ts";
import { bursts, channels, largeMessages, nodeWallets, payments, wrongTransactions } from "./themes/traffic.ts";

/** The themes that a trial needs for each kind of operation to succeed. Kinds that aren't listed need `payments`. */
const FOR_OPERATION: Readonly<Partial<Record<OperationKind, readonly Theme[]>>> = {
  message: [channels],
  configuration: [channels],
  deposit: [channels],
  withdrawal: [channels],
  "large-message": [largeMessages],
  declaration: [nodeWallets],
  funded: [nodeWallets],
  claim: [nodeWallets, shortEpochs],
  wrong: [wrongTransactions],
  "byte-burst": [bursts],
  "count-burst": [bursts],
};

/** The themes that a trial needs for each rule to apply. The other rules need no theme, or no theme helps them. */
const FOR_RULE: Readonly<Partial<Record<RuleName, readonly Theme[]>>> = {
  "restarts-keep-blocks": [restarts],
  "estimates-carry-over": [shortEpochs],
  "estimates-follow-blocks": [shortEpochs],
  "bootstraps-last": [bootstrap],
  "downloads-come-first": [loneStart],
  "members-match-ledger": [blend],
  "providers-stay-active": [blend],
  "cores-have-peers": [blend],
  "requests-take-effect": [providers],
  "abandoned-transactions-return": [transfers, partitions],
  "leaders-take-what-they-hold": [payments],
};

/** Returns the names of the operations, rules and faults that a trial has covered. */
export function reachedBy({ operations, rules, faults }: Pick<Coverage, "operations" | "rules" | "faults">): string[] {
  const reached = (all: Coverage["rules"]) => Object.keys(all).filter((name) => all[name]);
  return [
    ...reached(operations).map((kind) => `operation ${kind}`),
    ...reached(rules).map((rule) => `rule ${rule}`),
    ...new Set(faults.map((kind) => `fault ${kind}`)),
  ];
}

/** The search gives up on a coverage gap after this many trials have aimed at it. */
const MAX_TRIES = 4;

/** The themes, operations and faults that a search's nodes and backend support. */
export interface Reach {
  readonly themes: readonly Theme[];
  readonly operations: readonly OperationKind[];
  readonly faults: readonly string[];
}

export class Gaps {
  readonly #open: Map<string, readonly Theme[]>;
  readonly #tries = new Map<string, number>();

  /**
   * Lists the open gaps.
   * @param reached the names that earlier searches have covered on this build
   */
  constructor({ themes, operations, faults }: Reach, reached: readonly string[]) {
    const drawing = (kind: string) => themes.filter((theme) => theme.faults?.some((one) => one === kind)).slice(-1);
    const all: (readonly [string, readonly Theme[]])[] = [
      ...operations.map((kind) => [`operation ${kind}`, FOR_OPERATION[kind] ?? [payments]] as const),
      ...Object.entries(FOR_RULE).map(([rule, needed]) => [`rule ${rule}`, needed] as const),
      ...faults.map((kind) => [`fault ${kind}`, drawing(kind)] as const),
    ];
    const isCarried = ({ name }: Theme) => themes.some((theme) => theme.name === name);
    this.#open = new Map(all.filter(([, needed]) => needed.length > 0 && needed.every(isCarried)));
    this.close(reached);
  }

  close(reached: readonly string[]): void {
    for (const name of reached) this.#open.delete(name);
  }

  hasOperation(kind: OperationKind): boolean {
    return this.#open.has(`operation ${kind}`);
  }

  /** Returns the themes for the gap with the fewest attempts; undefined if no gap has attempts left. */
  aim(): readonly string[] | undefined {
    const tries = (name: string) => this.#tries.get(name) ?? 0;
    const [next] = [...this.#open].filter(([name]) => tries(name) < MAX_TRIES).sort(([a], [b]) => tries(a) - tries(b));
    if (!next) return undefined;
    const [, needed] = next;
    for (const [name, own] of this.#open) if (own.every((theme) => needed.includes(theme))) count(this.#tries, name);
    return needed.map(({ name }) => name);
  }
}
