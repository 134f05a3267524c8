/** Asks the routes of a run's nodes, once at the end or at many moments. */

import { CodedError, must } from "../../core/errors.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { ZERO_ID } from "../../model/chain/types.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { SeenBlock } from "../../model/feed.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { ProbeMaterial, RequestParts, RouteSample } from "../../model/odd-requests.ts";
import type { RunContext } from "../../model/run-context.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { requestOf } from "../../workloads/traffic/odd-requests/oddities.ts";
import { routeName } from "../../workloads/traffic/odd-requests/options.ts";
import { materialFor } from "../../workloads/traffic/odd-requests/workload.ts";
import type { KnownIds } from "./answer-tables.ts";
import { type Answer, bodyOf, type Snapshot } from "./answers.ts";

const FAULT_ENDS: readonly RunEvent["type"][] = [
  "fault.healed",
  "fault.unhealed",
  "fault.ineffective",
  "fault.skipped",
];
const ANSWER_MS = 5_000;
const MAX_TIMEOUTS = 3;
/** A transaction has reached all nodes of a calm network after this time, in ms. */
const SPREAD_MS = 300;
const MAX_SNAPSHOTS = 100;
/** A costly route is asked in this many rounds. */
const COSTLY_ROUNDS = 10;
/** A snapshot has this many of a stream's latest lines. */
const STREAM_LINES = 4;
/** Requests name blocks down to this far below the tip and below the last final block. */
export const OLDER_BY = 4;
/** A node reserves a note for each payment that it funds, so this wallet has enough for all costly rounds. */
export const PROBE_WALLET = { name: "probes", notes: Array<number>(16).fill(1_000_000) };

/** Sends one node the sample request of each GET route. */
export async function askOnce(ctx: RunContext): Promise<Answer[]> {
  const [node] = ctx.cluster.running();
  if (!node || routesOf(ctx).length === 0) return [];
  // The network's newest block may not have reached this node, which would change the status of many answers.
  const info = await node.client.info({ signal: ctx.signal }).catch((thrown) => unanswered(thrown, ctx.signal));
  const material = { ...materialFor(ctx, node, payerOf(ctx)), ...(info && { tip: info.tip }) };
  const answers: Answer[] = [];
  for (const route of routesOf(ctx).filter(({ method, onlyMalformed }) => method === "GET" && !onlyMalformed)) {
    answers.push(await ask(ctx, node, { route, variant: "", parts: route.sample?.(material) ?? {} }));
    // Each further route would probably time out too. The checks report a node that doesn't answer.
    if (answers.filter(({ status }) => status === null).length === MAX_TIMEOUTS) break;
  }
  return answers;
}

/** Takes snapshots of the first and the last node in turn, which often differ in stake, role and neighbours. */
export class Sampler {
  readonly snapshots: Snapshot[] = [];
  readonly #ctx: RunContext;
  /** The latest text of each stream, by node and route. */
  readonly #streams = new Map<string, { readonly status: number; text: string }>();
  readonly #firstHeight: number;
  #rounds = 0;

  constructor(ctx: RunContext) {
    this.#ctx = ctx;
    this.#firstHeight = ctx.feed.head().height;
  }

