import * as v from "valibot";
import type { RouteSample } from "../../model/odd-requests.ts";
import { positive } from "../../plan/bounds.ts";

/** Options of the workload that sends odd requests to the nodes' routes. */
export const OddRequestsOptionsSchema = v.strictObject({
  /** Requests per second, over all nodes. */
  rate: v.optional(v.pipe(positive, v.maxValue(1_000)), 5),
  /** The routes to ask, such as `POST /mantle/status`. null means all. */
  routes: v.optional(v.nullable(v.pipe(v.array(v.string()), v.minLength(1))), null),
});
export type OddRequestsOptions = v.InferOutput<typeof OddRequestsOptionsSchema>;

export function routeName({ method, path }: RouteSample): string {
  return `${method} ${path}`;
}

export function routesOf({ routes }: OddRequestsOptions, all: readonly RouteSample[]): readonly RouteSample[] {
  return all.filter((route) => routes?.includes(routeName(route)) ?? true);
}

/** A node keeps a note in reserve for each payment that it has funded, so this wallet has several. */
export const REQUEST_WALLET = { name: "odd-requests", notes: Array<number>(8).fill(1_000_000) };

/** A node must answer within this time, in ms. Its slowest routes make a proof first. */
export const ANSWER_MS = 20_000;
