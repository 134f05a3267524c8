import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { callerOf } from "../../host/machine/callers.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import { REFUSALS } from "../../model/chain/http/refusal.ts";
import type { KubeApi } from "./client/api.ts";
import { NodeProxy } from "./node-proxy.ts";
import { POD_PORTS } from "./objects.ts";

/** Only these headers are forwarded: others could alter a request that carries the user's credentials. */
const PASSED_HEADERS = ["content-type", "accept"];

/** Forwards local ports to the nodes, for users, custom code and attached runs. */
export class Forwards {
  readonly proxy: NodeProxy;
  readonly #servers: Server[] = [];

  constructor(api: KubeApi, namespace: string) {
    this.proxy = new NodeProxy(api, namespace);
  }

  /** Forwards both HTTP ports of a node from the loopback interface. Uses the ports in `at`, or else free ones. */
  async open(pod: string, at?: BoundNode["reach"]): Promise<NonNullable<BoundNode["reach"]>> {
    const host = "127.0.0.1";
    const listen = async (port: "apiPort" | "testingPort") => {
      const server = createServer({ keepAliveTimeout: 75_000 }, (request, response) => {
        // Drop the connection, as an unreachable node would on other backends.
        this.#pass(pod, POD_PORTS[port], request, response).catch(() => response.destroy());
      });
      this.#servers.push(server);
      await once(server.listen(at?.[port] ?? 0, host), "listening");
      return (server.address() as AddressInfo).port;
    };
    return { host, apiPort: await listen("apiPort"), testingPort: await listen("testingPort") };
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close().closeAllConnections();
  }

  async #pass(pod: string, port: number, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "GET", url: path = "" } = request;
    // Reject path traversal: any local user can read here, and must reach nothing in the cluster except this node.
    const steps = decodeURIComponent(path.replace(/[?#].*/, "")).split(/[/\\]/);
    if (!path.startsWith("/") || steps.includes("..")) return void response.writeHead(400).end();
    if (method !== "GET" && (await callerOf(request.socket)) !== "owner") {
      return void response.writeHead(REFUSALS.stranger.status).end(REFUSALS.stranger.text());
    }
    const left = new AbortController();
    response.once("close", () => response.writableFinished || left.abort());
    const headers = Object.fromEntries(
      PASSED_HEADERS.flatMap((name) => (name in request.headers ? [[name, String(request.headers[name])]] : [])),
    );
    const forwarded = { method, path, headers, body: await buffer(request), signal: left.signal };
    const { status, type, body } = await this.proxy.send(pod, port, forwarded);
    await pipeline(body, response.writeHead(status, type === undefined ? {} : { "content-type": type }));
  }
}
