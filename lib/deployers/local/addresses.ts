import { CodedError } from "../../core/errors.ts";
import { deriveBytes } from "../../core/random.ts";
import type { Address, BoundNode } from "../../model/backend/binding.ts";

/** A set of addresses for a run to try. The run gets them if it can listen on every address in `locks`. */
export interface Candidate {
  /** The run listens on these addresses until it ends, so that no other run picks the same set. */
  readonly locks: readonly Address[];
  readonly nodes: readonly BoundNode[];
}

/** Ports per node: API server, testing server and peer transport. */
const PORTS_PER_NODE = 3;

/**
 * The number of addresses in a block, 127.x.y.0/20. A run locks the block by listening on its first usable address, and
 * nodes use the rest.
 */
const BLOCK_SIZE = 4096;
/** Number of blocks in 127.0.0.0/8. Runs skip the first (localhost, DNS resolvers) and the last (broadcast). */
const BLOCKS = 2 ** 24 / BLOCK_SIZE;
/** Number of blocks to try before the next set of ports. Two runs pick the same first block with probability 1/4094. */
const BLOCKS_TRIED = 8;

/**
 * The first port of each set, in the order they are tried. All are below the kernel's ephemeral range, so no outgoing
 * connection can take a stopped node's port. 18080 is the real node's default API port.
 */
const PORT_SETS = Array.from({ length: 16 }, (_, i) => 18_080 + 100 * i);

/** Maximum number of nodes in an address block. */
export const MOST_NODES_IN_BLOCK = BLOCK_SIZE - 3;

/** The address of all nodes on systems that have only one loopback address. */
const LOCALHOST = "127.0.0.1";
/** Ports are reserved in ranges ("cells") of this size. A run locks a cell by listening on its first port. */
const CELL_PORTS = 128;
const FIRST_CELL_PORT = 20_096;
const CELLS = (32_768 - FIRST_CELL_PORT) / CELL_PORTS;
const NODES_PER_CELL = Math.floor((CELL_PORTS - 1) / PORTS_PER_NODE);

/**
 * Yields candidates for Linux: each node has its own address, in a block chosen by the run's id, and all nodes use the
 * same ports.
 */
export function* loopbackCandidates(runId: string, names: readonly string[]): Generator<Candidate> {
  if (names.length > MOST_NODES_IN_BLOCK) throw tooMany(names.length, MOST_NODES_IN_BLOCK);
  const first = addressHash(runId);
  for (const port of PORT_SETS) {
    for (let i = 0; i < BLOCKS_TRIED; i++) {
      const base = (1 + ((first + i) % (BLOCKS - 2))) * BLOCK_SIZE;
      yield {
        locks: [{ host: loopback(base + 1), port }],
        nodes: names.map((name, n) => bound(name, loopback(base + 2 + n), port)),
      };
    }
  }
}

/** Yields candidates for systems that have only 127.0.0.1: fixed ports, in cells chosen by the run's id. */
export function* portCandidates(runId: string, names: readonly string[]): Generator<Candidate> {
  const needed = Math.ceil(names.length / NODES_PER_CELL);
  const groups = Math.floor(CELLS / needed);
  if (groups === 0) throw tooMany(names.length, CELLS * NODES_PER_CELL);
  const first = addressHash(runId);
  for (let i = 0; i < groups; i++) {
    const port = FIRST_CELL_PORT + ((first + i) % groups) * needed * CELL_PORTS;
    yield {
      locks: Array.from({ length: needed }, (_, cell) => ({ host: LOCALHOST, port: port + cell * CELL_PORTS })),
      nodes: names.map((name, n) => {
        const cell = Math.floor(n / NODES_PER_CELL);
        return bound(name, LOCALHOST, port + cell * CELL_PORTS + 1 + (n % NODES_PER_CELL) * PORTS_PER_NODE);
      }),
    };
  }
}

/** The candidates for this system's loopback interface, and the largest network that they allow. */
export const SYSTEM_ADDRESSES =
  process.platform === "linux"
    ? { candidates: loopbackCandidates, mostNodes: MOST_NODES_IN_BLOCK }
    : { candidates: portCandidates, mostNodes: CELLS * NODES_PER_CELL };

/**
 * Returns the host of the relay in front of a node's ports: the matching address in the other half of the run's block.
 * Only Linux has such addresses.
 */
export function gateHost(host: string): string {
  const n = host.split(".").reduce((sum, byte) => ((sum << 8) | Number(byte)) & 0xff_ff_ff, 0);
  return loopback(n ^ (BLOCK_SIZE / 2));
}

export function listenAddresses(node: BoundNode): readonly Address[] {
  return [node.apiPort, node.testingPort, node.peerPort].map((port) => ({ host: node.host, port }));
}

function bound(name: string, host: string, port: number): BoundNode {
  return { name, host, apiPort: port, testingPort: port + 1, peerPort: port + 2 };
}

/** Returns the n-th address of 127.0.0.0/8 in dotted form. */
function loopback(n: number): string {
  return `127.${n >> 16}.${(n >> 8) & 255}.${n & 255}`;
}

export function addressHash(runId: string): number {
  return new DataView(deriveBytes(runId, "addresses").buffer).getUint32(0);
}

function tooMany(asked: number, most: number): CodedError {
  return new CodedError("NR-LOCAL-NODES", `${asked} nodes are too many: this machine has addresses for only ${most}`, {
    hint: `Use at most ${most} nodes.`,
  });
}
