import { must } from "../../core/errors.ts";
import type { Address, BoundNode } from "../../model/backend/binding.ts";
import { type Plan } from "../../model/plan.ts";
import { addressHash } from "../local/addresses.ts";

/** A set of addresses for a run to try. The run reserves it by creating the two networks. */
export interface Candidate {
  /** Subnet of the network that nodes share. */
  readonly peers: string;
  /** Subnet of the network through which the runner reaches nodes. */
  readonly control: string;
  readonly nodes: readonly BoundNode[];
}

/**
 * 198.19.0.0/16 is half of the range that RFC 2544 reserves for tests of network equipment. Real networks don't use it,
 * and Docker doesn't assign it by itself.
 */
const SUBNETS = "198.19";
/** Each run gets a range ("cell") of this many host ports, two per node, below the kernel's ephemeral range. */
const CELL_PORTS = 512;
const FIRST_PORT = 20_096;
const CELLS = (32_768 - FIRST_PORT - 384) / CELL_PORTS;
/** Exported projects have cells of their own, with ports below those of local runs. */
const FIRST_EXPORT_PORT = 11_776;
const EXPORT_CELLS = 12;
/** Host number of the first node. The engine uses the subnet's first address. */
const FIRST_HOST = 10;

/** Maximum number of nodes in a run, limited by the size of a /24 subnet. */
export const MOST_NODES = 240;

/** The first of a node's three ports inside its container. It is the real node's default API port. */
const API_PORT = 18_080;

/**
 * Yields subnets and published ports in the order in which a run tries them. Both belong to the same cell, so a run
 * that gets the subnets also has the ports.
 */
export function* candidatesOf(runId: string, names: readonly string[], host: string): Generator<Candidate> {
  const first = addressHash(runId);
  for (let i = 0; i < CELLS; i++) {
    const cell = (first + i) % CELLS;
    yield candidateAt(2 * cell, { host, port: FIRST_PORT + cell * CELL_PORTS }, names);
  }
}

/** Returns the addresses of an exported project. It reserves nothing, so they are from a range that runs never use. */
export function exportAddresses(runId: string, names: readonly string[]): Candidate {
  const cell = addressHash(runId) % EXPORT_CELLS;
  return candidateAt(2 * (CELLS + cell), { host: "127.0.0.1", port: FIRST_EXPORT_PORT + cell * CELL_PORTS }, names);
}

/**
 * Returns the subnets and node addresses that a run tries to reserve.
 * @param subnet the third octet of the subnet that nodes share; the runner's subnet has the next octet
 */
function candidateAt(subnet: number, { host, port }: Address, names: readonly string[]): Candidate {
  return {
    peers: `${SUBNETS}.${subnet}.0/24`,
    control: `${SUBNETS}.${subnet + 1}.0/24`,
    nodes: names.map((name, n) => ({
      name,
      host: `${SUBNETS}.${subnet}.${FIRST_HOST + n}`,
      apiPort: API_PORT,
      testingPort: API_PORT + 1,
      peerPort: API_PORT + 2,
      reach: { host, apiPort: port + 2 * n, testingPort: port + 2 * n + 1 },
    })),
  };
}

/** Returns provisional addresses, so that node configurations can be rendered before anything is reserved. */
export function draftAddresses(runId: string, { topology }: Plan): Candidate {
  const names = topology.nodes.map(({ name }) => name);
  const [first] = candidatesOf(runId, names, "127.0.0.1");
  return must(first, "a first candidate");
}

/** Returns the Docker host's address in one of a candidate's subnets. */
export function gatewayOf(subnet: string): string {
  return subnet.replace(/0\/24$/, "1");
}
