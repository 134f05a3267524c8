/**
 * A file server whose paths select a fault. `node server.ts FOLDER REPORT_MS` starts it and prints its port. `/PLAN/NAME` serves
 * FOLDER/NAME according to the plan, and `/log` returns all requests so far. A client can report
 * with `/received/PLAN/NAME/BYTES` how much it has read.
 */
import { createHash } from "node:crypto";
import { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";

const [folder = "", reportMs = ""] = process.argv.slice(2);
const log: { url: string; range: string | null; authorization: string | null }[] = [];
const counts = new Map<string, number>();
/** Emits `URL BYTES` when a client reports that it has received that many bytes of a file. */
const received = new EventEmitter();

type Plan = (request: IncomingMessage, response: ServerResponse, body: Buffer, count: number) => void;

const etag = (body: Buffer) => `"${createHash("sha256").update(body).digest("hex").slice(0, 12)}"`;

/**
 * Drops a connection only after the client has confirmed `bytes`, because unread data would otherwise be lost. A
 * client that doesn't report gets REPORT_MS to read.
 */
function breakAt(bytes: number, request: IncomingMessage, response: ServerResponse): void {
  const breakNow = () => response.destroy();
  received.once(`${request.url} ${bytes}`, breakNow);
  setTimeout(breakNow, Number(reportMs));
}

/** Responds correctly, but drops the connection after `most` bytes. */
function send(request: IncomingMessage, response: ServerResponse, body: Buffer, most = Number.POSITIVE_INFINITY): void {
  const range = /^bytes=(\d+)-$/.exec(request.headers.range ?? "");
  const same = (request.headers["if-range"] ?? etag(body)) === etag(body);
  const from = range && same ? Number(range[1]) : 0;
  const part = body.subarray(from);
  response.writeHead(from > 0 ? 206 : 200, {
    "content-length": part.length,
    etag: etag(body),
    ...(from > 0 && { "content-range": `bytes ${from}-${body.length - 1}/${body.length}` }),
  });
  if (part.length <= most) return void response.end(part);
  response.write(part.subarray(0, most));
  breakAt(from + most, request, response);
}

const PLANS: Readonly<Record<string, Plan>> = {
  good: (request, response, body) => send(request, response, body),
  /** Drops the connection three times. */
  cut: (request, response, body, count) => send(request, response, body, count < 3 ? body.length / 5 : undefined),
  /** Drops the connection once and doesn't support resuming. */
  whole: (request, response, body, count) => {
    response.writeHead(200, { "content-length": body.length });
    if (count > 0) return void response.end(body);
    response.write(body.subarray(0, body.length / 2));
    breakAt(body.length / 2, request, response);
  },
  /** Serves a different file after the first request. */
  changing: (request, response, body, count) => {
    const current = count === 0 ? Buffer.alloc(body.length, "old") : body;
    send(request, response, current, count === 0 ? body.length / 2 : undefined);
  },
  failing: (request, response, body, count) => {
    if (count < 2) return void response.writeHead(503).end("not now");
    send(request, response, body);
  },
  broken: (_, response) => void response.writeHead(500).end("never"),
  /** Sends half of the file, then nothing more, but keeps the connection open. */
  silent: (request, response, body, count) => {
    if (count > 0) return send(request, response, body);
    response.writeHead(200, { "content-length": body.length, etag: etag(body) });
    response.write(body.subarray(0, body.length / 2));
  },
  /** Sends no Content-Length, so only the last chunk shows that the file is complete. */
  chunked: (request, response, body, count) => {
    response.writeHead(200);
    response.write(body.subarray(0, body.length / 2));
    if (count > 0) response.end(body.subarray(body.length / 2));
    else breakAt(body.length / 2, request, response);
  },
  /** Sends a tenth of the file every 20 ms. */
  slow: (_, response, body) => {
    response.writeHead(200, { "content-length": body.length });
    let at = 0;
    const step = Math.ceil(body.length / 10);
    const timer = setInterval(() => {
      response.write(body.subarray(at, at + step));
      at += step;
      if (at >= body.length) {
        clearInterval(timer);
        response.end();
      }
    }, 20);
    response.once("close", () => clearInterval(timer));
  },
  /** Sends a different range from the one requested. */
  wrongpart: (request, response, body, count) => {
    if (count !== 1) return send(request, response, body, count === 0 ? body.length / 2 : undefined);
    response.writeHead(206, { "content-range": `bytes 0-9/${body.length}`, "content-length": 10 });
    response.end(body.subarray(0, 10));
  },
  missing: (_, response) => void response.writeHead(404).end(),
  forbidden: (_, response) => void response.writeHead(403).end(),
  /** GitHub's limit on bursts of requests, with both forms of Retry-After. */
  limited: (request, response, body, count) => {
    const now = Date.now();
    const after = ["2", new Date(now + 7_000).toUTCString()][count];
    if (after === undefined) return send(request, response, body);
    response.writeHead(403, { "retry-after": after, date: new Date(now).toUTCString() }).end();
  },
  /** Imitates GitHub's answer when the hourly rate limit is used up. */
  exhausted: (_, response) => void response.writeHead(403, { "x-ratelimit-remaining": "0" }).end(),
  redirect: (request, response) => {
    response.writeHead(302, { location: (request.url ?? "").replace("/redirect/", "/good/") }).end();
  },
  loop: (request, response) => void response.writeHead(302, { location: request.url }).end(),
  busy: (request, response, body, count) => {
    if (count === 0) return void response.writeHead(429, { "retry-after": "2" }).end();
    send(request, response, body);
  },
};

const server = createServer((request, response) => {
  const url = request.url ?? "";
  if (url === "/log") return void response.end(JSON.stringify(log));
  if (url.startsWith("/received/")) {
    const [, file = "", bytes = ""] = /^\/received(\/.+)\/(\d+)$/.exec(url) ?? [];
    received.emit(`${file} ${bytes}`);
    return void response.end();
  }
  log.push({ url, range: request.headers.range ?? null, authorization: request.headers.authorization ?? null });
  const [, plan = "", name = ""] = /^\/(\w+)\/(.+)$/.exec(url) ?? [];
  const count = counts.get(url) ?? 0;
  counts.set(url, count + 1);
  const answer = PLANS[plan];
  if (!answer) return void response.writeHead(404).end();
  try {
    answer(request, response, readFileSync(join(folder, name)), count);
  } catch {
    // Respond like a server that doesn't have this file.
    response.writeHead(404).end();
  }
});
server.listen(0, "127.0.0.1", () => {
  console.log((server.address() as { port: number }).port);
});
