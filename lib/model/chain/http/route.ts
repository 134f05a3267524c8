import * as v from "valibot";
import { errorText } from "../../../core/errors.ts";
import { type Codec, check } from "./codec.ts";
import { refuse } from "./refusal.ts";

export type NodeRole = "validator" | "executor";
/** The node's main API, or its testing API on a separate port. */
export type ApiPort = "api" | "testing";

export const JSON_TYPE = "application/json";
export const TEXT_TYPE = "text/plain; charset=utf-8";
export const NDJSON_TYPE = "application/x-ndjson";

/** The part of the request that holds a route's input. As in the real node, some GET routes have a JSON body. */
export type RequestShape<Q> =
  | { readonly in: "none" }
  | { readonly in: "url"; readonly schema: v.GenericSchema<unknown, Q> }
  | { readonly in: "body"; readonly codec: Codec<Q> };

/** The response of a route with status 200. `lines` sends one JSON value per line as soon as it is available. */
export type AnswerShape<A> =
  | { readonly type: "json"; readonly mediaType: string; readonly codec: Codec<A> }
  | { readonly type: "text"; readonly mediaType: string }
  | { readonly type: "lines"; readonly mediaType: string; readonly codec: Codec<LineOf<A>> };

/** A streamed response. It sends each line when it is ready, until the stream ends or the signal aborts. */
export type Lines<L> = (send: (line: L) => void, signal: AbortSignal) => Promise<void>;

/** The type of one line in a streamed response. */
type LineOf<A> = A extends Lines<infer L> ? L : never;

/** One route of the HTTP API. `Q` is the type of a decoded request, `A` of a decoded response. */
export interface Route<Q, A> {
  readonly method: "GET" | "POST";
  /** The path; `{name}` matches one segment. */
  readonly path: string;
  readonly roles: readonly NodeRole[];
  readonly port: ApiPort;
  readonly request: RequestShape<Q>;
  readonly answer: AnswerShape<A>;
}

/** The input and response of a route. */
export type RequestOf<R> = R extends Route<infer Q, infer _A> ? Q : never;
export type AnswerOf<R> = R extends Route<infer _Q, infer A> ? A : never;

/** An HTTP request as plain data, independent of any socket. */
export interface PlainRequest {
  readonly method: "GET" | "POST";
  /** The URL's path and query string. */
  readonly target: string;
  readonly body: string | Uint8Array | null;
}

const PARAMETER = /\{(\w+)\}/g;

/** Encodes a request for HTTP. */
export function writeRequest<Q, A>(route: Route<Q, A>, request: Q): PlainRequest {
  if (route.request.in === "body") {
    const { codec } = route.request;
    const body = codec.write?.(request) ?? JSON.stringify(codec.encode(request));
    return { method: route.method, target: route.path, body };
  }
  if (route.request.in === "none") return { method: route.method, target: route.path, body: null };
  const strings = new Map(Object.entries(request as Record<string, string>));
  const path = route.path.replaceAll(PARAMETER, (_match, name: string) => {
    const value = strings.get(name) ?? "";
    strings.delete(name);
    return encodeURIComponent(value);
  });
  const query = new URLSearchParams([...strings].filter(([, value]) => value !== undefined)).toString();
  return { method: route.method, target: query === "" ? path : `${path}?${query}`, body: null };
}

/**
 * Decodes a request from HTTP.
 * @param parameters the path's parameters, from {@link matchPath}
 * @throws HttpRefusal 400 or 422
 */
export function readRequest<Q, A>(
  route: Route<Q, A>,
  parameters: Readonly<Record<string, string>>,
  query: string,
  body: string,
): Q {
  const shape = route.request;
  if (shape.in === "none") return null as Q;
  if (shape.in === "url") {
    const strings = { ...Object.fromEntries(new URLSearchParams(query)), ...parameters };
    const refusal = Object.keys(parameters).length > 0 ? "badPath" : "badQuery";
    return check(shape.schema, strings, (problem) => refuse(refusal, problem));
  }
  return check(shape.codec.schema, parseBody(body), (problem) => refuse("badBody", problem));
}

function parseBody(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch (error) {
    throw refuse("badJson", errorText(error));
  }
}

/** Returns the parameters of `path` if it matches the pattern, else null. */
export function matchPath(pattern: string, path: string): Record<string, string> | null {
  const expected = pattern.split("/");
  const found = path.split("/");
  if (expected.length !== found.length) return null;
  const parameters: Record<string, string> = {};
  for (const [i, part] of expected.entries()) {
    const value = found[i] as string;
    if (part.startsWith("{")) parameters[part.slice(1, -1)] = value;
    else if (part !== value) return null;
  }
  return parameters;
}

/** Encodes a response: its text, or its lines without newlines. */
export function writeAnswer<Q, A>(route: Route<Q, A>, answer: A): string | Lines<string> {
  const shape = route.answer;
  if (shape.type === "text") return String(answer);
  if (shape.type === "json") return JSON.stringify(shape.codec.encode(answer));
  const lines = answer as Lines<LineOf<A>>;
  return (send, signal) => lines((line) => send(JSON.stringify(shape.codec.encode(line))), signal);
}

/**
 * Decodes a response with status 200. Doesn't work for streamed responses.
 * @throws Error with the path and the problem if the response doesn't match the route's schema
 */
export function readAnswer<Q, A>(route: Route<Q, A>, text: string): A {
  const shape = route.answer;
  if (shape.type === "text") return text as A;
  if (shape.type === "json") return check(shape.codec.schema, JSON.parse(text), TypeError);
  throw new TypeError(`${route.path} streams its response`);
}
