/**
 * Simulates a Kubernetes API server with any number of pod supervisors behind it. All their nodes get a new block at
 * the start of each slot, and each supervisor sees it at its next poll. Writes a kubeconfig into the current folder.
 */

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { WatchedAnswer, WatchedRequest } from "../../lib/deployers/kubernetes/supervisor/protocol.ts";
import type { BlockOutline } from "../../lib/model/feed.ts";
import { followIdle } from "../../test/support/simulated-supervisor.ts";

const [chainStart = 0, slotMs = 0] = process.argv.slice(2).map(Number);
const streams = new Map<string, ReturnType<typeof followIdle>>();
const watched = new Set<string>();
const idOf = (height: number) => String(height).padStart(64, "0");
const heightNow = () => Math.floor((Date.now() - chainStart) / slotMs);

function answerAt(height: number): WatchedAnswer {
  const info = { lib: idOf(Math.max(0, height - 10)), tip: idOf(height), slot: height, height, mode: "Online" };
  return { id: "info", serial: height + 1, outcome: { status: 200, text: JSON.stringify(info) } };
}

function outlineAt(slot: number): BlockOutline {
  return { id: idOf(slot), parent: idOf(slot - 1), slot, txs: [], messages: [], leaderKey: "" };
}

function watch(pod: string, { everyMs }: WatchedRequest): WatchedAnswer {
  let height = heightNow();
  const poll = () => {
    if (height === heightNow()) return;
    height = heightNow();
    streams.get(pod)?.({ answers: [answerAt(height)], base64: btoa(`INFO new tip ${idOf(height)}\n`) });
  };
  if (!watched.has(pod)) setTimeout(() => setInterval(poll, everyMs), Math.random() * everyMs);
  watched.add(pod);
  return answerAt(height);
}

const certificate = "req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=api".split(" ");
execFileSync("openssl", [...certificate, "-addext", "subjectAltName=IP:127.0.0.1"], { stdio: "pipe" });
const server = createSecureServer({ key: readFileSync("key.pem"), cert: readFileSync("cert.pem"), allowHTTP1: true });
server.on("request", (request, response) => {
  const [, pod = "", route, rest] = /pods\/(.*):\d+\/proxy\/(\w+)\/?(.*)/.exec(request.url) ?? [];
  const send = (body: object) => response.end(JSON.stringify(body));
  if (route === "follow") streams.set(pod, followIdle(response));
  else if (route === "watch") void json(request).then((body) => send(watch(pod, body as WatchedRequest)));
  else if (route === "outline") send(outlineAt(Number(rest)));
  else send(route === undefined ? { gitVersion: "simulated" } : []);
});
server.listen(0, "127.0.0.1", () => {
  const cluster = {
    server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    "certificate-authority": "cert.pem",
  };
  const config = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster }],
    users: [{ name: "u", user: {} }],
  };
  writeFileSync("kubeconfig", JSON.stringify(config));
  process.send?.("listening");
});
process.once("disconnect", () => process.exit());
