/** Serves the control API to the owner of a network. */

import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import * as v from "valibot";
import { CodedError, errorText } from "../../core/errors.ts";
import { controlFile, forgetControl } from "../../host/control-client.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { assetText } from "../../host/runtime/self.ts";
import { type CallName, CONTROL_CALLS, CONTROL_STATUSES, MAX_BODY_BYTES } from "../../model/control-calls.ts";
import { nearest } from "../../plan/nearest.ts";
import { isPlainObject } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { Controller, type ControlOptions } from "../../workloads/control/controller.ts";
import { refusal } from "../../workloads/control/members.ts";
import { type Steps, toolsOf } from "../../workloads/steps/steps.ts";

const USUAL_HINT = "nomos-run ctl status shows the nodes and the faults in force.";

export interface ControlServer {
  /** The base of all routes. Its path is the secret. */
  readonly url: string;
  readonly secret: string;
  /** Refuses new calls, and completes those that change the network. @param heals true to heal the links too */
  close(heals: boolean): Promise<void>;
}

/** Starts the control API's server. Its calls are recorded as parts of the current step. */
export async function serveControl(steps: Steps, folder: string, options: ControlOptions): Promise<ControlServer> {
  const controller = new Controller(toolsOf(steps), options);
  const secret = randomBytes(24).toString("hex");
  // A client that reuses a connection just as the server closes it gets an error, so idle ones stay open.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    void respond(response, (hungUp) => answer(controller, routeOf(request, secret), request, hungUp));
  });
  const close = async (heals: boolean) => {
    server.close();
    forgetControl(folder);
    await controller.close(heals).finally(() => server.closeAllConnections());
  };
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secret}`;
  try {
    await writeFileAtomically(controlFile(folder), `${url}\n`, 0o600);
  } catch (thrown) {
    await close(false);
    throw thrown;
  }
  return { url, secret, close };
}

async function respond(response: ServerResponse, work: (hungUp: AbortSignal) => Promise<unknown>): Promise<void> {
  const hungUp = new AbortController();
  response.once("close", () => hungUp.abort(refusal("ENDED", "the client hung up")));
  let value: unknown;
  try {
    value = await work(hungUp.signal);
  } catch (thrown) {
    const error = thrown instanceof CodedError ? thrown : new CodedError("NR-CORE-INTERNAL", errorText(thrown));
    const { code, message, hint = USUAL_HINT } = error;
    response.statusCode = (CONTROL_STATUSES as Record<string, number>)[code] ?? 500;
    value = { error: { code, message, hint } };
  }
  response.setHeader("Content-Type", "application/json").end(`${JSON.stringify(value)}\n`);
}

/** Returns the path after the secret. @throws CodedError NR-CONTROL-DENIED */
function routeOf({ url = "", headers }: IncomingMessage, secret: string): string {
  // Browsers set these headers, and a page can't remove them. The Host header reveals DNS rebinding.
  const isFromPage = "origin" in headers || "sec-fetch-site" in headers;
  if (isFromPage || !/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(headers.host ?? "")) {
    throw refusal(
      "DENIED",
      "web pages can't control a network",
      "Call 127.0.0.1 from a program, without an Origin header.",
    );
  }
  const [, first = "", ...rest] = url.split("/");
  const given = Buffer.from(first);
  if (given.length === secret.length && timingSafeEqual(given, Buffer.from(secret))) return `/${rest.join("/")}`;
  throw refusal(
    "DENIED",
    "the URL lacks this network's secret",
    "Use $NOMOS_CONTROL, or what nomos-run ctl url prints.",
  );
}

const ROUTES = Object.entries(CONTROL_CALLS).map(([call, { method, path }]) => ({
  call: call as CallName,
  line: `${method} ${path}`,
  pattern: new RegExp(`^${method} ${path.replace("{name}", "([^/?]+)")}$`),
}));

async function answer(controller: Controller, path: string, request: IncomingMessage, hungUp: AbortSignal) {
  const line = `${request.method} ${path}`;
  if (line === "GET /openapi.json") return JSON.parse(assetText("schemas/control.openapi.json")) as unknown;
  const route = ROUTES.find(({ pattern }) => pattern.test(line));
  if (!route) {
    const lines = ROUTES.map((known) => known.line);
    const hint = `The most similar one is ${nearest(line.slice(0, 100), lines)}. GET /openapi.json describes all.`;
    throw refusal("UNKNOWN", "there is no such route", hint);
  }
  const body = bodyOf(route.call, await textOf(request));
  return await controller.call(route.call, decoded(route.pattern.exec(line)?.[1] ?? ""), body, hungUp);
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** Reads an oversized body to its end too, or the client would see a broken pipe instead of the error. */
async function textOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes <= MAX_BODY_BYTES) chunks.push(chunk);
  }
  if (bytes <= MAX_BODY_BYTES) return Buffer.concat(chunks).toString();
  throw refusal("SIZE", `the body has ${bytes} bytes, and the limit is ${MAX_BODY_BYTES}`, "Send a smaller body.");
}

/** Ignores the content type, because `curl -d` labels every body as form data. */
function bodyOf(call: CallName, text: string): unknown {
  const schema = CONTROL_CALLS[call].body;
  const fields = Object.keys(schema.entries);
  const hint =
    fields.length === 0 ? "This call takes no body." : `Send a JSON object. Its fields: ${fields.join(", ")}.`;
  let value: unknown;
  try {
    value = text.trim() === "" ? {} : JSON.parse(text);
  } catch {
    throw refusal("REQUEST", "the body is not JSON", hint);
  }
  if (!isPlainObject(value)) throw refusal("REQUEST", "the body is not a JSON object", hint);
  const unknown = Object.keys(value as object).find((key) => !fields.includes(key));
  if (unknown !== undefined) throw refusal("REQUEST", `${call} has no field ${shown(unknown)}`, hint);
  const read = v.safeParse(schema, value);
  if (read.success) return read.output;
  const [issue] = read.issues;
  const key = String(issue.path?.[0].key);
  const field = `the field ${key}`;
  if (issue.input === undefined) throw refusal("REQUEST", `${field} is missing`, hint);
  // The error message doesn't mention JSON, because users of the `ctl` command see it too and never wrote any.
  throw refusal("REQUEST", `${field} is wrong: ${issue.message.slice(0, 200)}`, fieldHint(schema.entries, key) ?? hint);
}

function fieldHint(entries: v.ObjectEntries, key: string): string | undefined {
  const entry = entries[key];
  const text = entry && v.getDescription("wrapped" in entry ? (entry.wrapped as v.GenericSchema) : entry);
  return text && `${key}: ${text}.`;
}
