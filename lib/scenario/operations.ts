import type { Duration } from "../core/duration.ts";
import type { Json } from "../model/plan.ts";
import { callSite } from "../plan/call-site.ts";
import { available } from "../plan/nearest.ts";
import { type Read, readDuration, refusal } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import { OddRequestsOptionsSchema } from "../traffic/odd-requests/options.ts";
import {
  FLAWS,
  type Flaw,
  OPERATION_KINDS,
  type OperationKind,
  OperationsOptionsSchema,
} from "../traffic/operations/options.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

const { rate, maxBytes } = OperationsOptionsSchema.entries;

/** Reads a list of at least one name. @param known absent if only the plan can tell */
function readNames(method: string, given: unknown, known?: readonly string[]): Read<Json> {
  const call = `${method}(${shown(given)})`;
  if (!Array.isArray(given) || given.length === 0 || given.some((name) => typeof name !== "string")) {
    const example = known?.[0] ?? "GET /cryptarchia/info";
    return refusal(`${call} needs a list of at least one name`, `Write a list such as [${shown(example)}].`);
  }
  const names: string[] = [...new Set(given)];
  const unknown = known && names.find((name) => !known.includes(name));
  if (!known || unknown === undefined) return { value: names };
  return refusal(`${call}: there is no ${shown(unknown)}`, available(unknown, known), "NR-PLAN-UNKNOWN");
}

/** Configures transactions of every kind and size, and wrong ones. */
export class OperationsBuilder extends WorkloadBuilder {
  /**
   * Sets the number of operations per block. One operation can have several transactions.
   * @param perBlock above 0, can be a fraction; 1 by default
   */
  rate(perBlock: number): this {
    return this.set(this.rate, "rate", rate, perBlock);
  }

  /**
   * Chooses the kinds of operation, which take turns.
   * @param kinds by default all that the chain has, except the two bursts
   */
  kinds(kinds: readonly OperationKind[]): this {
    this.optionsPart(callSite(this.kinds)).set(this.piece.options, "kinds", readNames("kinds", kinds, OPERATION_KINDS));
    return this;
  }

  /**
   * Chooses what is wrong with the transactions of the kind `wrong`.
   * @param flaws by default all that the chain can have
   */
  flaws(flaws: readonly Flaw[]): this {
    this.optionsPart(callSite(this.flaws)).set(this.piece.options, "flaws", readNames("flaws", flaws, FLAWS));
    return this;
  }

  /**
   * Limits the size of valid messages.
   * @param bytes at least 1; by default the node's own limit
   */
  maxBytes(bytes: number): this {
    return this.set(this.maxBytes, "maxBytes", maxBytes, bytes);
  }

  /**
   * Adds a time in which no operation begins. Without `at`, it is at the start of the drive.
   * @example .idle({ at: "30s", for: "2m" })
   */
  idle(time: { readonly at?: Duration; readonly for: Duration }): this {
    const earlier = this.piece.options["idle"];
    const times: readonly Json[] = Array.isArray(earlier) ? earlier : [];
    const part = this.optionsPart(callSite(this.idle)).child("idle").child(times.length);
    const given = part.options("idle", time, ["at", "for"]);
    const atMs = given.at === undefined ? 0 : part.child("atMs").take(readDuration("idle at", given.at));
    const forMs = part.child("forMs").take(readDuration("idle for", given.for));
    if (atMs !== undefined && forMs !== undefined) this.piece.options["idle"] = [...times, { atMs, forMs }];
    return this;
  }
}

/** Configures odd requests to the nodes' routes. */
export class OddRequestsBuilder extends WorkloadBuilder {
  /**
   * Sets the number of requests per second over all nodes.
   * @param perSecond above 0 and at most 1,000; 5 by default
   */
  ratePerSecond(perSecond: number): this {
    return this.set(this.ratePerSecond, "rate", OddRequestsOptionsSchema.entries.rate, perSecond);
  }

  /**
   * Chooses the routes to ask.
   * @param routes such as `POST /mantle/status`; by default all
   */
  routes(routes: readonly string[]): this {
    this.optionsPart(callSite(this.routes)).set(this.piece.options, "routes", readNames("routes", routes));
    return this;
  }
}
