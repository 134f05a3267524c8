/** What nomos-run assumes about a node's files, its start, and the routes that show its chain. */

import { must } from "../../../core/errors.ts";
import { withDeadline } from "../../../core/wait.ts";
import { nodeKeys } from "../keys.ts";
import { LOGOS_ROUTES } from "../routes.ts";
import { BLOCK_EVENTS, PRICES } from "../service-client.ts";
import {
  type Assumption,
  assume,
  type Bench,
  type BenchNode,
  differs,
  LEADER,
  NODES,
  PATIENCE_MS,
  PLAN,
  same,
  until,
} from "./bench.ts";

const ALL = "every run";

/** Waits for any answer of a node's API. */
export function answers(bench: Bench, node: BenchNode): Promise<unknown> {
  return until(bench, "the node's API", async () => {
    const exit = node.exit();
    if (exit)
      throw differs(`it ended with ${exit.signal ?? `code ${exit.code}`}: ${(await node.log()).slice(-2).join(" ")}`);
    const request = { server: "api", method: "GET", path: LOGOS_ROUTES.info.path, timeoutMs: 5_000 } as const;
    return (await node.client.transport.request(request)).status < 500;
  });
}

export const starts = assume("a node starts from our files", ALL, [], async (bench) => {
  for (const node of [bench.leader, bench.follower]) await node.start();
  for (const node of [bench.leader, bench.follower]) await answers(bench, node);
});

export const info = assume("GET /cryptarchia/info", ALL, [starts], ({ leader }) => leader.client.info());

export const grows = assume("the stake makes blocks", ALL, [info], (bench) =>
  until(bench, "two blocks", async () => (await bench.leader.client.info()).height >= 2),
);

export const blocks = assume("GET /cryptarchia/blocks/{id}", ALL, [grows], async ({ leader: { client } }) => {
  if (!(await client.outline((await client.info()).tip))) throw differs("it answers 404 for the node's own tip");
});

export const finality = assume("blocks become final", "agreement, settling", [grows], (bench) =>
  until(bench, "a final block", async () => {
    const { mode, height } = await bench.leader.client.info();
    return mode === "Online" && height > PLAN.consensus.k;
  }),
);

const genesis = assume("the id of the genesis", ALL, [blocks], async ({ leader: { client }, chain }) => {
  let { tip: id, height } = await client.info();
  for (; height > 0; height--) id = must((await client.outline(id)) ?? undefined, `the block ${id}`).parent;
  same("it", id, chain.genesisId);
});

const network = assume("GET /network/info", ALL, [starts], (bench) =>
  until(bench, "a peer", async () => {
    await bench.follower.client.networkInfo();
    return (await bench.follower.client.peerIds?.())?.length;
  }),
);

export const prices = assume("GET /mantle/gas-prices", "named wallets, chain-rules", [grows], ({ leader }) =>
  leader.caller.call(PRICES, {}),
);

const providers = assume("the setting of a Blend provider", "Blend", [], async ({ blendRefusal }) => {
  if (blendRefusal !== null) throw differs(blendRefusal);
});

export const OF_CHAIN: readonly Assumption[] = [
  assume("the setting for metrics", "metrics, thresholds on them", [], async ({ program }) => {
    if (program.metricsForm === null) throw differs("it accepts no known form");
  }),
  providers,
  starts,
  info,
  grows,
  blocks,
  genesis,
  finality,
  network,
  assume("blocks reach a peer", ALL, [grows], (bench) =>
    until(bench, "a block on the second node", async () => (await bench.follower.client.info()).height > 0),
  ),
  assume("GET /time/info", "attach, waits for slots", [grows], async ({ leader: { client }, chainStartMs }) => {
    same("the time of slot 0", (await client.slots?.())?.chainStartMs, chainStartMs);
    await client.currentSlot?.();
  }),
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
  assume("GET /mantle/sdp/declarations", "Blend, ledger", [grows, providers], async ({ leader }) => {
    const listed = (await leader.client.declarations?.()) ?? [];
    same("the number of providers", listed.length, NODES.length);
    const { blend } = nodeKeys(PLAN.seed, LEADER);
    if (!listed.some(({ zkId }) => zkId === blend.public)) throw differs("it lacks a provider of the genesis");
  }),
];
