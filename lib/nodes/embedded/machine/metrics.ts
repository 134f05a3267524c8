import type { Importer } from "./importer.ts";
import type { MachineParts } from "./parts.ts";
import type { Producer } from "./producer.ts";

export interface MetricSources extends MachineParts {
  readonly importer: Importer;
  readonly producer: Producer;
  readonly slot: number;
  readonly slotTicks: number;
  readonly connections: number;
}

/** The machine's counters (`_total`) and gauges, under the names that the real node's dashboards expect. */
const METRICS: Readonly<Record<string, (sources: MetricSources) => number>> = {
  consensus_tip_height: ({ chain }) => chain.tree.tip.height,
  consensus_finalized_height: ({ chain }) => chain.tree.lib.height,
  consensus_current_slot: ({ slot }) => slot,
  consensus_current_epoch: () => 0,
  consensus_branches_count: ({ chain }) => chain.tree.branchTips().length,
  consensus_peers_connected: ({ outbox }) => outbox.peers.size,
  consensus_connections_total: ({ connections }) => connections,
  consensus_processed_blocks: ({ chain }) => chain.added,
  consensus_blocks_imported_total: ({ chain, producer }) => chain.added - producer.proposed,
  consensus_blocks_proposed_total: ({ producer }) => producer.proposed,
  consensus_blocks_refused_total: ({ importer }) => importer.refused,
  consensus_reorgs_total: ({ chain }) => chain.reorgs,
  consensus_block_tx_count: ({ chain }) => chain.tree.tip.block?.txs.length ?? 0,
  consensus_block_transactions_total: ({ chain }) => chain.addedTxs,
  mempool_transactions_added_total: ({ mempool }) => mempool.added,
  mempool_transactions_removed_total: ({ mempool }) => mempool.removed,
  mempool_transactions_pending: ({ mempool }) => mempool.metrics().pendingItems,
  tx_mempool_pending_items: ({ mempool }) => mempool.metrics().pendingItems,
  da_samples_verified_total: ({ sampler }) => sampler.verified,
  da_samples_failed_total: ({ sampler }) => sampler.failed,
  orphan_blocks_pending: ({ importer }) => importer.orphanCount,
  time_current_slot: ({ slot }) => slot,
  time_current_epoch: () => 0,
  time_slot_ticks_generated_total: ({ slotTicks }) => slotTicks,
};

export const MACHINE_METRICS = Object.keys(METRICS);

export function metricsOf(sources: MetricSources): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(METRICS).map(([name, read]) => [name, read(sources)]));
}
