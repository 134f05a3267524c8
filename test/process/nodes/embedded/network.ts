import { type ChildProcess, spawn } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { type Look, waitFor } from "../../../../lib/core/wait.ts";
import { systemClock, wallNow } from "../../../../lib/host/machine/system-clock.ts";
import type { Binding, BoundNode } from "../../../../lib/model/backend/binding.ts";
import type { Genesis } from "../../../../lib/model/chain/types.ts";
import type { NodeClient, Transport } from "../../../../lib/model/node/node-client.ts";
import type { Json, Plan, PlannedNode } from "../../../../lib/model/plan.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { bindAlone } from "../../../support/node-kinds.ts";
import { pause } from "../../../support/pause.ts";
import { EXECUTABLE } from "../../../support/program.ts";

/** Ports that no backend assigns. */
const PORTS = { apiPort: 17_080, testingPort: 17_081, peerPort: 17_082 } as const;

export interface NetworkOptions {
  readonly validators?: number;
  readonly executors?: number;
  readonly layout?: "star" | "full";
  readonly wallets?: number;
  readonly slotMs?: number;
  readonly k?: number;
  readonly configPatch?: Json;
  /** The time from creating the network until slot 0, in ms. Use a large value to keep the chain from advancing. */
  readonly chainStartsIn?: number;
}

/** The exit code or signal of a process. */
export interface ProcessEnd {
  readonly code: number | null;
  readonly signal: string | null;
}

/** A node of a test network: its addresses, its files, and its process while it is running. */
export class TestNode {
  readonly planned: PlannedNode;
  readonly bound: BoundNode;
  readonly folder: string;
  readonly client: NodeClient;
  readonly #args: readonly string[];
  #process: ChildProcess | null = null;
  #ended: Promise<ProcessEnd> = Promise.resolve({ code: null, signal: null });
  /** The node's output, accumulated across restarts. */
  out = "";
  err = "";

  constructor(planned: PlannedNode, bound: BoundNode, folder: string, args: readonly string[]) {
    this.planned = planned;
    this.bound = bound;
    this.folder = folder;
    this.#args = args;
    this.client = referenceKind.program
      .attach(false)
      .connect(bound, patient(createUndiciTransport(bound, systemClock)));
  }

  get name(): string {
    return this.planned.name;
  }

  get pid(): number {
    return must(this.#process?.pid, `the pid of ${this.name}`);
  }

  get api(): string {
    return `http://${this.bound.host}:${this.bound.apiPort}`;
  }

  get testing(): string {
    return `http://${this.bound.host}:${this.bound.testingPort}`;
  }

  get store(): string {
    return join(this.folder, "state", "node.db");
  }

  start(): void {
    const child = spawn(EXECUTABLE, this.#args, { cwd: this.folder, stdio: ["ignore", "pipe", "pipe"], env: {} });
    this.#process = child;
    child.stdout.on("data", (chunk) => {
      this.out += chunk;
    });
    child.stderr.on("data", (chunk) => {
      this.err += chunk;
    });
    this.#ended = new Promise((resolve) => child.on("close", (code, signal) => resolve({ code, signal })));
  }

  /** Sends a signal and waits until the process ends. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<ProcessEnd> {
    this.#process?.kill(signal);
    return this.ended();
  }

  async ended(): Promise<ProcessEnd> {
    const end = await this.#ended;
    this.#process = null;
    return end;
  }

  async pause(): Promise<void> {
    await pause(must(this.#process?.pid, `${this.name}'s process`));
  }

  resume(): void {
    this.#process?.kill("SIGCONT");
  }

  async answers(): Promise<void> {
    await until(`${this.name} to answer`, async () => {
      try {
        await this.client.info({ timeoutMs: 1_000 });
        return { done: true, value: undefined };
      } catch (error) {
        return { done: false, seen: `${error}; it wrote ${this.err}` };
      }
    });
  }

  /** Edits the node's configuration file for its next start. */
  async configure(change: (config: Record<string, unknown>) => unknown): Promise<void> {
    const path = join(this.folder, "node.json");
    await writeFile(path, JSON.stringify(change(JSON.parse(await readFile(path, "utf8")))));
  }
}

export interface TestNetwork {
  readonly plan: Plan;
  readonly genesis: Genesis;
  readonly nodes: readonly TestNode[];
}

/** Multiplies the timeouts by six, because nodes may be slow on a busy machine. */
export function patient(transport: Transport): Transport {
  return {
    request: (request) => transport.request({ ...request, timeoutMs: 6 * request.timeoutMs }),
    close: () => transport.close(),
  };
}

let networks = 0;

/** Creates a network's files and clients without starting a node. Removes everything when the test ends. */
export async function layOut(t: TestContext, options: NetworkOptions = {}): Promise<TestNetwork> {
  const root = await mkdtemp(join(tmpdir(), "nomos-run-test-"));
  const nodes: TestNode[] = [];
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await Promise.all(nodes.map((node) => node.client.close()));
    await rm(root, { recursive: true, force: true });
  });

