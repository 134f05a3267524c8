import type { Duration } from "../../core/duration.ts";
import type { Json } from "../../model/plan.ts";
import { callSite } from "../../plan/call-site.ts";
import { available } from "../../plan/nearest.ts";
import { isNot, type Read, readDuration, refusal } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { OddRequestsOptionsSchema } from "../../workloads/traffic/odd-requests/options.ts";
import { OperationSchema } from "../../workloads/traffic/operations/action.ts";
import { AGES } from "../../workloads/traffic/operations/action-run.ts";
import { CHANNEL_ACTS, FLAWS, type Flaw } from "../../workloads/traffic/operations/flaws.ts";
import { ORDERS } from "../../workloads/traffic/operations/kind.ts";
import { OPERATION_KINDS, type OperationKind } from "../../workloads/traffic/operations/kinds.ts";
import { OperationsOptionsSchema } from "../../workloads/traffic/operations/options.ts";
import type { DraftComponent } from "./draft.ts";
import type { Part } from "./part.ts";
import { readOption, WorkloadBuilder } from "./workload-builder.ts";

const { rate, maxBytes } = OperationsOptionsSchema.entries;

/** Reads a list of at least one name. @param known the valid names; absent if they depend on the plan */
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

/** The start time and node of an action. */
export interface ActionOptions {
  /**
   * The start time, counted from the start of the workloads. Without it, the action begins when all earlier ones are
   * over.
   */
  readonly at?: Duration;
  /** The name of the node that receives the request; by default the first node. */
  readonly node?: string;
}

/** The options of one operation. Each size defaults to the minimum for the operation's kind. */
export interface OperationOptions extends ActionOptions {
  /** The defect to put into an invalid operation, which has the kind `wrong`. */
  readonly flaw?: Flaw;
  /** The channel operation that gets the flaw; by default every operation that can have this flaw. */
  readonly in?: "deposit" | "withdraw" | "move" | "configure";
  /**
   * Whether the invalid transaction is sent before its valid counterpart (the default) or while that one is pending.
   */
  readonly order?: "before" | "after";
  /**
   * With `"gossip"`, the test peer sends the invalid transaction over the peer protocol, instead of a client over HTTP.
   */
  readonly by?: "gossip";
  /**
   * The age of the notes or channel that the operation uses. With `"restarted"`, the operation waits for its node to
   * restart.
   */
  readonly age?: "pending" | "included" | "final" | "restarted";
  /** The number of the operation's outputs, inputs, payments, messages, keys or notes. */
  readonly count?: number;
  /** The size of each of the operation's messages, in bytes. */
  readonly bytes?: number;
  /** The number of tokens that an operation of the kind `payment` transfers. */
  readonly amount?: number;
  /** One of the workload's wallets, from 0 to 7; 0 by default. A wallet carries one operation at a time. */
  readonly wallet?: number;
  /** Randomises unspecified choices, such as the keys of a channel. Without it, each choice is the simplest. */
  readonly seed?: number;
}

/** The options of one HTTP request with unusual values. */
export interface OddRequestOptions extends ActionOptions {
  /** The field to change, such as `deposit.inputs`; by default the whole request. */
  readonly field?: string;
  /** The change to make, such as `empty` or `all ones`. Without it, the route's sample is sent unchanged. */
  readonly oddity?: string;
}

type Reader = (call: string, value: unknown) => Read<Json>;

const readText: Reader = (call, value) =>
  typeof value === "string" ? { value } : isNot(call, value, "text", "Write it in quotes.");

export const oneOf =
  (known: readonly string[]): Reader =>
  (call, value) =>
    typeof value === "string" && known.includes(value)
      ? { value }
      : refusal(`${call}: there is no ${shown(value)}`, available(asText(value), known), "NR-PLAN-UNKNOWN");

const number =
  (key: keyof typeof OperationSchema.entries): Reader =>
  (call, value) =>
    readOption(call, key, OperationSchema.entries[key], value);

export const OF_PLACES = { at: readDuration, node: readText };
const OF_OPERATIONS: Readonly<Record<keyof OperationOptions, Reader>> = {
  flaw: oneOf(FLAWS),
  in: oneOf(CHANNEL_ACTS),
  order: oneOf(ORDERS),
  by: oneOf(["gossip"]),
  age: oneOf(AGES),
  count: number("count"),
  bytes: number("bytes"),
  amount: number("amount"),
  ...OF_PLACES,
  wallet: number("wallet"),
  seed: number("seed"),
};
const OF_REQUESTS: Readonly<Record<keyof OddRequestOptions, Reader>> = {
  field: readText,
  oddity: readText,
  ...OF_PLACES,
};

