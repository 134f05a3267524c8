import { deriveBytes } from "../../core/random.ts";
import type { BoundNode } from "../../model/binding.ts";

/** Addresses that a run may take. Creating the networks reserves them. */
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
/**
 * Number of ports per cell; two are published for each node. The cells end where the kernel's ephemeral range begins.
 */
const CELL_PORTS = 512;
const FIRST_PORT = 20_096;
const CELLS = (32_768 - FIRST_PORT - 384) / CELL_PORTS;
/** First host number of nodes; the engine uses the subnet's first address. */
const FIRST_HOST = 10;

/** Largest number of nodes in a run, limited by the addresses of a /24. */
export const MOST_NODES = 240;

/** First of a node's three ports in its container: the real node's default. */
const API_PORT = 18_080;

/**
 * Yields subnets and published ports in the order in which a run tries them. Both belong to the same cell, so a run
 * that gets the subnets also has the ports.
 */
export function* candidatesOf(runId: string, names: readonly string[], host: string): Generator<Candidate> {
  const first = new DataView(deriveBytes(runId, "addresses").buffer).getUint32(0);
  for (let i = 0; i < CELLS; i++) {
    const cell = (first + i) % CELLS;
    const peers = `${SUBNETS}.${2 * cell}`;
    const ports = FIRST_PORT + cell * CELL_PORTS;
    yield {
      peers: `${peers}.0/24`,
      control: `${SUBNETS}.${2 * cell + 1}.0/24`,
      nodes: names.map((name, n) => ({
        name,
        host: `${peers}.${FIRST_HOST + n}`,
        apiPort: API_PORT,
        testingPort: API_PORT + 1,
        peerPort: API_PORT + 2,
        reach: { host, apiPort: ports + 2 * n, testingPort: ports + 2 * n + 1 },
      })),
    };
  }
}

/** Returns the address that the engine's machine has in one of a candidate's subnets. */
export function gatewayOf(subnet: string): string {
  return subnet.replace(/0\/24$/, "1");
}
