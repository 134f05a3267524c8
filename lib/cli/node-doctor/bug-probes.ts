/** Provokes each known bug that a few requests can show, on the small network of `doctor`. */

import { CodedError, must } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import { findingOf } from "../../expectations/odd-requests.ts";
import { ZERO_ID } from "../../model/chain/types.ts";
import { channelSigner } from "../../model/chain/wallet.ts";
import { finalPanics } from "../../model/logs/log-text.ts";
import { type KnownFault, type Probes, recognises } from "../../model/node/known-fault.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import { Caller } from "../../nodes/client/caller.ts";
import { createLogosClient } from "../../nodes/logos/api/client.ts";
import { LOGOS_SAMPLES } from "../../nodes/logos/api/samples.ts";
import { EXIT_NEWS_MS } from "../../nodes/logos/assumptions/alive.ts";
import {
  type BenchProcess,
  keeperFor,
  keysOf,
  PATIENCE_MS,
  PLAN,
  type Site,
} from "../../nodes/logos/assumptions/bench.ts";
import { signed } from "../../nodes/logos/assumptions/transactions.ts";
import { PENDING } from "../../nodes/logos/chain-ledger.ts";
import { keptBy } from "../../nodes/logos/files/overlaid.ts";
import { underRule } from "../../nodes/logos/keys.ts";
import { LOGOS_KNOWN_FAULTS } from "../../nodes/logos/known-faults.ts";
import type { NoteKeeper } from "../../nodes/logos/note-scheme.ts";
import { logosOperations, operationsClient } from "../../nodes/logos/transactions/acts.ts";
import { walletKeys } from "../../nodes/logos/transactions/wallets.ts";
import { findRequest, oddRequestsTo, requestOf } from "../../workloads/traffic/odd-requests/oddities.ts";
import { type RequestAction, routeName } from "../../workloads/traffic/odd-requests/options.ts";
import { answerTo } from "../../workloads/traffic/odd-requests/workload.ts";
import type { ProbedBug } from "./probe-cache.ts";

/** Returns whether the build has the bug. Returns undefined, or throws a CodedError, if it can't tell. */
type Probe = (nodes: Nodes, fault: KnownFault) => Promise<boolean | undefined>;
type Node = BenchProcess & { readonly client: NodeClient; readonly caller: Caller };

const UNKNOWN = "01".repeat(32);
const UNFUNDED = { type: "transfer", inputs: [{ id: UNKNOWN, pk: UNKNOWN, value: 1 }], outputs: [] } as const;
const PAY = "POST /wallet/transactions/transfer-funds";
const STOP_MS = 30_000;
/** The bug `request-during-stop` shows in about half of the stops during which this many clients keep asking. */
const CLIENTS = 8;
const BUSY_STOPS = 12;
/** Gossip offers a message to further peers for three of its heartbeats, which are a second apart. */
const GOSSIP_MS = 4_000;
/** One offer can miss the bug `late-transaction-pending`, such as when the follower has got the transaction after all. */
const LATE_OFFERS = 3;

/** Starts the nodes when a probe needs them, and again after a probe has ended one. */
class Nodes {
  readonly site: Site;
  /** Set once a node hasn't come up, so that the other probes don't wait for it too. */
  isBroken = false;
  readonly #started = new Set<BenchProcess>();
  readonly #keeper: NoteKeeper | undefined;

  constructor(site: Site) {
    this.site = site;
    this.#keeper = keeperFor(site);
  }