  get known(): KnownIds {
    const turns = new Map([...this.#sent().keys()].map((tx, turn) => [tx, turn]));
    return { block: (id) => this.#ctx.feed.block(id), turnOf: (tx) => turns.get(tx) };
  }

  /** Samples until the run's signal aborts. */
  async run(): Promise<void> {
    const { chainStart, clock, cluster, nodeKind, plan, signal } = this.#ctx;
    const { slotMs } = plan.consensus;
    if (routesOf(this.#ctx).length === 0) return;
    do await clock.sleep(slotMs, signal);
    while (this.#awaitsRestart());
    const nodes = cluster.running().filter((_, i, all) => i === 0 || i === all.length - 1);
    for (const node of nodes) {
      for (const route of routesOf(this.#ctx).filter(({ lines }) => lines === "endless"))
        void this.#follow(node, route);
    }
    const slots = Math.max(1, Math.floor((0.8 * blockIntervalMs(plan, nodeKind)) / slotMs));
    while (this.snapshots.length < MAX_SNAPSHOTS) {
      // A slot's block has usually spread by then, and most of the slot is left.
      await clock.sleep(chainStart + (this.#slot() + slots + 0.4) * slotMs - clock.now(), signal);
      const node = nodes[this.#rounds % nodes.length];
      const snapshot = node && (await this.#snapshotOf(node).catch((thrown) => unanswered(thrown, signal)));
      if (snapshot) this.snapshots.push(snapshot);
    }
  }

  #awaitsRestart(): boolean {
    const { plan, recorded = [] } = this.#ctx;
    const isOver = ({ type }: RunEvent) => FAULT_ENDS.includes(type);
    return plan.workloads.some(isWorkloadThat("injectsFaults")) && !recorded.some(isOver);
  }

  #slot(): number {
    const { chainStart, clock, plan } = this.#ctx;
    return Math.floor((clock.now() - chainStart) / plan.consensus.slotMs);
  }

  /** Returns the time at which a node last accepted each transaction, in the order of sending. */
  #sent(): Map<string, number> {
    const sent = new Map<string, number>();
    for (const event of this.#ctx.recorded ?? []) {
      if (event.type === "tx.accepted") sent.set(event.made ?? event.tx, event.t);
      if (event.type === "operation.offered" && event.answer === "accepted") sent.set(event.tx, event.t);
    }
    return sent;
  }

  async #follow({ client, planned }: RunningNode, route: RouteSample): Promise<void> {
    const { signal } = this.#ctx;
    try {
      const response = await client.transport.open?.({
        ...requestOf(route, {}),
        server: "api",
        timeoutMs: ANSWER_MS,
        signal,
      });
      if (!response) return;
      const stream = { status: response.status, text: "" };
      this.#streams.set(`${planned.name} ${route.path}`, stream);
      for await (const chunk of response.chunks) {
        stream.text = (stream.text + chunk)
          .split("\n")
          .slice(-STREAM_LINES - 1)
          .join("\n");
      }
    } catch {
      // A stream that breaks keeps its last lines, so its facts show that it has stopped.
    }
  }

  /** Returns null if the chain is still too short, or if a block, a slot or a transaction came in between. */
  async #snapshotOf(node: RunningNode): Promise<Snapshot | null> {
    const ctx = this.#ctx;
    const { feed, signal } = ctx;
    const [slot, sent] = [this.#slot(), this.#sent().size];
    const { tip, lib } = await node.client.info({ signal });
    const chain: SeenBlock[] = [];
    for (let block = feed.block(tip); block?.height; block = feed.block(block.parent)) chain.push(block);
    const finalAt = chain.findIndex(({ id }) => id === lib);
    if (finalAt < 0 || finalAt + OLDER_BY >= chain.length || tip !== feed.head().id) return null;
    const material = this.#materialOf(node, chain, finalAt);
    const routes = routesOf(ctx).filter(({ isCostly }) => this.#rounds < COSTLY_ROUNDS || !isCostly);
    const requests = routes.flatMap((route) =>
      Object.entries(probesOf(route, material)).flatMap(([variant, parts]) =>
        parts && !route.isFatal?.(parts) ? { route, variant, parts } : [],
      ),
    );
    const answers = routes.flatMap((route) => this.#latestOf(node, route));
    // The plain requests tell of the clock and the mempool. The others take longer, but depend only on the tip.
    for (const request of requests.filter(({ variant }) => !variant)) answers.push(await ask(ctx, node, request));
    if (this.#slot() !== slot || this.#sent().size !== sent) return null;
    this.#rounds++;
    for (const request of requests.filter(({ variant }) => variant)) answers.push(await ask(ctx, node, request));
    if ((await node.client.info({ signal })).tip !== tip) return null;
    return { node: node.planned.name, references: referencesOf(ctx, material, chain, slot), answers };
  }

  /** Returns the last whole lines of a stream as an answer, and nothing for another route. */
  #latestOf({ planned }: RunningNode, route: RouteSample): Answer[] {
    const stream = this.#streams.get(`${planned.name} ${route.path}`);
    if (!stream) return [];
    const body = bodyOf(stream.text.slice(0, stream.text.lastIndexOf("\n") + 1), true);
    return [{ route: routeName(route), variant: "", status: stream.status, body }];
  }

  /** @param chain the node's blocks, from the tip down */
  #materialOf(node: RunningNode, chain: readonly SeenBlock[], finalAt: number): ProbeMaterial {
    const ctx = this.#ctx;
    const messages = chain.filter(({ height }) => height > this.#firstHeight).flatMap((block) => block.messages);
    const channels = [...Map.groupBy(messages, ({ channel }) => channel)];
    const spreadBy = ctx.clock.now() - SPREAD_MS;
    const pending = [...this.#sent()].findLast(([tx, t]) => t < spreadBy && ctx.feed.txDepth(tx) === undefined);
    const hasWallet = ctx.plan.wallets.named?.some(({ name }) => name === PROBE_WALLET.name);
    return {
      ...materialFor(ctx, node, payerOf(ctx)),
      belowTip: (depth) => must(chain[depth], "a block below the tip"),
      belowFinal: (depth) => must(chain[finalAt + depth], "a final block"),
      pendingTx: pending?.[0],
      channel: channels.find(([, own]) => own.length > 1)?.[0],
      quietChannel: channels.findLast(([, own]) => own.length === 1)?.[0],
      spareKey: hasWallet ? ctx.nodeKind.chain?.namedWallets?.(ctx.plan).keyOf(PROBE_WALLET.name) : undefined,
    };
  }
}

const routesOf = ({ nodeKind }: RunContext) => nodeKind.chain?.routes?.() ?? [];

/** Returns the key of a wallet that takes part in transfers. */
function payerOf({ nodeKind, plan, wallets }: RunContext): string {
  return wallets[0]?.pk ?? nodeKind.chain?.keptWallets?.(plan).keys[0] ?? ZERO_ID;
}

function probesOf(route: RouteSample, material: ProbeMaterial): Readonly<Record<string, RequestParts | undefined>> {
  if (route.probes) return route.probes(material);
  return route.method === "GET" && !route.onlyMalformed ? { "": route.sample?.(material) ?? {} } : {};
}

function referencesOf(ctx: RunContext, material: ProbeMaterial, chain: readonly SeenBlock[], slot: number) {
  const [tip, final] = [material.belowTip(0), material.belowFinal(0)];
  const ofChannel = (name: string, id: string | undefined) => {
    const blocks = chain.filter(({ messages }) => messages.some(({ channel }) => channel === id));
    return {
      [`the ${name}'s last message`]: blocks[0]?.messages.findLast(({ channel }) => channel === id)?.id ?? null,
      [`the slot of the ${name}'s last message`]: blocks[0]?.slot ?? null,
      [`the slot of the ${name}'s first message`]: blocks.at(-1)?.slot ?? null,
    };
  };
  return {
    "the tip": tip.id,
    "the tip's height": tip.height,
    "the tip's slot": tip.slot,
    "the last final block": final.id,
    "the last final block's height": final.height,
    "the last final block's slot": final.slot,
    "the clock's slot": slot,
    "the clock's epoch": Math.floor(slot / epochSlots(ctx.plan)),
    "the time of the genesis in ms": Math.round(ctx.wallAtStart + ctx.chainStart),
    "the included transaction": material.tx,
    "the pending transaction": material.pendingTx ?? null,
    ...ofChannel("busy channel", material.channel),
    ...ofChannel("quiet channel", material.quietChannel),
  };
}

async function ask(
  { signal }: RunContext,
  { client }: RunningNode,
  { route, variant, parts }: { route: RouteSample; variant: string; parts: RequestParts },
): Promise<Answer> {
  const request = { ...requestOf(route, parts), server: "api", timeoutMs: ANSWER_MS, signal } as const;
  const response = await client.transport.request(request).catch((thrown) => unanswered(thrown, signal));
  const body = response && bodyOf(response.text, route.lines !== undefined && response.status < 300);
  return { route: routeName(route), variant, status: response?.status ?? null, body };
}

function unanswered(thrown: unknown, signal: AbortSignal): null {
  if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
  return null;
}
