import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { gunzipSync } from "node:zlib";
import { errorText, systemCode } from "../../core/errors.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { MetricsUrlOf } from "../../model/node/node-program.ts";
import { readOtlpMetrics } from "../../model/telemetry/otlp-metrics.ts";
import type { TeardownStack } from "../teardown/teardown.ts";

/** Maximum request size, before and after decompression. A node pushes only a few kilobytes at a time. */
const MOST_BYTES = 4 * 2 ** 20;

/**
 * Records the metrics that nodes push by OTLP over HTTP, until the teardown.
 * @returns null if `host` is not an address of this machine
 */
export async function receiveMetrics(
  host: string,
  events: EventSink,
  teardown: Pick<TeardownStack, "pushWork">,
): Promise<MetricsUrlOf | null> {
  // Require a random token in the URL, because nodes that an earlier run left running may still push to the same port.
  const token = randomUUID();
  const server = createServer((request, response) => {
    const [, given, node] = request.url?.split("/") ?? [];
    if (given !== token || !node) return void response.writeHead(404).end();
    if (request.method !== "POST") return void response.writeHead(405, { allow: "POST" }).end();
    const { "content-type": type = "", "content-encoding": coding = "identity" } = request.headers;
    const isGzip = coding.toLowerCase() === "gzip";
    if (/json/i.test(type) || !(isGzip || coding.toLowerCase() === "identity")) {
      return void response.writeHead(415).end("only protobuf is accepted, plain or with gzip");
    }
    bodyOf(request)
      .then((body) => (isGzip ? gunzipSync(body, { maxOutputLength: MOST_BYTES }) : body))
      .then((body) => {
        events.emit("node.metrics", { node, values: readOtlpMetrics(body) });
        response.writeHead(200, { "content-type": "application/x-protobuf" }).end();
      })
      .catch((thrown: unknown) => response.writeHead(400).end(errorText(thrown)));
  });
  teardown.pushWork("the metrics receiver", async () => server.close().closeAllConnections());
  try {
    await once(server.listen(0, host), "listening");
  } catch (error) {
    if (systemCode(error) === "EADDRNOTAVAIL") return null;
    throw error;
  }
  const { port } = server.address() as AddressInfo;
  return (node) => `http://${host}:${port}/${token}/${node}/v1/metrics`;
}

async function bodyOf(request: IncomingMessage): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > MOST_BYTES) throw new Error(`the request has more than ${MOST_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
