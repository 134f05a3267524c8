/**
 * One of the programs that bench/load.ts compares. Each runs in a new process because earlier work changes how well
 * code is compiled and how large the heap is. A sender prints "ready" when it is warm. For each line of input it then
 * sends for that many ms and prints its exchanges per second. The other programs print their results as JSON.
 *
 * usage: node bench/load-programs.ts bare|inline|ahead --port P
 *        node bench/load-programs.ts sink|body
 *        node bench/load-programs.ts timer|open [--port P] --seconds S --rate R
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { Pool } from "undici";
import { randomStream } from "../lib/core/random.ts";
import { waitFor } from "../lib/core/wait.ts";
import { systemClock } from "../lib/host/machine/system-clock.ts";
import { startSigningAhead } from "../lib/host/sign-ahead/sign-ahead.ts";
import type { RunningNode } from "../lib/model/backend/cluster.ts";
import { fastBlake2b } from "../lib/model/chain/blake2b.ts";
import { writeRequest } from "../lib/model/chain/http/route.ts";
import { ROUTES } from "../lib/model/chain/http/routes.ts";
import type { HeadChange, SeenBlock } from "../lib/model/feed.ts";
import type { RunContext } from "../lib/model/run-context.ts";
import type { SignAhead, Wallet } from "../lib/model/sign-ahead.ts";
import { createNodeClient } from "../lib/nodes/client/node-client.ts";
import { createUndiciTransport } from "../lib/nodes/client/undici-transport.ts";
import { referenceKind } from "../lib/nodes/embedded/kind.ts";
import { BlockTree } from "../lib/runner/feed/block-tree.ts";
import { offerTx } from "../lib/workloads/traffic/offer.ts";
import { Lane } from "../lib/workloads/traffic/transactions/lane.ts";
import { transactions } from "../lib/workloads/traffic/transactions/transactions.ts";
import { componentOf, planOf } from "../test/support/recording.ts";
import { walletsWithoutChain } from "../test/support/wallets.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    port: { type: "string", default: "0" },
    seconds: { type: "string", default: "5" },
    rate: { type: "string", default: "1000" },
  },
});
const PORT = Number(values.port);
const MS = 1_000 * Number(values.seconds);
const RATE = Number(values.rate);
/** Number of warm-up exchanges, during which V8 is still optimising the program. */
const WARM_UP = 70_000;
/** Must match the value in nomos-run's own HTTP transport. */
const CONNECTIONS = 32;
/** Number of transactions in flight when there is no fixed rate. */
const IN_FLIGHT = 64;
/** Number of wallets that the generator uses when there is no fixed rate. */
const ROWS = 1_000;
/**
 * The number of presigned transfers that a sender may use. The worker signs twice as many, because it wakes up when
 * half are used, and it must stay asleep during the measurement.
 */
const STOCK = WARM_UP;
const never = new AbortController().signal;