/** Adds an action to a workload's list. @param first the call's first argument, with its key in the plan */
export function addAction(
  { options }: DraftComponent,
  ofOptions: Part,
  first: { readonly key: string; readonly value: unknown; readonly read: Reader },
  written: object,
  readers: Readonly<Record<string, Reader>>,
): void {
  const earlier: readonly Json[] = Array.isArray(options["actions"]) ? options["actions"] : [];
  const part = ofOptions.child("actions").child(earlier.length);
  const call = `send(${shown(first.value)})`;
  const given = part.options(call, written as Record<string, unknown>, Object.keys(readers));
  const action: Record<string, Json> = {};
  part.wrote();
  part.set(action, first.key, first.read(call, first.value));
  for (const [name, read] of Object.entries(readers)) {
    if (given[name] !== undefined)
      part.set(action, name === "at" ? "atMs" : name, read(`${call} ${name}`, given[name]));
  }
  if (first.key in action) options["actions"] = [...earlier, action];
}

/** Configures valid and invalid transactions of every kind and size. */
export class OperationsBuilder extends WorkloadBuilder {
  /**
   * Adds one operation to a fixed list, which the workload sends in order instead of random operations. Each operation
   * first creates what it needs, such as a channel.
   * @example .send("split", { count: 200 }).send("wrong", { flaw: "no-fee", node: "validator-1" })
   */
  send(kind: OperationKind, options: OperationOptions = {}): this {
    const first = { key: "kind", value: kind, read: oneOf(OPERATION_KINDS) };
    addAction(this.component, this.optionsPart(callSite(this.send)), first, options, OF_OPERATIONS);
    return this;
  }

  /**
   * Sets the number of operations per block. One operation can have several transactions.
   * @param perBlock above 0, can be a fraction; 1 by default
   * @example .rate(2)
   */
  rate(perBlock: number): this {
    return this.set(this.rate, "rate", rate, perBlock);
  }

  /**
   * Chooses the kinds of operation, which take turns.
   * @param kinds by default all kinds that the chain supports, except `held`, `reward`, `unlock`, `byte-burst`,
   *   `count-burst` and `thread-burst`
   * @example .kinds(["split", "join"])
   */
  kinds(kinds: readonly OperationKind[]): this {
    this.optionsPart(callSite(this.kinds)).set(
      this.component.options,
      "kinds",
      readNames("kinds", kinds, OPERATION_KINDS),
    );
    return this;
  }

  /**
   * Chooses the defects of deliberately invalid transactions. The workload sends those if its kinds include `wrong`.
   * @param flaws by default all defects that are possible on the chain
   * @example .kinds(["wrong"]).flaws(["no-fee"])
   */
  flaws(flaws: readonly Flaw[]): this {
    this.optionsPart(callSite(this.flaws)).set(this.component.options, "flaws", readNames("flaws", flaws, FLAWS));
    return this;
  }

  /**
   * Limits the size of valid messages.
   * @param bytes at least 1; by default the node's own limit
   * @example .maxBytes(10_000)
   */
  maxBytes(bytes: number): this {
    return this.set(this.maxBytes, "maxBytes", maxBytes, bytes);
  }

  /**
   * Makes the load uneven: the seed favours some kinds of operation and some nodes, and up to eight operations begin at
   * once.
   * @example .uneven()
   */
  uneven(): this {
    return this.turnOn(this.uneven, "uneven");
  }

  /**
   * Adds an idle period, in which no operation begins. Without `at`, the period begins when the traffic would start.
   * @example .idle({ at: "30s", for: "2m" })
   */
  idle(time: { readonly at?: Duration; readonly for: Duration }): this {
    const earlier = this.component.options["idle"];
    const times: readonly Json[] = Array.isArray(earlier) ? earlier : [];
    const part = this.optionsPart(callSite(this.idle)).child("idle").child(times.length);
    const given = part.options("idle", time, ["at", "for"]);
    const atMs = given.at === undefined ? 0 : part.child("atMs").take(readDuration("idle at", given.at));
    const forMs = part.child("forMs").take(readDuration("idle for", given.for));
    if (atMs !== undefined && forMs !== undefined) this.component.options["idle"] = [...times, { atMs, forMs }];
    return this;
  }
}

/** Configures HTTP requests with unusual values to the nodes' routes. */
export class OddRequestsBuilder extends WorkloadBuilder {
  /**
   * Adds one request to a fixed list, which the workload sends in order instead of random requests.
   * @example .send("POST /mantle/status", { oddity: "256 times" })
   */
  send(route: string, options: OddRequestOptions = {}): this {
    const first = { key: "route", value: route, read: readText };
    addAction(this.component, this.optionsPart(callSite(this.send)), first, options, OF_REQUESTS);
    return this;
  }

  /**
   * Sets the number of requests per second over all nodes.
   * @param perSecond above 0 and at most 1,000; 5 by default
   * @example .ratePerSecond(10)
   */
  ratePerSecond(perSecond: number): this {
    return this.set(this.ratePerSecond, "rate", OddRequestsOptionsSchema.entries.rate, perSecond);
  }

  /**
   * Chooses the HTTP routes that the workload sends requests to.
   * @param routes names such as `POST /mantle/status`; by default all routes
   * @example .routes(["POST /mantle/status"])
   */
  routes(routes: readonly string[]): this {
    this.optionsPart(callSite(this.routes)).set(this.component.options, "routes", readNames("routes", routes));
    return this;
  }
}
