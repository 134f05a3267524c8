import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { CodedError, systemCode } from "../../core/errors.ts";
import { API_BACK_MS, type ApiRequest, type KubeApi } from "../../host/kubernetes/api.ts";
import { statusMessage } from "../../host/kubernetes/errors.ts";
import { proxyPath } from "../../host/kubernetes/resources.ts";
import type { BoundNode } from "../../model/binding.ts";
import { POD_PORTS } from "./objects.ts";

const RETRY_MS = 250;
/** Any other header could change the request that the API server gets in the user's name. */
const PASSED_HEADERS = ["content-type", "accept"];

/** Local ports that lead to ports of pods through the API server's proxy. Unlike a port-forward, it outlasts a pod. */
export class Forwards {
  readonly #api: KubeApi;
  readonly #servers: Server[] = [];

  constructor(api: KubeApi) {
    this.#api = api;
  }

  /** Opens both HTTP ports of a node on the loopback interface: these, or any free ones. */
  async open(namespace: string, pod: string, at?: BoundNode["reach"]): Promise<NonNullable<BoundNode["reach"]>> {
    const host = "127.0.0.1";
    const listen = async (port: "apiPort" | "testingPort") => {
      const prefix = proxyPath(namespace, pod, POD_PORTS[port]);
      const server = createServer({ keepAliveTimeout: 75_000 }, (request, response) => {
        // To its client, a node that can't be reached looks as it does on other backends.
        this.#pass(prefix, request, response).catch(() => response.destroy());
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

  async #pass(prefix: string, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method = "GET", url = "" } = request;
    // Other users of this machine may reach the node, but nothing else in the cluster.
    const steps = decodeURIComponent(url.replace(/[?#].*/, "")).split(/[/\\]/);
    if (!url.startsWith("/") || steps.includes("..")) return response.writeHead(400).end();
    const left = new AbortController();
    response.once("close", () => response.writableFinished || left.abort());
    const body =
      request.headers["content-length"] || request.headers["transfer-encoding"] ? await buffer(request) : undefined;
    const headers = { ...passedHeaders(request), ...(body && { "content-length": String(body.length) }) };
    const answer = await this.#whenBack({
      method,
      path: prefix + url,
      headers,
      ...(body && { body }),
      signal: left.signal,
    });
    const { statusCode = 502 } = answer;
    if (statusCode < 400)
      return answer.on("error", () => response.destroy()).pipe(response.writeHead(statusCode, passedHeaders(answer)));
    const text = await buffer(answer);
    // The API server's own errors have a Status or, when it sheds load, this sentence.
    const isShed = statusCode === 429 && text.includes("Too many requests, please try again later");
    if (isShed || statusMessage(text.toString()) !== null) return response.destroy();
    return response.writeHead(statusCode, passedHeaders(answer)).end(text);
  }

  /** Holds a request while the API server restarts. */
  async #whenBack(request: ApiRequest): Promise<IncomingMessage> {
    const { clock } = this.#api;
    for (const deadline = clock.now() + API_BACK_MS; ; await clock.sleep(RETRY_MS, request.signal)) {
      try {
        return await this.#api.open(request);
      } catch (thrown) {
        const isUnsent = thrown instanceof CodedError && systemCode(thrown.cause) === "ECONNREFUSED";
        if (!isUnsent || clock.now() >= deadline) throw thrown;
      }
    }
  }
}

function passedHeaders({ headers }: IncomingMessage): Record<string, string> {
  return Object.fromEntries(PASSED_HEADERS.flatMap((name) => (name in headers ? [[name, String(headers[name])]] : [])));
}
