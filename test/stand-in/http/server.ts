import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { isIP } from "node:net";
import { changedIn, isChanged } from "../command/formats.ts";
import { isSince, RECORDED } from "../command/version.ts";
import type { Node } from "../node/node.ts";
import { type Answer, description, empty, Refusal, text } from "./answer.ts";
import { chainRoutes } from "./chain-routes.ts";
import { miningRoutes } from "./mining-routes.ts";
import { networkRoutes } from "./network-routes.ts";
import { providerRoutes } from "./provider-routes.ts";
import { rewardRoutes } from "./reward-routes.ts";
import type { Routes } from "./routes.ts";
import { transactionRoutes } from "./transaction-routes.ts";
import { walletRoutes } from "./wallet-routes.ts";

const ROUTES: Routes = {
  ...chainRoutes,
  ...transactionRoutes,
  ...walletRoutes,
  ...(isSince("0.3.0") && miningRoutes),
  ...networkRoutes,
  ...rewardRoutes,
  ...providerRoutes,
  "GET /api-docs/openapi.json": () => {
    const paths: Record<string, Record<string, unknown>> = {};
    for (const { method, path } of TABLE) (paths[path] ??= {})[method.toLowerCase()] = { responses: {} };
    return description(paths);
  },
  "GET /swagger-ui": () => empty(303, { location: "/swagger-ui/" }),
};

/** The first build that has each of these paths. */
const ADDED: Record<string, string> = {
  "/mantle/gas-prices": "0.2.1",
  "/mantle/sdp/snapshot": "0.2.1",
  "/wallet/fund": "0.2.1",
  "/chain/id": "0.3.0",
  "/chain/fork": "0.4.0",
  "/mantle/limits": "0.4.0",
  "/version": RECORDED,
  "/blend/transactions/disperse": RECORDED,
  "/blend/transactions/pending": RECORDED,
};

const TABLE = Object.entries(ROUTES)
  .map(([name, handle]) => {
    const [method = "", path = ""] = name.split(" ");
    return { method, path, handle, pattern: new RegExp(`^${path.replace(":id", "([^/]+)")}$`) };
  })
  .filter(({ path }) => isSince(ADDED[path] ?? "0"));

const FAILED = "response failed classification=Status code: 500 Internal Server Error latency=0 ms";

const COMMON_HEADERS = {
  vary: "origin, access-control-request-method, access-control-request-headers",
  "access-control-allow-origin": "*",
};

/** Serves the API until the process exits. If the port is taken, the node runs without an API, like the real one. */
export async function serve(node: Node): Promise<void> {
  const { host, port } = node.user.api.backend.listen_address;
  const { promise, resolve } = Promise.withResolvers<void>();
  const server = createServer((request, response) => void respond(node, request, response));
  // Clients reuse connections, and their next request would fail if the server had closed an idle one.
  server.keepAliveTimeout = 0;
  server.on("error", (error: NodeJS.ErrnoException) => {
    const reason = error.code === "EADDRINUSE" ? "Address already in use (os error 98)" : error.message;
    const task = "Error while waiting for Service's task to be completed";
    const message = `${task}: Failed to bind to address ${host}:${port}: ${reason}`;
    node.log.error("overwatch::services::runner::service_runner", message);
    resolve();
  });
  server.listen({ host, port }, resolve);
  await promise;
}

async function respond(node: Node, incoming: IncomingMessage, response: ServerResponse): Promise<void> {
  // Save the socket now: the request drops its reference to it if reading is aborted.
  const { socket } = incoming;
  try {
    const answer = await find(node, incoming);
    if (answer) write(answer, response);
    else socket.destroy();
  } catch (error) {
    if (error instanceof Refusal) {
      if (error.answer.status === 500) node.log.error("tower_http::trace::on_failure", FAILED);
      return write(error.answer, response);
    }
    node.log.error("logos_blockchain::api", String((error as Error).stack));
    write(empty(500), response);
  }
}

/** Returns null if the body is too long. The real node then closes the connection. */
async function find(node: Node, incoming: IncomingMessage): Promise<Answer | null> {
  const allowed = node.user.api.backend.allowed_hosts;
  const host = (incoming.headers.host ?? "").replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
  if (allowed && !isIP(host) && !["localhost", ...allowed].includes(host))
    return text(403, `Host not allowed: ${host}`);
  const url = new URL(incoming.url ?? "/", "http://node");
  const method = incoming.method === "HEAD" ? "GET" : incoming.method;
  const matching = TABLE.filter(({ path, pattern }) => pattern.test(url.pathname) && !isChanged(`route ${path}`));
  // An exact path takes precedence over one with an id.
  const exact = matching.filter(({ path }) => path === url.pathname);
  const candidates = exact.length ? exact : matching;
  if (!candidates.length) return empty(404);
  const route = candidates.find((candidate) => candidate.method === method);
  if (!route) {
    const allow = candidates.map((candidate) => (candidate.method === "GET" ? "GET,HEAD" : candidate.method));
    return empty(405, { allow: allow.join(",") });
  }
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of incoming as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > node.user.api.backend.max_body_size) return null;
    chunks.push(chunk);
  }
  const answer = await route.handle(node, {
    id: decodeURIComponent(route.pattern.exec(url.pathname)?.[1] ?? ""),
    query: Object.fromEntries(url.searchParams),
    body: Buffer.concat(chunks).toString(),
    type: incoming.headers["content-type"],
  });
  const { body } = answer;
  if (typeof body === "string") return answer.status < 300 ? { ...answer, body: changedIn(route.path, body) } : answer;
  return { ...answer, body: (send) => body((line) => send(JSON.parse(changedIn(route.path, JSON.stringify(line))))) };
}

function write({ status, type, headers, body }: Answer, response: ServerResponse): void {
  response.writeHead(status, {
    ...(type && { "content-type": type }),
    ...COMMON_HEADERS,
    ...headers,
    ...(typeof body === "string" && { "content-length": Buffer.byteLength(body) }),
  });
  if (typeof body === "string") return void response.end(body);
  response.flushHeaders();
  response.on(
    "close",
    body((value) => response.write(`${JSON.stringify(value)}\n`)),
  );
}
