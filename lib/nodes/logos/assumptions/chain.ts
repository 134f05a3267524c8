/** What nomos-run assumes about a node's start, and the routes that show its chain. */

import { must } from "../../../core/errors.ts";
import { withDeadline } from "../../../core/wait.ts";
import { finalPanics, shortened } from "../../../model/logs/log-text.ts";
import { ChainWalk } from "../../../model/node/chain-walk.ts";
import { quic } from "../../real/network.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { BLOCK_EVENTS, PRICES } from "../api/service-client.ts";
import { isAbleTo } from "../dialect.ts";
import { PHASE } from "../services.ts";
import {
  type Assumption,
  assume,
  type Bench,
  type BenchNode,
  type BenchProcess,
  differs,
  EVERY_RUN,
  LEADER,
  needing,
  PATIENCE_MS,
  PLAN,
  peerIdOf,
  same,
  until,
} from "./bench.ts";

/** The limit on the length of a stream's line. The blocks in this check are far smaller. */
const MOST_CHARACTERS = 8 * 2 ** 20;

/**
 * Describes why a node ended: its panic, or else the last lines of its log. The last lines alone wouldn't show a panic,
 * because a backtrace or a note follows it.
 */
function lastWords(log: readonly string[]): string {
  const [panic] = finalPanics(log).panics;
  if (panic) return `it panicked${panic.location ? ` at ${panic.location}` : ""}: ${panic.message}`;
  return log.slice(-2).map(shortened).join(" ") || "its log is empty";
}

/** Describes how a node has exited. Returns null while the node runs. */
export async function endOf(node: BenchProcess): Promise<string | null> {
  const exit = node.exit();
  return exit && `it ended with ${exit.signal ?? `code ${exit.code}`}: ${lastWords(await node.log())}`;
}

/** Waits for any answer of a node's API. */
export function answers(bench: Bench, node: BenchNode): Promise<unknown> {
  return until(bench, "the node's API", async () => {
    const end = await endOf(node);
    if (end) throw differs(end);
    const request = { server: "api", method: "GET", path: LOGOS_ROUTES.info.path, timeoutMs: 5_000 } as const;
    return (await node.client.transport.request(request)).status < 500;
  });
}

export const starts = assume("a node starts from our files", EVERY_RUN, [], async (bench) => {
  for (const node of [bench.leader, bench.follower]) await node.start();
  for (const node of [bench.leader, bench.follower]) await answers(bench, node);
});

export const info = assume("GET /cryptarchia/info", EVERY_RUN, [starts], ({ leader }) => leader.client.info());

export const grows = assume("the stake makes blocks", EVERY_RUN, [info], (bench) =>
  until(bench, "two blocks", async () => (await bench.leader.client.info()).height >= 2),
);

export const blocks = assume("GET /cryptarchia/blocks/{id}", EVERY_RUN, [grows], async ({ leader: { client } }) => {
  if (!(await client.outline((await client.info()).tip))) throw differs("it answers 404 for the node's own tip");
});

export const finality = assume("blocks become final", "agreement, settling", [grows], (bench) =>
  until(bench, "a final block", async () => {
    const { mode, height } = await bench.leader.client.info();
    return mode === "Online" && height > PLAN.consensus.k;
  }),
);

export const genesis = assume("the id of the genesis", EVERY_RUN, [blocks], async ({ leader: { client }, chain }) => {
  let { tip: id, height } = await client.info();
  for (const walk = new ChainWalk(); height > 0; height--) {
    walk.visit(id);
    id = must((await client.outline(id)) ?? undefined, `the block ${id}`).parent;
  }
  same("it", id, chain.genesisId);
});

const network = assume("GET /network/info", EVERY_RUN, [starts], (bench) =>
  until(bench, "a peer", async () => {
    await bench.follower.client.networkInfo();
    return (await bench.follower.client.peerIds?.())?.length;
  }),
);

export const follows = assume("blocks reach a peer", EVERY_RUN, [grows], (bench) =>
  until(bench, "a block on the second node", async () => (await bench.follower.client.info()).height > 0),
);

