import type { PlannedService } from "../../model/plan.ts";
import { SERVICE_PORTS, type ServiceOptions } from "../../model/service.ts";
import { isNot, isPlainObject, type Read, readDuration, readFlag, refusal } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { isInnerPath, SERVICE_VALUES } from "../../plan/topology/service-values.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

const OPTIONS = [
  "program",
  "image",
  "args",
  "env",
  "files",
  "input",
  "ports",
  "state",
  "after",
  "ready",
  "readyWithin",
  "mayExit",
  "startedBySteps",
] as const;

/** Matches a valid service name. The name becomes a host name, and part of the names of Kubernetes objects. */
const NAME = /^[a-z]([a-z0-9-]{0,18}[a-z0-9])?$/;
/** The names that a service can't have, because nodes and the run's own helpers use them. */
const TAKEN = /^((validator|executor)-\d+|check|sender|receiver|runner)$/;

/** Adds a service. Its JSON settings go into the plan, and its functions stay with the scenario's code. */
export function addService(draft: Draft, name: string, options: ServiceOptions, at: Site): void {
  const call = `service(${shown(name)})`;
  const part = draft.part("services", at).child(asText(name));
  if (part.take(readServiceName(call, name, draft.customServices.has(name))) === undefined) return;
  const given = part.options(call, options, OPTIONS);
  const take = <T>(key: (typeof OPTIONS)[number], read: (call: string, value: unknown) => Read<T>) =>
    given[key] === undefined ? undefined : part.child(key).take(read(`${call} ${key}`, given[key]));

  const image = take("image", readImage);
  const planned: PlannedService = {
    name,
    program: part.child("program").take(readProgram(call, given.program)) ?? "",
    ...(image !== undefined && { image }),
    ports: take("ports", readPorts) ?? [],
    state: take("state", listOf("a path inside the service's folder", "data", isInnerPath)) ?? [],
    after: take("after", listOf("the name of a service or node", "database", isText)) ?? [],
    readyWithinMs: take("readyWithin", readDuration) ?? 60_000,
    ...(take("mayExit", readFlag) && { mayExit: true as const }),
    ...(take("startedBySteps", readFlag) && { startedBySteps: true as const }),
  };
  if (!part.child("ports").isRefused) take("ready", (ready, value) => readReadiness(ready, value, planned.ports));
  for (const key of ["args", "env", "files", "input"] as const) {
    if (typeof given[key] !== "function") take<unknown>(key, SERVICE_VALUES[key]);
  }
  draft.document.services = [...(draft.document.services ?? []), planned];
  draft.customServices.set(name, { ...given });
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function readServiceName(call: string, name: unknown, isKnown: boolean): Read<string> {
  if (!isText(name) || !NAME.test(name)) {
    const hint = "Use 1 to 20 lower-case letters, digits and inner dashes, and start with a letter.";
    return isNot(call, name, "a name for a service", hint, "NR-PLAN-NAME");
  }
  if (!isKnown && !TAKEN.test(name)) return { value: name };
  const message = isKnown ? `two services have the name ${name}` : `${call}: the run needs the name ${name} itself`;
  return refusal(message, "Choose another name.", "NR-PLAN-DUPLICATE");
}

function readProgram(call: string, value: unknown): Read<PlannedService["program"]> {
  if (isText(value)) return { value };
  const { of } = Object(value) as { readonly of?: unknown };
  if (isText(of)) return { value: { of } };
  const hint = 'Write program: "redis-server", a path, or { of: "validator-0" }. An image needs one too.';
  if (value === undefined) return refusal(`${call} has no program`, hint);
  return isNot(`${call} program`, value, "a program", hint);
}

function readImage(call: string, value: unknown): Read<string> {
  return isText(value) ? { value } : isNot(call, value, "the name of an image", 'Write a name such as "redis:7".');
}

function listOf(wanted: string, example: string, isValid: (item: unknown) => boolean) {
  return (call: string, value: unknown): Read<string[]> => {
    const hint = `Write a list such as ["${example}"].`;
    if (!Array.isArray(value)) return isNot(call, value, "a list", hint);
    const wrong = value.findIndex((item) => !isValid(item));
    return wrong === -1 ? { value: [...new Set<string>(value)] } : isNot(call, value[wrong], wanted, hint);
  };
}

function readPorts(call: string, value: unknown): Read<string[]> {
  const read = listOf("the name of a port; the run chooses the numbers", "http", isText)(call, value);
  if ("refusal" in read || read.value.length <= SERVICE_PORTS.length) return read;
  const message = `${call}: ${read.value.length} ports are too many, because a service has at most ${SERVICE_PORTS.length}`;
  return refusal(message, "List only the ports that others connect to.", "NR-PLAN-COUNT");
}

function readReadiness(call: string, value: unknown, ports: readonly string[]): Read<unknown> {
  if (typeof value === "function") return { value };
  const given = (isPlainObject(value) ? value : {}) as Readonly<Record<string, unknown>>;
  const { log, http, port = ports[0] } = given;
  const keys = Object.keys(given).toSorted().join();
  if (keys === "log" && (isText(log) || log instanceof RegExp)) return { value };
  const isRoute = (keys === "http" || keys === "http,port") && isText(http) && /^\/[!-~]*$/.test(http);
  if (!isRoute && keys !== "port") {
    const hint = 'Write { port: "db" }, { http: "/health" }, { log: /listening/ }, or a function that returns true.';
    return isNot(call, value, "a check for readiness", hint);
  }
  if (ports.length === 0) return refusal(`${call} needs a port, but the service has none`, 'Add ports: ["http"].');
  const reached = ports.slice(0, 2);
  if (isText(port) && reached.includes(port)) return { value };
  return isNot(call, port, "one of the service's first two ports", `Available: ${reached.join(", ")}.`);
}
