import * as v from "valibot";
import type { Duration } from "../../core/duration.ts";
import type { Json } from "../../model/plan.ts";
import { MAX_WALLETS, percent } from "../../plan/bounds.ts";
import { callSite } from "../../plan/call-site.ts";
import { optionValidationErrors } from "../../plan/option-errors.ts";
import { readDuration, readNotNegative, readPositive, readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import {
  INVALID_KINDS,
  type InvalidKind,
  LimitOptionsSchema,
  RATE_UNIT,
  type RateUnit,
  TransactionsOptionsSchema,
} from "../../workloads/traffic/transactions/options.ts";
import { setExpectation } from "./expectations.ts";
import type { Part, Site } from "./part.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

/** A period of the run with its own transaction rate. Needs either `rate` or `ratePerSecond`. */
export interface Stage {
  /** How long the stage lasts. */
  readonly for: Duration;
  /** Transactions per block at the start of the stage; can be 0. */
  readonly rate?: number;
  /** Transactions per second at the start of the stage; can be 0. */
  readonly ratePerSecond?: number;
  /** Rate at the end of the stage, reached linearly. By default, the rate is constant. */
  readonly to?: number;
}

/** The destinations of transfers, in percent. */
export interface TransferShares {
  /** The percentage of transfers that go back to the sender. */
  readonly self?: number;
  /** The percentage of transfers that go to another wallet. */
  readonly others?: number;
}

/** The destinations of transfers for a group of wallets. */
export interface GroupShares extends TransferShares {
  /** Number of wallets in the group. */
  readonly users: number;
}

/** The share of invalid transactions, and their kinds. */
export interface InvalidShare {
  /** The share of all transactions that are invalid. */
  readonly percent: number;
  /** The kinds of invalid transaction to send; all kinds by default. */
  readonly kinds?: readonly InvalidKind[];
}

/** Defines the highest sustainable transaction rate, which `findLimit` searches for. */
export interface LimitOfRate {
  /** Share of the transactions that must be included in time, in percent: 1 to 99.9. */
  readonly percentile: number;
  /** Time limit for inclusion, counted from the moment when a transaction was due. */
  readonly within: Duration;
  /** Lowest rate to try, in transactions per block (or per second). */
  readonly from: number;
  /** Highest rate to try. */
  readonly to: number;
  /** Unit of the rates; `"block"` by default. */
  readonly per?: RateUnit;
  /** Largest width of the resulting interval, as a fraction of its lower end: 0.01 to 1; 0.1 by default. */
  readonly precision?: number;
  /** Probability that the limit lies in that interval: 0.5 to 0.999; 0.95 by default. */
  readonly confidence?: number;
  /** The warm-up time at each new rate, before its transactions count; `within / precision` by default. */
  readonly warmUp?: Duration;
  /** Fails the run if the limit is below this rate. By default, any limit passes. */
  readonly atLeast?: number;
}

const LIMIT_KEYS = [
  "percentile",
  "within",
  "from",
  "to",
  "per",
  "precision",
  "confidence",
  "warmUp",
  "atLeast",
] as const;

const { rate, users } = TransactionsOptionsSchema.entries;

/**
 * Configures transfers between wallets. Each wallet has one transfer in flight. Transfers are sent on a fixed schedule,
 * regardless of how fast the chain responds.
 */
export class TransactionsBuilder extends WorkloadBuilder {
  /** The name of the builder method that set the transaction rate. */
  #loadSetBy: string | undefined;

  /**
   * Sets the number of transactions per block over the whole network, spread evenly over time.
   * @param perBlock above 0, can be a fraction; 1 by default, `users / 3` at most. A wallet sends again only when its last
   *   transaction is two blocks deep
   * @example .rate(5)
   */
  rate(perBlock: number): this {
    return this.#claimLoad("rate", callSite(this.rate)) ? this.set(this.rate, "rate", rate, perBlock) : this;
  }

  /**
   * Sets the number of transactions per second over the whole network, instead of `rate`. `--profile fast` doesn't
   * change a rate per second.
   * @param perSecond above 0, can be a fraction. The scenario is refused if its wallets can't send that much
   * @example .ratePerSecond(2)
   */
  ratePerSecond(perSecond: number): this {
    if (!this.#claimLoad("ratePerSecond", callSite(this.ratePerSecond))) return this;
    this.component.options["per"] = "second";
    return this.set(this.ratePerSecond, "rate", rate, perSecond);
  }

  /**
   * Sets different rates for consecutive parts of the run, instead of `rate`. The rate of a stage is constant, or
   * changes linearly if `to` is set. Nothing is sent after the last stage. The scenario is refused if the stages last
   * longer than the run, or if the wallets can't send that much.
   * @example txs.stages([{ for: "30s", rate: 1 }, { for: "60s", rate: 1, to: 10 }, { for: "30s", rate: 10 }])
   */
  stages(list: readonly Stage[]): this {
    const at = callSite(this.stages);
    if (!this.#claimLoad("stages", at)) return this;
    const part = this.optionsPart(at).child("stages");
    if (!Array.isArray(list) || list.length === 0) {
      const given = Array.isArray(list) ? "an empty list" : shown(list);
      const hint = 'Write a list such as [{ for: "30s", rate: 1 }, { for: "30s", rate: 10 }].';
      part.refuse(`stages(...) needs a list of stages, not ${given}`, hint);
      return this;
    }
    part.wrote();
    this.component.options["stages"] = list.flatMap((stage, i) => takeStage(part.child(i), i, stage) ?? []);
    return this;
  }

  /**
   * Searches for the highest rate at which the given share of the transactions is included in time. The search tries
   * one rate after another, and lets the network recover in between. The result is an interval, which the check
   * `transaction-limit` judges. `plan` shows how long the search can take. The scenario is refused if the run is too
   * short for the search, or has too few wallets.
   * @example txs.users(250).findLimit({ percentile: 95, within: "10s", from: 1, to: 30, precision: 0.1 })
   */
  findLimit(limit: LimitOfRate): this {
    const at = callSite(this.findLimit);
    if (!this.#claimLoad("findLimit", at)) return this;
    const part = this.optionsPart(at).child("limit");
    const given = part.options("findLimit(...)", limit, LIMIT_KEYS);
    if (part.isRefused) return this;
    const { per = "block", atLeast, within, warmUp, ...plain } = given;
    const read: Record<string, Json> = Object.fromEntries(
      Object.entries(plain).filter(([, value]) => value !== undefined),
    );
    part.set(read, "withinMs", readDuration("findLimit(...), within", within));
    if (warmUp !== undefined) part.set(read, "warmUpMs", readDuration("findLimit(...), warmUp", warmUp));
    if (part.isRefused) return this;
    const validationErrors = [
      ...optionValidationErrors(LimitOptionsSchema, read, "limit"),
      ...optionValidationErrors(RATE_UNIT, { per }, "limit"),
    ];
    for (const { path, message, hint } of validationErrors) {
      this.optionsPart(at).child(path).refuse(`findLimit(...): ${message}`, hint);
    }
    if (validationErrors.length > 0) return this;
    if (atLeast !== undefined && part.child("atLeast").take(readPositive("findLimit(...), atLeast", atLeast))) {
      setExpectation(this.draft, "transaction-limit", { atLeast }, at);
    }
    this.component.options["per"] = per;
    return this.#store("limit", at, read);
  }

  /**
   * Sets how many wallets take part, starting with the first.
   * @param count at least 1, at most the number of wallets; all of them by default
   * @example .users(20)
   */
  users(count: number): this {
    return this.set(this.users, "users", users, count);
  }

  /**
   * Sets where transfers go: back to the same wallet, or to a random other wallet that takes part.
   * @param shares percentages that add up to 100; `{ self: 100, others: 0 }` by default. You can also pass a list of
   *   shares for groups of wallets, starting with the first wallet. Wallets outside these groups only send to
   *   themselves
   * @example txs.users(50).mix([{ users: 10, others: 100 }, { users: 20, self: 50, others: 50 }])
   */
  mix(shares: TransferShares | readonly GroupShares[]): this {
    const at = callSite(this.mix);
    if (!isList(shares)) {
      const others = takeOthers(this.optionsPart(at).child("othersPercent"), "mix(...)", shares, ["self", "others"]);
      return others === undefined ? this : this.#store("othersPercent", at, others);
    }
    const groups = shares.flatMap((group, i) => {
      const part = this.optionsPart(at).child(`groups.${i}`);
      const call = `mix(...), group ${i + 1}`;
      const othersPercent = takeOthers(part, call, group, ["users", "self", "others"]);
      const users = part.take(readWhole(`${call}, users`, group?.users, 1, MAX_WALLETS));
      return users !== undefined && othersPercent !== undefined ? [{ users, othersPercent }] : [];
    });
    return this.#store("groups", at, groups);
  }

  /**
   * Mixes invalid transactions with the others. Each invalid transaction is sent to every running node. If an invalid
   * transaction gets into a block, the check `transaction-inclusion` fails.
   * @param options `percent` is the invalid share of all transactions. `kinds` lists the kinds to send in turn; all of
   *   them by default
   * @example .invalid({ percent: 10 })
   */
  invalid(options: InvalidShare): this {
    const at = callSite(this.invalid);
    const part = this.optionsPart(at).child("invalid");
    const { percent, kinds = [...INVALID_KINDS] } = part.options("invalid(...)", options, ["percent", "kinds"]);
    if (!isPercent(percent)) {
      const message = `invalid(...): ${shown(percent)} is not a percentage from 0 to 100`;
      part.refuse(message, "Write invalid({ percent: 5 }).");
      return this;
    }
    const unknown = Array.isArray(kinds) ? kinds.filter((kind) => !INVALID_KINDS.includes(kind)) : [kinds];
    if (unknown.length > 0 || kinds.length === 0) {
      const named = unknown.length > 0 ? `there is no kind ${shown(unknown[0])}` : "kinds is an empty list";
      const hint = `Available: ${INVALID_KINDS.join(", ")}.`;
      part.refuse(`invalid(...): ${named}`, hint);
      return this;
    }
    return this.#store("invalid", at, { percent, kinds: [...kinds] });
  }

  #store(key: string, at: Site, value: Json): this {
    this.optionsPart(at).set(this.component.options, key, { value });
    return this;
  }

  /** Returns true if `method` may set the transaction rate. Rejects the call if another method has already set it. */
  #claimLoad(method: string, at: Site): boolean {
    this.#loadSetBy ??= method;
    if (this.#loadSetBy === method) return true;
    const message = `${method}(...) and ${this.#loadSetBy}(...) both set the load`;
    this.optionsPart(at).child("rate").refuse(message, "Remove one of them.", "NR-PLAN-DUPLICATE");
    return false;
  }
}

/** Returns the percentage of transfers that go to other wallets, or undefined if the shares are refused. */
function takeOthers(part: Part, call: string, shares: Partial<GroupShares>, known: (keyof GroupShares)[]) {
  const { self = 0, others = 0 } = part.options(call, shares, known);
  if (isPercent(self) && isPercent(others) && Math.abs(self + others - 100) <= 1e-9) return others;
  const message = `${call}: self ${shown(self)} and others ${shown(others)} don't add up to 100 percent`;
  return part.refuse(message, "Write shares such as { self: 80, others: 20 }.");
}

/** Converts a stage to the plan's format. Returns undefined if it is refused. */
function takeStage(part: Part, index: number, stage: Stage): Json | undefined {
  const call = `stages(...), stage ${index + 1}`;
  const given = part.options(call, stage, ["for", "rate", "ratePerSecond", "to"]);
  if ((given.rate === undefined) === (given.ratePerSecond === undefined)) {
    const has = given.rate === undefined ? "neither rate nor ratePerSecond" : "both rate and ratePerSecond";
    return part.refuse(`${call} has ${has}`, "Use one of them.");
  }
  const [per, option] = given.rate === undefined ? ["second", "ratePerSecond"] : ["block", "rate"];
  const read: Record<string, Json> = { per };
  part.set(read, "forMs", readDuration(`${call}, for`, given.for));
  part.set(read, "rate", readNotNegative(`${call}, ${option}`, given.rate ?? given.ratePerSecond));
  if (given.to !== undefined) part.set(read, "to", readNotNegative(`${call}, to`, given.to));
  return part.isRefused ? undefined : read;
}

function isList<T>(value: object | readonly T[]): value is readonly T[] {
  return Array.isArray(value);
}

function isPercent(value: unknown): value is number {
  return v.is(percent, value);
}