  /** Returns the node once it is online. The follower makes no blocks, so only the leader spends time on proofs. */
  async online(name: "leader" | "follower"): Promise<Node> {
    const process = this.site[name];
    if (!this.#started.has(process) || process.exit()) await process.start();
    this.#started.add(process);
    const who = process.bound.name;
    const transport = keptBy(this.#keeper, who, process.transport);
    const node = { ...process, client: createLogosClient(who, transport), caller: new Caller(who, transport) };
    this.isBroken = true;
    await this.until(node, async ({ mode }) => mode === "Online" && !(await node.client.startPhase?.()));
    this.isBroken = false;
    return node;
  }

  async stopFollower(): Promise<void> {
    if (this.#started.delete(this.site.follower)) await this.site.follower.stop(STOP_MS);
  }

  async nextBlock(node: Node): Promise<void> {
    const { height } = await this.until(node, () => true);
    await this.until(node, (info) => info.height > height);
  }

  /** Waits until a node's chain has a transaction. */
  async included(node: Node, tx: string): Promise<void> {
    await this.until(node, async ({ tip }) => {
      for (let block = await node.client.outline(tip); block; block = await node.client.outline(block.parent))
        if (block.txs.includes(tx)) return true;
      return false;
    });
  }

  until(node: Node, holds: (info: Awaited<ReturnType<NodeClient["info"]>>) => boolean | Promise<boolean>) {
    const { clock, signal } = this.site;
    const look = async () => {
      if (node.exit()) throw new CodedError("NR-NODE-UNREACHABLE", "the node has ended");
      const value = await unlessCoded(node.client.info({ signal }));
      const isDone = value !== undefined && (await unlessCoded(Promise.resolve(holds(value))));
      return isDone ? ({ done: true, value } as const) : ({ done: false, seen: "not yet" } as const);
    };
    return waitFor({ clock, signal, what: "the node", timeoutMs: PATIENCE_MS, intervalMs: 100, look });
  }

  /** Returns a route, and the values with which a run would fill in its sample request. */
  async sample(node: Node, name: string) {
    const { signal } = this.site;
    const { tip, slot } = await node.client.info({ signal });
    const key = keysOf(this.site, node.bound.name).fees.public;
    const forkDigest = await node.client.forkDigest?.({ signal });
    const route = must(
      LOGOS_SAMPLES.find((one) => routeName(one) === name),
      name,
    );
    return { route, material: { node, tip, slot, key, forkDigest, tx: UNKNOWN, unknown: UNKNOWN } };
  }
}

export function unlessCoded<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((thrown: unknown) => {
    if (thrown instanceof CodedError) return undefined;
    throw thrown;
  });
}

/**
 * Makes a probe from odd requests, which the check of a run judges. One answer can show the bug, but only proper
 * answers to all of them show that it is fixed.
 */
function sending(...actions: readonly RequestAction[]): Probe {
  return async (nodes, fault) => {
    const { clock, signal } = nodes.site;
    let isClean = true;
    for (const action of actions) {
      const node = await nodes.online("follower");
      const { route, material } = await nodes.sample(node, action.route);
      // Only some builds have a fork digest.
      const request = findRequest(oddRequestsTo(route, material), action)?.();
      if (!request) continue;
      const { method, path, body, field, oddity, isMalformed } = request;
      const answer = await answerTo(node, { method, path, body }, signal);
      if (answer.status === null || request.isFatal) await clock.sleep(EXIT_NEWS_MS, signal);
      const isUpAfter = (await unlessCoded(node.client.info({ signal }))) !== undefined;
      const asked = { node: node.bound.name, route: action.route, field, oddity, request: "", sentAt: 0, t: 0 };
      const end = node.exit() ? { why: finalPanics(await node.log()).panics.at(-1)?.message ?? "" } : undefined;
      const finding = findingOf({ ...asked, ...answer, ...(isMalformed && { isMalformed }), isUpAfter }, end, true);
      if (finding && recognises(fault, finding)) return true;
      isClean &&= !finding;
    }
    return isClean ? false : undefined;
  };
}

/** Stops a node, and says whether one of the panics of that stop is a known bug. */
async function stopAndLook(node: Node, fault: KnownFault) {
  const before = (await node.log()).length;
  const exit = await node.stop(STOP_MS);
  const { panics } = finalPanics((await node.log()).slice(before));
  const has = panics.some(({ message, location = null }) =>
    recognises(fault, { kind: fault.kind, text: "", fields: { message, location } }),
  );
  return { has, panics, exit };
}

async function isListening({ transport }: Node, signal: AbortSignal): Promise<boolean> {
  const request = { server: "api", method: "GET", path: "/cryptarchia/info", timeoutMs: STOP_MS, signal } as const;
  return (await unlessCoded(transport.request(request))) !== undefined;
}

const PROBES: Readonly<Record<ProbedBug, Probe>> = {
  "refusals-are-500": sending(
    { route: "POST /wallet/sign/ed25519" },
    { route: "POST /wallet/sign/zk", field: "pks.0", oddity: "unknown" },
    { route: "POST /channel/deposit" },
    { route: "POST /leader/claim" },
    { route: "POST /sdp/withdrawal" },
    { route: PAY, field: "amount", oddity: String(2n ** 63n - 1n) },
    { route: PAY, field: "tip", oddity: "unknown" },
    { route: "POST /wallet/fund", field: "max_tx_fee", oddity: "1" },
    { route: "POST /wallet/fund", field: "funding_public_keys.0", oddity: "unknown" },
    { route: "GET /wallet/{pk}/balance", field: "tip", oddity: "unknown" },
    { route: "GET /leader/claim/vouchers", field: "tip", oddity: "unknown" },
    { route: "GET /cryptarchia/headers", field: "from", oddity: "unknown" },
    { route: "POST /mempool/add/tx", field: "mantle_tx.fork_digest", oddity: "unknown" },
    { route: "POST /blend/transactions/disperse", field: "mantle_tx.fork_digest", oddity: "unknown" },
    { route: "GET /cryptarchia/blocks", field: "slot_from", oddity: "4294967295" },
  ),
  "no-rewards-is-500": sending({ route: "GET /blend/rewards" }),
  "malformed-claim-accepted": sending(
    { route: "POST /pow/claim", field: "claim_address", oddity: "not hex" },
    { route: "POST /pow/claim", oddity: "cut off" },
  ),
  "dial-nobody": sending({ route: "POST /network/dial_peer" }),
  "block-range-overflow": sending({ route: "GET /cryptarchia/blocks", field: "slot_from", oddity: "4294967295" }),
  "zero-transfer": sending({ route: PAY, field: "amount", oddity: "0" }),

  async "too-large-is-500"(nodes) {
    const { program, signal } = nodes.site;
    const node = await nodes.online("follower");
    const client = operationsClient(node.bound.name, node.client);
    const chain = logosOperations(PLAN, program.dialect.notes);
    const { messageBytes, blockBytes } = (await client.limits?.(signal)) ?? chain.limits;
    const answerFor = async (...sizes: number[]) => {
      const message = { type: "message", channel: UNKNOWN, parent: ZERO_ID, signer: channelSigner() } as const;
      const acts = sizes.map((size) => ({ ...message, inscription: new Uint8Array(size) }));
      // With private notes, a transaction must end with a transfer. The node doesn't look at its inputs yet.
      const last = program.dialect.notes.keep ? [UNFUNDED] : [];
      return (await client.submit(await client.build([...acts, ...last], signal), signal)).type;
    };
    // Unless the node takes a short message, its answer to a long one may have another reason.
    if ((await answerFor(1)) !== "accepted") return undefined;
    const answers = [await answerFor(messageBytes + 1), await answerFor(blockBytes / 2, blockBytes / 2)];
    return answers.includes("failed") || (answers.every((type) => type === "refused") ? false : undefined);
  },

  async "panic-at-every-stop"(nodes, fault) {
    const { has, panics, exit } = await stopAndLook(await nodes.online("follower"), fault);
    return has || (panics.length > 0 || exit?.signal ? undefined : false);
  },

  async "request-during-stop"(nodes, fault) {
    const { signal } = nodes.site;
    for (let left = BUSY_STOPS; left > 0; left--) {
      const node = await nodes.online("follower");
      let isOver = false;
      // Each client asks until the node has closed its port.
      const clients = Array.from({ length: CLIENTS }, async () => {
        while (!isOver && (await isListening(node, signal)));
      });
      const stopped = stopAndLook(node, fault).finally(() => (isOver = true));
      const [{ has, exit }] = await Promise.all([stopped, ...clients]);
      if (has) return true;
      if (exit?.signal) return undefined;
    }
    return false;
  },

  async "transaction-lookup"(nodes) {
    const { signal } = nodes.site;
    const node = await nodes.online("leader");
    const { route, material } = await nodes.sample(node, PAY);
    const request = { ...requestOf(route, must(route.sample, "a sample")(material)), server: "api" } as const;
    const paid = await node.transport.request({ ...request, timeoutMs: PATIENCE_MS, signal });
    const [id] = (paid.status < 300 && /[\da-f]{64}/.exec(paid.text)) || [];
    if (!id) return undefined;
    await nodes.included(node, id);
    const { status } = await answerTo(
      node,
      { method: "GET", path: `/cryptarchia/transaction/${id}`, body: undefined },
      signal,
    );
    return status === 500 || (status === 200 ? false : undefined);
  },

  async "late-transaction-pending"(nodes) {
    const { clock, program, signal } = nodes.site;
    for (const wallet of underRule(walletKeys(PLAN).slice(0, LATE_OFFERS), program.dialect.notes.keyRule)) {
      // The follower must get the block without ever having seen the transaction.
      await nodes.stopFollower();
      const leader = await nodes.online("leader");
      const { sealed, submit } = await signed({ leader, signal }, wallet.public);
      if ((await submit()) !== null) return undefined;
      await Promise.all([nodes.included(leader, sealed.id), clock.sleep(GOSSIP_MS, signal)]);
      const follower = await nodes.online("follower");
      await nodes.included(follower, sealed.id);
      // A mempool hears of a block only after the node's API shows it.
      await nodes.nextBlock(follower);
      await follower.client.ledger?.submit(sealed, signal);
      // The node may clean its mempool with its next block.
      await nodes.nextBlock(follower);
      if ((await follower.caller.call(PENDING, {}, { signal })).includes(sealed.id)) return true;
    }
    return false;
  },

  async "final-block-served-twice"(nodes) {
    const node = await nodes.online("leader");
    const { lib } = await nodes.until(node, ({ height }) => height >= PLAN.consensus.k + 3);
    const last = await node.client.outline(lib);
    const first = last && (await node.client.outline(last.parent));
    if (!first) return undefined;
    const link = await nodes.site.joinPeer(node);
    try {
      const { tip } = await node.client.info();
      const blocks = (await link.download(tip, [first.parent])) ?? [];
      // A download that ends at the last final block can't show the bug.
      return new Set(blocks).size < blocks.length || (blocks.length > PLAN.consensus.k + 1 ? false : undefined);
    } finally {
      await link.close();
    }
  },
};

/** Runs the probes one after another, so that an exit of a node has only one possible cause. */
export async function probeBugs(site: Site, wanted: readonly ProbedBug[]): Promise<Probes> {
  const nodes = new Nodes(site);
  const found: Probes = {};
  for (const id of wanted) {
    const fault = must(
      LOGOS_KNOWN_FAULTS.find((one) => one.id === id),
      id,
    );
    const has = nodes.isBroken ? undefined : await unlessCoded(PROBES[id](nodes, fault));
    site.signal.throwIfAborted();
    if (has !== undefined) found[id] = has ? "present" : "absent";
  }
  return found;
}
