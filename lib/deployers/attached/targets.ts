import { attachError, optionError, valueError } from "../../core/refusals.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { Plan } from "../../model/plan.ts";
import { didYouMean } from "../../plan/nearest.ts";

/** Node addresses from the command line. */
export interface Targets {
  readonly nodes: readonly BoundNode[];
  /** Nodes whose testing server has no known address. */
  readonly withoutTesting: readonly string[];
}

/**
 * Parses `--node NAME=URL` and `--testing NAME=PORT`.
 * @throws CodedError NR-CLI-VALUE, NR-CLI-OPTION
 */
export function readTargets(nodes: readonly string[], testing: readonly string[]): Targets {
  const urls = pairs("--node", nodes, "validator-0=http://127.0.0.1:18080");
  const ports = pairs("--testing", testing, "validator-0=18081");
  for (const [name, written] of ports) {
    if (!urls.has(name)) {
      throw optionError(
        `--testing ${name}=${written} names a node that has no --node address`,
        `Give the node an address with --node. These nodes have one: ${[...urls.keys()].join(", ")}.`,
      );
    }
  }
  const bound = [...urls].map(([name, written]): BoundNode => {
    const { port, ...place } = readUrl(name, written);
    const testingPort = ports.get(name);
    // Without a testing port, fall back to the API port, which simply rejects testing requests.
    return { name, ...place, apiPort: port, testingPort: readPort(name, testingPort) ?? port, peerPort: port };
  });
  for (const node of bound) {
    const first = bound.find(
      ({ host, apiPort, apiUrl }) => host === node.host && apiPort === node.apiPort && apiUrl === node.apiUrl,
    );
    if (first === node) continue;
    const hint = "Each node needs its own address: a node compared with itself always agrees.";
    throw optionError(`--node ${node.name} has the address of ${first?.name}`, hint);
  }
  return { nodes: bound, withoutTesting: [...urls.keys()].filter((name) => !ports.has(name)) };
}

/** @throws CodedError NR-ATTACH-NETWORK unless exactly the plan's nodes have addresses */
export function checkTargets(targets: readonly BoundNode[], { topology }: Plan): void {
  const planned = topology.nodes.map(({ name }) => name);
  const unknown = targets.map(({ name }) => name).filter((name) => !planned.includes(name));
  const missing = planned.filter((name) => !targets.some((target) => target.name === name));
  const [firstUnknown] = unknown;
  if (firstUnknown !== undefined) {
    throw attachError(
      `the plan has no node named ${unknown.join(", ")}`,
      `${didYouMean(firstUnknown, planned)}Its nodes are ${planned.join(", ")}.`,
    );
  }
  if (missing.length === 0) return;
  throw attachError(
    `${missing.length} of the plan's ${planned.length} nodes have no address: ${missing.join(", ")}`,
    `Give each one an address: --node ${missing[0]}=http://HOST:PORT.`,
  );
}

function pairs(flag: string, written: readonly string[], example: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const text of written) {
    const equals = text.indexOf("=");
    const name = text.slice(0, Math.max(0, equals));
    if (equals < 1 || equals === text.length - 1) {
      throw valueError(`${flag} ${text} must have the form NAME=VALUE`, `Write ${flag} ${example}.`);
    }
    if (found.has(name)) throw optionError(`${flag} names ${name} twice`, "Give each node once.");
    found.set(name, text.slice(equals + 1));
  }
  return found;
}

function readUrl(name: string, written: string): { host: string; port: number; apiUrl?: string } {
  const example = `Write --node ${name}=http://HOST:PORT.`;
  if (!URL.canParse(written)) throw valueError(`the address of ${name} is not a URL`, example);
  const url = new URL(written);
  if (url.username !== "" || url.password !== "")
    throw valueError(`the address of ${name} must not contain a user name or password`, example);
  if (!/^https?:$/.test(url.protocol) || url.search !== "" || url.hash !== "")
    throw valueError(`the address of ${name} must be an http or https URL without a query or fragment`, example);
  const isSecure = url.protocol === "https:";
  const prefix = url.pathname.replace(/\/+$/, "");
  return {
    // URLs put IPv6 addresses in brackets, which aren't part of the address.
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: url.port === "" ? (isSecure ? 443 : 80) : Number(url.port),
    ...((isSecure || prefix !== "") && { apiUrl: url.origin + prefix }),
  };
}

function readPort(name: string, written: string | undefined): number | undefined {
  if (written === undefined) return undefined;
  const port = /^\d{1,5}$/.test(written) ? Number(written) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw valueError(
    `--testing ${name}=${written} has an invalid port`,
    "Give a port from 1 to 65535 on the host of --node.",
  );
}