export const slots = assume("GET /time/info", EVERY_RUN, [starts], async ({ leader, binding }) => {
  const said = await leader.client.slots?.();
  same("the time of slot 0", said?.chainStartMs, binding.chainStartMs);
  same("the length of a slot", said?.slotMs ?? PLAN.consensus.slotMs, PLAN.consensus.slotMs);
});

export const digest = assume("GET /chain/fork", "named wallets, ledger", [grows], async (bench) => {
  const answer = await bench.leader.caller.find(LOGOS_ROUTES.fork, {});
  if (isAbleTo(bench.program.dialect, "eras") && !answer?.fork_digest)
    throw differs("it tells no fork digest, but its genesis has one");
});

export const soloGrows = assume("a chain goes on after empty epochs", "old snapshots", [grows], async (bench) => {
  await bench.solo.start();
  await answers(bench, bench.solo);
  await until(bench, "a block", async () => (await bench.solo.client.info()).height > 0);
});

export const prices = needing(
  "fees",
  assume("GET /mantle/gas-prices", "named wallets, chain-rules", [grows], async ({ leader }) => {
    const { lib } = await leader.client.info();
    same("the block that it is about", (await leader.caller.call(PRICES, { tip: lib })).tip, lib);
  }),
);

export const OF_CHAIN: readonly Assumption[] = [
  starts,
  info,
  grows,
  blocks,
  genesis,
  finality,
  network,
  assume("the id of a peer", EVERY_RUN, [network], async ({ follower }) =>
    same("the list of peers", await follower.client.peerIds?.(), [peerIdOf(LEADER)]),
  ),
  assume("POST /network/dial_peer", "stars, chains, connect", [network], ({ leader: { bound }, follower }) =>
    must(follower.client.dial?.(quic(bound.host, bound.peerPort)), "the call"),
  ),
  follows,
  slots,
  digest,
  soloGrows,
  needing(
    "uncles",
    assume("the phase of a start", "delayed genesis, waits for readiness", [finality], async ({ leader }) =>
      same("the phase", (await leader.caller.call(PHASE, {})).phase, "Following"),
    ),
  ),
  assume("GET /cryptarchia/events/blocks/stream", "watchBlocks", [grows], ({ leader, clock, signal }) =>
    withDeadline({ clock, signal, what: "a line of the stream", timeoutMs: PATIENCE_MS }, async (inner) => {
      const { path, read } = leader.services.blockStream;
      const request = { server: "api", method: "GET", path, timeoutMs: PATIENCE_MS, signal: inner } as const;
      const { status, chunks } = await must(leader.caller.transport.open?.(request), "a stream");
      let text = "";
      for await (const chunk of chunks) {
        text += chunk;
        if (chunk.includes("\n")) break;
        if (text.length > MOST_CHARACTERS) throw differs("its first line doesn't end");
      }
      same("its status", status, 200);
      read(JSON.parse(text.split("\n")[0] ?? ""));
    }),
  ),
  assume("GET /cryptarchia/headers", "chain-rules", [grows], async ({ leader: { client } }) => {
    const { tip } = await client.info();
    same("the first header", (await client.headers({ from: tip }))[0], tip);
  }),
  assume("GET /cryptarchia/blocks", "chain-rules", [finality], async ({ leader: { client } }) => {
    const { lib, slot } = await client.info();
    if (!(await client.finalIn?.(0, slot))?.includes(lib)) throw differs("it doesn't list the last final block");
  }),
  assume("GET /cryptarchia/lib-stream", "chain-rules", [finality], ({ leader: { client }, clock, signal }) =>
    withDeadline({ clock, signal, what: "a line of the stream", timeoutMs: PATIENCE_MS }, async (inner) => {
      for await (const line of (await client.finalBlocks?.(inner)) ?? []) return line;
      throw differs("the stream ends without a line");
    }),
  ),
  assume("GET /cryptarchia/blocks/{id}/events", "ledger, rewards", [grows], async ({ leader }) =>
    leader.caller.call(BLOCK_EVENTS, { id: (await leader.client.info()).tip }),
  ),
  prices,
  assume("GET /mantle/metrics", "waits for the mempool", [grows], ({ leader }) => leader.client.mempool()),
];