/** Reads each request in full, and responds like a node that accepts every transaction. */
function serveSink(): void {
  const server = createServer((request, response) => {
    request.on("data", () => undefined);
    request.on("end", () => response.writeHead(200, { "content-type": "application/json" }).end("null"));
  });
  server.listen(0, "127.0.0.1", () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`));
  process.stdin.on("end", () => server.close()).resume();
}

/** Runs `work` with the sink server standing in for a node. */
async function withNode<T>(work: (node: RunningNode) => Promise<T>): Promise<T> {
  const plan = planOf({ validators: 1, executors: 0 });
  const bound = { name: "validator-0", host: "127.0.0.1", apiPort: PORT, testingPort: PORT, peerPort: PORT };
  const client = createNodeClient(bound.name, createUndiciTransport(bound, systemClock));
  try {
    return await work({ planned: plan.topology.nodes[0], client } as RunningNode);
  } finally {
    await client.close();
  }
}

/** Hooks that run before and after a sender's timed work. */
interface Around {
  /** Waits until there are transactions to send. */
  readonly before?: () => Promise<void>;
  readonly afterwards?: () => void;
}

/** For each duration read from standard input, sends concurrently and as fast as possible for that long. */
async function sendWhenTold(send: (n: number) => Promise<unknown>, around: Around = {}): Promise<void> {
  let n = 0;
  const sideBySide = (more: () => boolean) =>
    Promise.all(
      Array.from({ length: IN_FLIGHT }, async () => {
        while (more()) await send(n++);
      }),
    );
  await around.before?.();
  await sideBySide(() => n < WARM_UP);
  await around.before?.();
  process.stdout.write("ready\n");
  for await (const line of createInterface(process.stdin)) {
    const [first, began] = [n, systemClock.now()];
    const until = began + Number(line);
    await sideBySide(() => systemClock.now() < until);
    const perSecond = (1_000 * (n - first)) / (systemClock.now() - began);
    around.afterwards?.();
    process.stdout.write(`${perSecond}\n`);
  }
}

/** Returns request bodies with signed transactions. */
function bodiesOf(count: number): (string | Uint8Array)[] {
  return walletsWithoutChain("bench", count).map((wallet) => {
    const { signed } = new Lane(wallet).next({ n: 0, intended: 0 });
    return writeRequest(ROUTES.submit, signed).body ?? "";
  });
}

async function bareLoop(): Promise<void> {
  const bodies = bodiesOf(1_000);
  const pool = new Pool(`http://127.0.0.1:${PORT}`, { connections: CONNECTIONS });
  const headers = { "content-type": "application/json" };
  await sendWhenTold(async (n) => {
    const body = bodies[n % bodies.length] as string | Uint8Array;
    const answer = await pool.request({ method: "POST", path: ROUTES.submit.path, headers, body });
    await answer.body.text();
  });
  await pool.close();
}

/** Sends as the generator does, by taking each wallet's next transfer and submitting it to the node. */
async function generator(node: RunningNode, ahead?: SignAhead, around?: Around): Promise<void> {
  const lanes = walletsWithoutChain("bench", ROWS).map(
    (wallet, row) => new Lane(wallet, ahead && ((n) => ahead.take(row, n))),
  );
  const ctx = contextOf(node, []);
  const random = ctx.random("nodes");
  await sendWhenTold(async (n) => {
    const lane = lanes[n % lanes.length] as Lane;
    const transfer = lane.next({ n, intended: 0 });
    transfer.height = n;
    lane.forget(n);
    const quiet = { submitting: () => undefined, refused: () => undefined };
    await offerTx(ctx, random, { tx: transfer.signed, ...quiet }, never);
  }, around);
}

/** Sends transfers that the worker has already signed. The worker sleeps meanwhile. */
async function generatorWithStock(node: RunningNode): Promise<void> {
  const ahead = startSigningAhead(walletsWithoutChain("bench", ROWS), (2 * STOCK) / ROWS);
  const before = () =>
    waitFor({
      clock: systemClock,
      what: "the stock to be signed",
      timeoutMs: 120_000,
      intervalMs: 50,
      look: () =>
        ahead.waiting >= 2 * STOCK - IN_FLIGHT
          ? { done: true, value: undefined }
          : { done: false, seen: `${ahead.waiting} are` },
    });
  const afterwards = () => {
    if (ahead.waiting <= STOCK) throw new Error("the signed transfers ran out, so the figure would be wrong");
  };
  try {
    await generator(node, ahead, { before, afterwards });
  } finally {
    await ahead.close();
  }
}

/** Runs a loop that only waits for timers, and returns how late each iteration was, in ms. */
async function timerLoop(): Promise<readonly number[]> {
  const lags: number[] = [];
  process.stdout.write("ready\n");
  await once(process.stdin, "data");
  const from = systemClock.now();
  for (let n = 0; (n * 1_000) / RATE < MS; n++) {
    const intended = from + (n * 1_000) / RATE;
    const early = intended - systemClock.now();
    if (early > 0) await new Promise((resolve) => setTimeout(resolve, early));
    lags.push(Math.max(0, systemClock.now() - intended));
  }
  return lags;
}

/** Runs the workload at a fixed rate, on a chain that includes all accepted transactions in a block once a second. */
async function openLoop(node: RunningNode) {
  const chain = new InstantChain();
  const counts = { planned: 0, sent: 0, missed: 0 };
  const lags: number[] = [];
  const seen = new Set<number>();
  const ctx = contextOf(node, walletsWithoutChain("bench", 6 * RATE), chain, {
    emit(type, data) {
      const event = data as { n: number; tx: string; intended: number };
      if (type === "tx.planned") counts.planned++;
      if (type === "tx.missed") counts.missed++;
      if (type === "tx.accepted") chain.take(event.tx);
      if (type !== "tx.submitted" || seen.has(event.n)) return;
      seen.add(event.n);
      counts.sent++;
      lags.push(Math.max(0, systemClock.now() - event.intended));
    },
  });
  const workload = transactions.create(componentOf("transactions", { rate: RATE, per: "second" }), ctx.plan);
  process.stdout.write("begins\n");
  const blocks = setInterval(() => chain.makeBlock(), 1_000);
  await workload.start(ctx);
  clearInterval(blocks);
  return { ...counts, lags };
}

/** A block feed without nodes. */
class InstantChain {
  readonly #subscribers = new Set<(change: HeadChange) => void>();
  readonly #tree = new BlockTree({ id: "b0", parent: "", height: 0, slot: 0, txs: [], messages: [] });
  #pending: string[] = [];

  head(): SeenBlock {
    return this.#tree.head();
  }

  txDepth(tx: string): number | undefined {
    return this.#tree.txDepth(tx);
  }

  subscribe(told: (change: HeadChange) => void): () => void {
    this.#subscribers.add(told);
    return () => this.#subscribers.delete(told);
  }

  take(tx: string): void {
    this.#pending.push(tx);
  }

  makeBlock(): void {
    const parent = this.head();
    const height = parent.height + 1;
    const block = { id: `b${height}`, parent: parent.id, height, slot: height, txs: this.#pending, messages: [] };
    this.#pending = [];
    this.#tree.add(block);
    this.#tree.moveHead(block.id);
    for (const told of this.#subscribers) told({ removed: [], added: [block] });
  }
}

function contextOf(
  node: RunningNode,
  wallets: readonly Wallet[],
  feed = new InstantChain(),
  events: RunContext["events"] = { emit: () => undefined },
): RunContext {
  const plan = planOf({ validators: 1, executors: 0 }, { workloads: [] });
  return {
    plan,
    nodeKind: referenceKind,
    clock: systemClock,
    chainStart: 0,
    // A getter, so that the time starts only once the workload has its wallets. Creating thousands of keys takes
    // seconds.
    get driveEnds() {
      return systemClock.now() + MS;
    },
    cluster: { running: () => [node] },
    feed,
    wallets,
    events,
    signal: never,
    signAhead: startSigningAhead,
    random: (name: string) => randomStream("bench", name),
  } as unknown as RunContext;
}

const PROGRAMS: Readonly<Record<string, () => Promise<unknown>>> = {
  async sink() {
    serveSink();
  },
  timer: timerLoop,
  open: () => withNode(openLoop),
  bare: bareLoop,
  async body() {
    return Buffer.from(bodiesOf(1)[0] ?? "").toString("utf8");
  },
  inline: () => withNode((node) => generator(node)),
  ahead: () => withNode(generatorWithStock),
};

const program = PROGRAMS[positionals[0] ?? ""];
if (!program) throw new Error(`the first argument must be one of ${Object.keys(PROGRAMS).join(", ")}`);
await fastBlake2b;
const found = await program();
if (found !== undefined) process.stdout.write(`${JSON.stringify(found)}\n`);
