import type { Clock } from "../../../../core/clock.ts";
import { CodedError } from "../../../../core/errors.ts";
import { withDeadline } from "../../../../core/wait.ts";
import { HttpRefusal, refuse } from "../../../../model/chain/http/refusal.ts";
import {
  type AnswerOf,
  type ApiPort,
  JSON_TYPE,
  type Lines,
  matchPath,
  type NodeRole,
  type RequestOf,
  type Route,
  readRequest,
  TEXT_TYPE,
  writeAnswer,
} from "../../../../model/chain/http/route.ts";
import { ROUTES, type RouteName } from "../../../../model/chain/http/routes.ts";

/** The node's handler for each route. A handler throws {@link HttpRefusal} to refuse a request. */
export type Handlers = {
  readonly [K in RouteName]: (
    request: RequestOf<(typeof ROUTES)[K]>,
  ) => AnswerOf<(typeof ROUTES)[K]> | Promise<AnswerOf<(typeof ROUTES)[K]>>;
};

/** A complete request. It comes from a socket, or from a direct call in a simulation. */
export interface ApiRequest {
  readonly method: string;
  /** The URL's path and query string. */
  readonly target: string;
  readonly contentType: string | undefined;
  readonly body: string;
}

export interface ApiAnswer {
  readonly status: number;
  readonly mediaType: string;
  /** The response body, either as text or as a stream of lines. */
  readonly body: string | Lines<string>;
}

/** The result of a request, before it is encoded. */
export type Handled =
  | { readonly status: 200; readonly route: Route<unknown, unknown>; readonly value: unknown }
  | HttpRefusal;

export function encodeAnswer(handled: Handled): ApiAnswer {
  const { status } = handled;
  if (handled instanceof HttpRefusal) return { status, mediaType: TEXT_TYPE, body: handled.message };
  return { status, mediaType: handled.route.answer.mediaType, body: writeAnswer(handled.route, handled.value) };
}

interface Entry {
  readonly route: Route<unknown, unknown>;
  readonly handle: (request: unknown) => unknown;
  /** The values in a path that has matched the route's pattern. */
  readonly parameters?: Readonly<Record<string, string>>;
}

/** Routes the requests on one of the node's ports to their handlers. */
export class Dispatch {
  /** Routes without path parameters, by path. */
  readonly #fixed: ReadonlyMap<string, readonly Entry[]>;
  readonly #patterns: readonly Entry[];
  readonly #clock: Clock;
  readonly #timeoutMs: number;

  constructor(options: { role: NodeRole; port: ApiPort; handlers: Handlers; clock: Clock; timeoutMs: number }) {
    this.#clock = options.clock;
    this.#timeoutMs = options.timeoutMs;
    const entries = (Object.keys(ROUTES) as RouteName[])
      .map((name) => ({ route: ROUTES[name], handle: options.handlers[name] }) as unknown as Entry)
      .filter(({ route }) => route.port === options.port && route.roles.includes(options.role));
    this.#patterns = entries.filter(({ route }) => route.path.includes("{"));
    this.#fixed = Map.groupBy(
      entries.filter((entry) => !this.#patterns.includes(entry)),
      ({ route }) => route.path,
    );
  }

  /** Handles a request. A bad request gets a refusal; the promise rejects only on an internal error. */
  async handle(request: ApiRequest): Promise<Handled> {
    try {
      const [path = "", query = ""] = request.target.split("?", 2);
      const { route, handle, parameters = {} } = this.#find(request.method, path);
      if (route.request.in === "body" && !isJson(request.contentType)) throw refuse("notJson");
      const answer = handle(readRequest(route, parameters, query, request.body));
      return { status: 200, route, value: answer instanceof Promise ? await this.#withTimeout(answer) : answer };
    } catch (error) {
      if (error instanceof HttpRefusal) return error;
      throw error;
    }
  }

  #find(method: string, path: string): Entry {
    const candidates = this.#fixed.get(path) ?? this.#matches(path);
    if (candidates.length === 0) throw refuse("noRoute", path);
    const found = candidates.find((entry) => entry.route.method === method);
    if (!found) throw refuse("wrongMethod", method);
    return found;
  }

  #matches(path: string) {
    return this.#patterns.flatMap((entry) => {
      const parameters = matchPath(entry.route.path, path);
      return parameters === null ? [] : [{ ...entry, parameters }];
    });
  }

  async #withTimeout(answer: Promise<unknown>): Promise<unknown> {
    const options = { clock: this.#clock, what: "the answer", timeoutMs: this.#timeoutMs };
    try {
      return await withDeadline(options, () => answer);
    } catch (error) {
      if (error instanceof CodedError && error.code === "NR-CORE-DEADLINE") throw refuse("timeout");
      throw error;
    }
  }
}

function isJson(contentType: string | undefined): boolean {
  if (contentType === JSON_TYPE) return true;
  const type = contentType?.split(";", 1)[0]?.trim().toLowerCase() ?? "";
  return type === JSON_TYPE || /^application\/[^/]+\+json$/.test(type);
}
