import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { CodedError, errorText, must } from "../../core/errors.ts";
import { asDialled, type Binding, boundNode } from "../../model/backend/binding.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import type { PlannedService } from "../../model/plan.ts";
import { endpointAt, SERVICE_PORTS, type ServiceContext } from "../../model/service.ts";
import { available } from "../../plan/nearest.ts";
import type { Read } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { SERVICE_VALUES } from "../../plan/topology/service-values.ts";
import type { Run } from "../run.ts";

const MOST_SETTINGS_BYTES = 2 ** 20;

/** The files and the command of a service. */
export interface RenderedService extends RenderedNode {
  /** The text that its standard input gets after each start; null if it takes no input. */
  readonly input: string | null;
}

/** Calls the functions of a service's declaration. @throws CodedError NR-SERVICE-USE, with the declaration's line */
export async function renderService(
  run: Run,
  service: PlannedService,
  binding: Binding,
  program: RenderedNode["program"],
): Promise<RenderedService> {
  const { name, state } = service;
  const code = must(run.customs.services?.get(name), `the service ${name}`);
  const context = contextOf(run, service, binding);
  const valueOf = <T>(key: keyof typeof SERVICE_VALUES, reader: (call: string, value: unknown) => Read<T>): T => {
    const given = code[key];
    const read = reader(key, typeof given === "function" ? (given(context) ?? null) : given);
    if ("refusal" in read) throw new CodedError("NR-SERVICE-USE", read.refusal.message, { hint: read.refusal.hint });
    return read.value;
  };
  try {
    const args = valueOf("args", SERVICE_VALUES.args);
    const env = valueOf("env", SERVICE_VALUES.env);
    const input = valueOf("input", SERVICE_VALUES.input);
    const files = await Promise.all(
      Object.entries(valueOf("files", SERVICE_VALUES.files)).map(async ([path, content]) => ({
        path,
        content: content instanceof URL ? await readFile(content) : content,
      })),
    );
    const texts = files.map(({ path, content }) => ({ [basename(path)]: settingsText(content) }));
    await run.keepSecretsOf?.([args, args.join(" "), env, input, texts]);
    return { program, args, env, files, state, input, ...(input !== null && { takesInput: true as const }) };
  } catch (cause) {
    const hint = (cause instanceof CodedError && cause.hint) || "Correct its args, env, files or input.";
    throw new CodedError("NR-SERVICE-USE", `${titleOf(run, name)} can't be set up: ${errorText(cause)}`, {
      hint,
      cause,
    });
  }
}

/** Returns the text of a file that may hold settings. A large file is a program or a database. */
function settingsText(content: string | Uint8Array): string {
  return content.length > MOST_SETTINGS_BYTES ? "" : Buffer.from(content).toString().trim();
}

/** Names a service in an error, with the line of its declaration. */
export function titleOf({ sources }: Run, name: string): string {
  const at = sources.at(`services.${name}`);
  return `the service ${name}${at === undefined ? "" : ` (${basename(at)})`}`;
}

function contextOf({ plan, nodeKind }: Run, service: PlannedService, binding: Binding): ServiceContext {
  const boundTo = (name: string) => boundNode({ nodes: binding.services ?? [] }, name);
  const own = boundTo(service.name);
  const nodes = binding.nodes.map(asDialled).map(({ name, host, apiPort }) => ({ name, ...endpointAt(host, apiPort) }));
  return {
    host: own.host,
    // In a container, listen on all interfaces, because the runner and the nodes reach the service at different
    // addresses.
    listen: own.listen ?? (own.reach ? "0.0.0.0" : own.host),
    ports: Object.fromEntries(service.ports.map((port) => [port, own[portField(service, port)]])),
    nodes: [must(nodes[0], "a first node"), ...nodes.slice(1)],
    node: (name) => named("node", name, nodes),
    service(name, port) {
      const field = portField(named("service", name, plan.services), port);
      return endpointAt(asDialled(boundTo(name)).host, boundTo(name)[field]);
    },
    wallet(name) {
      named("wallet", name, plan.wallets.named);
      const wallets = must(nodeKind.chain?.namedWallets?.(plan), "the named wallets");
      return { publicKey: wallets.keyOf(name), secretKey: must(wallets.secretOf?.(name), "a wallet's secret key") };
    },
    plan: structuredClone(plan),
    chainStartMs: binding.chainStartMs,
  };
}

/** Returns the field of a service's addresses that has one of its ports. @throws CodedError NR-SERVICE-USE */
export function portField({ name, ports }: PlannedService, port = ports[0]): (typeof SERVICE_PORTS)[number] {
  if (port === undefined)
    throw new CodedError("NR-SERVICE-USE", `${name} has no ports`, { hint: 'Add ports: ["http"].' });
  const field = SERVICE_PORTS[ports.indexOf(port)];
  if (field) return field;
  throw new CodedError("NR-SERVICE-USE", `${name} has no port ${shown(port)}`, {
    hint: available(asText(port), ports),
  });
}

/** Finds a part of the plan by the name that a user gave. @throws CodedError NR-SERVICE-USE */
export function named<Item extends { readonly name: string }>(
  noun: string,
  name: string,
  all: readonly Item[] = [],
): Item {
  const found = all.find((item) => item.name === name);
  if (found) return found;
  const names = all.map((item) => item.name);
  const hint = names.length > 0 ? available(asText(name), names) : `Add .${noun}(${shown(name)}, ...) to the scenario.`;
  throw new CodedError("NR-SERVICE-USE", `the plan has no ${noun} ${shown(name)}`, { hint });
}
