import { type Duration } from "../../../core/duration.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { REFUSALS } from "../../../model/chain/http/refusal.ts";
import type { NodeRequest, NodeResponse, Transport } from "../../../model/node/node-client.ts";
import { kindName, nodeKindHas } from "../../../model/traits.ts";
import { isPlainObject, readDuration } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { checkKeys } from "../check.ts";
import { argument, countsAsFailure, StepFailure, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { type Loose, readBody, writeBody } from "./bodies.ts";
import { followStream, type NodeStream } from "./stream.ts";
import { runningNode } from "./views.ts";

/** The parameters of a URL's query. Those that are undefined are left out. */
export type Query = Readonly<Record<string, string | number | bigint | boolean | undefined>>;

/** The options of `request`. */
export interface RequestOptions {
  /** The HTTP method; by default POST if there is a body, and otherwise GET. */
  readonly method?: "GET" | "POST";
  /** The parameters of the URL. */
  readonly query?: Query;
  /** The request's body, which is sent as JSON with bigints written as numbers. */
  readonly body?: unknown;
  /** If true, the request goes to the node's testing API instead of its main API. */
  readonly testing?: boolean;
  /** The time limit for the answer; `"30s"` by default. */
  readonly within?: Duration;
}

/** A node's answer, whatever its status. */
export interface RouteAnswer<Body = Loose> extends NodeResponse {
  /** The parsed JSON, or the text if it isn't JSON. */
  readonly body: Body;
}

/**
 * Any route of a node's API. Integers that a number can't hold are read as bigints. Only `post` and `stream` are
 * recorded as steps, so the others can be repeated by `expect(() => ...)`.
 */
export interface NodeRoutes {
  /**
   * Sends a GET request, and returns the answer's JSON or text. The call fails unless the status is 2xx.
   * @example const info = await node.get("/cryptarchia/info");
   */
  get<Body = Loose>(path: string, query?: Query): Promise<Body>;
  /**
   * Sends JSON to a route, and returns its answer. The call fails unless the status is 2xx.
   * @example const statuses = await node.post("/mantle/status", [tx.id]);
   */
  post<Body = Loose>(path: string, body?: unknown): Promise<Body>;
  /**
   * Sends a request, and returns the answer with its HTTP status, even if the status is an error.
   * @example const { status } = await node.request("/cryptarchia/info");
   */
  request<Body = Loose>(path: string, options?: RequestOptions): Promise<RouteAnswer<Body>>;
  /**
   * Returns all lines of a stream that ends by itself. The call fails unless the status is 2xx.
   * @example const blocks = await node.getLines("/cryptarchia/blocks_range", { blocks_limit: 5 });
   */
  getLines<Line = Loose>(path: string, query?: Query): Promise<Line[]>;
  /**
   * Opens a route that streams lines, possibly without end. The stream is closed when the steps end.
   * @example const stream = await node.stream("/cryptarchia/lib-stream");
   */
  stream<Line = Loose>(path: string, query?: Query): Promise<NodeStream<Line>>;
}

/** A real node may have to make a proof before it answers. */
const ANSWER_MS = 30_000;
/** Failures quote at most this many characters of an answer. */
const QUOTED = 300;

export function nodeRoutes(tools: StepTools, name: string): NodeRoutes {
  const titled = ({ method, path }: NodeRequest) => ({ title: `${method} ${path} on ${name}`, nodes: [name] });
  const failure = ({ method, path }: NodeRequest, seen: string) =>
    new StepFailure({ nodes: [name], expected: `${name} to answer ${method} ${path} with success`, seen });
  const refused = (request: NodeRequest, { status, text }: NodeResponse) => {
    const [route = ""] = request.path.split("?");
    if (nodeKindHas(tools.ctx.nodeKind.name, "isEmbedded") && text === REFUSALS.noRoute.text(route)) {
      const hint = "Correct the path, or run real nodes with --node-bin. docs/reference/control.md lists the routes.";
      return wrongUse(`embedded nodes such as ${name} have no route ${route}`, hint);
    }
    return failure(
      request,
      `status ${status}: ${text.length > QUOTED ? `${text.slice(0, QUOTED)}...` : text || "no text"}`,
    );
  };

  const send = async <T>(request: NodeRequest, work: (transport: Transport) => Promise<T>): Promise<T> => {
    try {
      return await work(runningNode(tools, name).client.transport);
    } catch (thrown) {
      request.signal?.throwIfAborted();
      // Create a new error here, so that its stack has the user's line.
      throw thrown instanceof CodedError && countsAsFailure(thrown) ? failure(request, errorText(thrown)) : thrown;
    }
  };
  const textOf = async (request: NodeRequest) => {
    const answer = await send(request, (transport) => transport.request(request));
    if (!isSuccess(answer.status)) throw refused(request, answer);
    return answer.text;
  };
  const getting = (path: string, query: Query | undefined) => requestOf(tools, path, query ? { query } : {});

  return {
    get: async (path, query) => readBody(await textOf(getting(path, query))),

    post(path, body) {
      const request = requestOf(tools, path, { method: "POST", body });
      return tools.step(titled(request), async () => readBody(await textOf(request)));
    },

    async request(path, options = {}) {
      const request = requestOf(tools, path, options);
      const { status, text } = await send(request, (transport) => transport.request(request));
      return { status, text, body: readBody(text) };
    },

    async getLines(path, query) {
      const lines = (await textOf(getting(path, query))).split(/\r?\n/);
      return lines.filter((line) => line !== "").map(readBody);
    },

    stream(path, query) {
      const closing = new AbortController();
      const request = { ...getting(path, query), signal: AbortSignal.any([tools.ctx.signal, closing.signal]) };
      return tools.step(titled(request), async () => {
        const { status, chunks } = await send(request, (transport) => {
          if (transport.open) return transport.open(request);
          throw wrongUse(`the backend ${tools.ctx.plan.deployer} can't stream answers`, "Use getLines or get.");
        });
        if (isSuccess(status)) return followStream(tools, name, request.path, chunks, closing);
        let text = "";
        for await (const chunk of chunks) if ((text += chunk).length > QUOTED) break;
        throw refused(request, { status, text });
      });
    },
  };
}

function isSuccess(status: number): boolean {
  return status >= 200 && status <= 299;
}

/** @throws CodedError NR-STEP-USE if the arguments make no request */
function requestOf({ ctx: { nodeKind, signal } }: StepTools, path: unknown, options: RequestOptions): NodeRequest {
  checkKeys("request", options, ["method", "query", "body", "testing", "within"]);
  const { body, method = body === undefined ? "GET" : "POST", query = {}, testing, within } = options;
  if (typeof path !== "string" || !/^\/[!-~]*$/.test(path) || path.includes("#")) {
    const hint = 'Write a path such as "/cryptarchia/info", and encode spaces and other special characters.';
    throw wrongUse(`${shown(path)} is not the path of a route`, hint);
  }
  if (method !== "GET" && method !== "POST")
    throw wrongUse(`nodes have no method ${shown(method)}`, "Use GET or POST.");
  if (testing && nodeKind.program.hasTestingApi === false) {
    throw wrongUse(`${kindName(nodeKind.name)} nodes have no testing API`, "Remove the option testing.");
  }
  const search = searchOf(query);
  return {
    server: testing ? "testing" : "api",
    method,
    path: search === "" ? path : `${path}${path.includes("?") ? "&" : "?"}${search}`,
    body: body === undefined ? undefined : writeBody(body),
    timeoutMs: within === undefined ? ANSWER_MS : argument(readDuration("within", within)),
    signal,
  };
}

function searchOf(query: Query): string {
  const hint = "Write a query such as { limit: 10 }, with texts, numbers and booleans.";
  if (!isPlainObject(query)) throw wrongUse(`a query must be an object, not ${shown(query)}`, hint);
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  return given
    .map(([key, value]) => {
      if (typeof value === "object" || typeof value === "function") {
        throw wrongUse(`the query's ${key} is ${shown(value)}`, hint);
      }
      return `${encodeURIComponent(key)}=${encodeURIComponent(String(value))}`;
    })
    .join("&");
}
