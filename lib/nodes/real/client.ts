import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import { plain } from "../../model/chain/http/codec.ts";
import { JSON_TYPE, type RequestShape, type Route } from "../../model/chain/http/route.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { Caller } from "../client/caller.ts";

type Schema<A> = v.GenericSchema<unknown, A>;

function route<Q, A>(method: "GET" | "POST", path: string, request: RequestShape<Q>, schema: Schema<A>): Route<Q, A> {
  const answer = { type: "json", mediaType: JSON_TYPE, codec: plain(schema) } as const;
  return { method, path, roles: ["validator", "executor"], port: "api", request, answer };
}

/** Defines a GET route of a real node. The request holds the values for the path's `{name}` placeholders. */
export function get<A>(path: string, answer: Schema<A>): Route<Record<string, string>, A> {
  return route("GET", path, { in: "url", schema: v.record(v.string(), v.string()) }, answer);
}

/** Defines a POST route of a real node. The request is sent as JSON, without validation. */
export function post<A, Q = unknown>(path: string, answer: Schema<A>): Route<Q, A> {
  return route("POST", path, { in: "body", codec: plain<Q>(v.any()) }, answer);
}

/** Returns default client methods for real nodes. Each generation adds the rest and overrides those that differ. */
export function baseClient(caller: Caller, kind: string): Omit<NodeClient, "outline" | "balance"> {
  const unsupported = (what: string) => async (): Promise<never> => {
    throw new CodedError("NR-NODE-KIND", `${caller.node} is a ${kind} node, so it ${what}`, {
      hint: "See docs/real-nodes.md for what these nodes support.",
    });
  };
  return {
    transport: caller.transport,
    info: (options) => caller.call(ROUTES.chainInfo, null, options),
    headers: (range = {}, options) => caller.call(ROUTES.headers, range, options),
    networkInfo: (options) => caller.call(ROUTES.networkInfo, null, options),
    mempool: (options) => caller.call(ROUTES.mempool, null, options),
    txStatus: (hashes, options) => caller.call(ROUTES.txStatus, hashes, options),
    block: unsupported("uses a different block format"),
    submit: unsupported("uses a different transaction format"),
    disperse: unsupported("doesn't store blobs"),
    share: unsupported("doesn't store blobs"),
    daMembership: unsupported("doesn't store blobs"),
    metrics: unsupported("has no metrics endpoint"),
    close: () => caller.transport.close(),
  };
}