  const plan = planOf(options);
  const network = networks++;
  const binding: Binding = {
    runId: "test",
    chainStartMs: wallNow() + (options.chainStartsIn ?? 500),
    nodes: plan.topology.nodes.map(({ name }, i) => ({ name, host: loopback(network, i), ...PORTS })),
  };
  const genesis = referenceKind.chain.genesis(plan);
  const prepared = await referenceKind.program.prepare({ plan, runId: binding.runId });
  const { render } = await bindAlone(prepared, binding, genesis);
  for (const [i, planned] of plan.topology.nodes.entries()) {
    const { files, args } = render(planned);
    const folder = join(root, planned.name);
    await mkdir(folder, { recursive: true });
    for (const file of files) await writeFile(join(folder, file.path), file.content);
    nodes.push(new TestNode(planned, binding.nodes[i] as BoundNode, folder, args));
  }
  return { plan, genesis, nodes };
}

/** Starts every node and waits until all answer and have their planned peers. */
export async function boot({ nodes }: TestNetwork): Promise<void> {
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.answers()));
  await Promise.all(nodes.map((node) => hasPeers(node, node.planned.neighbours.length)));
}

export async function hasPeers(node: TestNode, count: number): Promise<void> {
  await until(`${count} peers at ${node.name}`, async () => {
    const { peers } = await node.client.networkInfo();
    return peers === count ? { done: true, value: undefined } : { done: false, seen: `${peers}` };
  });
}

/** Waits until the node's chain has this height. */
export async function reaches(node: TestNode, height: number): Promise<void> {
  await until(`height ${height} at ${node.name}`, async () => {
    const info = await node.client.info();
    return info.height >= height ? { done: true, value: undefined } : { done: false, seen: `height ${info.height}` };
  });
}

export function until<T>(what: string, look: () => Promise<Look<T>>, timeoutMs = 60_000): Promise<T> {
  return waitFor({ clock: systemClock, what, timeoutMs, intervalMs: 20, look });
}

/** Returns an address that other test processes don't use, derived from this process's id. */
function loopback(network: number, node: number): string {
  const place = process.pid % 15_000;
  return `127.${200 + Math.floor(place / 300)}.${(place % 300) >> 1}.${2 + (place % 2) * 126 + network * 8 + node}`;
}

function planOf({ validators = 2, executors = 0, layout = "star", ...options }: NetworkOptions): Plan {
  const names = [
    ...Array.from({ length: validators }, (_, i) => ({ name: `validator-${i}`, role: "validator" as const })),
    ...Array.from({ length: executors }, (_, i) => ({ name: `executor-${i}`, role: "executor" as const })),
  ];
  const hub = must(names[0], "the first node").name;
  const neighboursOf = (own: string) =>
    names.map(({ name }) => name).filter((name) => name !== own && (layout === "full" || name === hub || own === hub));
  const patch = options.configPatch;
  return {
    v: 1,
    name: "test",
    seed: "test",
    profile: "fast",
    deployer: "local",
    nodeKind: "reference",
    durationMs: 1_000,
    timeScale: 1,
    // This k is large enough for nodes to converge, however long a slow machine delays them.
    consensus: { slotMs: options.slotMs ?? 250, k: options.k ?? 1_000, f: 0.9, tieBreak: "smaller-id" },
    topology: {
      layout,
      nodes: names.map((node, index) => ({
        ...node,
        index,
        stake: 1_000,
        neighbours: neighboursOf(node.name),
        ...(patch === undefined ? {} : { configPatch: patch }),
      })),
    },
    wallets: { count: options.wallets ?? 2, totalFunds: 100 * (options.wallets ?? 2) },
    da: null,
    workloads: [],
    expectations: [],
  };
}
