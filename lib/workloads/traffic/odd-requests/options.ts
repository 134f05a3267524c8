import * as v from "valibot";
import type { RouteSample } from "../../../model/odd-requests.ts";
import { positive } from "../../../plan/bounds.ts";
import { listOf, PLACE } from "../actions.ts";

/** The value of `oddity` for a request that is sent unchanged. */
export const UNCHANGED = "as it is";

/** One request with an edge-case or invalid value, described as data. The run fills in the ids of its own chain. */
export const RequestSchema = v.strictObject({
  route: v.string(),
  /** The changed field. Absent if the change concerns the whole request. */
  field: v.optional(v.string()),
  /** The change to the field or request. Absent if the sample is sent unchanged. */
  oddity: v.optional(v.string()),
  ...PLACE,
});
export type RequestAction = Readonly<v.InferOutput<typeof RequestSchema>>;

export function requestInWords({ route, field, oddity = UNCHANGED, node }: RequestAction): string {
  const change = oddity === UNCHANGED ? "" : ` (${field ? `${field}: ` : ""}${oddity})`;
  return `send ${route}${change}${node ? ` to ${node}` : ""}`;
}

export const USUAL_RATE = 5;

/** Options of the workload that sends requests with edge-case and invalid values to the nodes' routes. */
export const OddRequestsOptionsSchema = v.strictObject({
  /** Requests per second, over all nodes. */
  rate: v.optional(v.pipe(positive, v.maxValue(1_000)), USUAL_RATE),
  /** The routes to ask, such as `POST /mantle/status`. null means all. */
  routes: v.optional(v.nullable(v.pipe(v.array(v.string()), v.minLength(1))), null),
  /** The requests to send. If they are given, the workload generates none of its own. */
  actions: listOf(RequestSchema),
});
export type OddRequestsOptions = v.InferOutput<typeof OddRequestsOptionsSchema>;

export function routeName({ method, path }: RouteSample): string {
  return `${method} ${path}`;
}

export function routesOf({ routes, actions }: OddRequestsOptions, all: readonly RouteSample[]): readonly RouteSample[] {
  const wanted = actions?.map(({ route }) => route) ?? routes;
  return all.filter((route) => wanted?.includes(routeName(route)) ?? true);
}

/**
 * The wallet that the requests of this workload use. It has several notes, because a node reserves one note for each
 * payment that it has funded.
 */
export const REQUEST_WALLET = { name: "odd-requests", notes: Array<number>(8).fill(1_000_000) };

/** A node must answer within this time, in ms. Its slowest routes make a proof first. */
export const ANSWER_MS = 20_000;
