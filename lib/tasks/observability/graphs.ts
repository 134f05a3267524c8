/** The name of one metric on each kind of node that has it. */
type Names = Readonly<Partial<Record<"embedded" | "logos" | "nomos", string>>>;

/** A graph in a dashboard. */
export interface Graph {
  readonly title: string;
  /** The metric that it shows. */
  readonly names: Names;
  /** PromQL query; draws a line for each node. */
  readonly query: string;
  /** Grafana's name of the unit; a plain number by default. */
  readonly unit?: string;
  /** A label that splits each node's line. */
  readonly by?: string;
}

/** Time window for `rate()` queries. It must cover several scrapes or pushes. */
const WINDOW = "30s";

const both = (name: string): Names => ({ embedded: name, logos: name });
const embedded = (name: string): Names => ({ embedded: name });
const logos = (name: string): Names => ({ logos: name });
const nomos = (name: string): Names => ({ nomos: name });

/**
 * Adds up each node's series. The node's name is the first of three labels that is set: `node` if `setup-observability`
 * scraped it, `instance` for other scrapes, and `job` if the node pushed it.
 */
function perNode(names: Names, seriesOf = (name: string) => name, by?: string): string {
  const series = [...new Set(Object.values(names))].map(seriesOf).join(" or ");
  const joined = `label_join(${series}, "node", ";", "node", "instance", "job")`;
  return `sum by (${by === undefined ? "node" : `node, ${by}`}) (label_replace(${joined}, "node", "$1", "node", ";*([^;]+).*"))`;
}

const rateOf = (suffix: string) => (name: string) => `rate(${name}${suffix}[${WINDOW}])`;

const level = (title: string, names: Names): Graph => ({ title, names, query: perNode(names) });

function rate(title: string, names: Names, by?: string): Graph {
  return { title, names, query: perNode(names, rateOf(""), by), unit: "ops", ...(by !== undefined && { by }) };
}

function behind(title: string, names: Names): Graph {
  return { title, names, query: `scalar(max(${perNode(names)})) - ${perNode(names)}` };
}

/** Shows the mean of a histogram. Percentiles would mislead, because the first bucket of real nodes ends at 5 s. */
function meanTime(title: string, names: Names): Graph {
  return { title, names, query: `${perNode(names, rateOf("_sum"))} / ${perNode(names, rateOf("_count"))}`, unit: "s" };
}

const HEIGHT = both("consensus_tip_height");
const FINAL = both("consensus_finalized_height");
const SLOT = both("time_current_slot");
/** A metric that every running node has, whatever it is doing. */
const ALWAYS: Names = { ...SLOT, nomos: "consensus_processed_blocks" };

const tipHeight = level("Tip height", HEIGHT);
const peers = level("Connected peers", both("consensus_peers_connected"));
const pending = level("Pending transactions", both("mempool_transactions_pending"));
const requests = rate("Requests", both("http_requests_total"));
const failedRequests = rate("Failed requests", both("http_requests_failed_total"));
const processed = rate("Blocks processed", {
  embedded: "consensus_processed_blocks",
  nomos: "consensus_processed_blocks",
});

/** Graphs by the name of their dashboard. */
export const DASHBOARDS: Readonly<Record<string, readonly Graph[]>> = {
  overview: [
    tipHeight,
    behind("Blocks behind the highest node", HEIGHT),
    { title: "Blocks not yet finalised", names: FINAL, query: `${perNode(HEIGHT)} - ${perNode(FINAL)}` },
    processed,
    peers,
    pending,
    requests,
    failedRequests,
    {
      title: "Age of the newest sample",
      names: ALWAYS,
      query: `time() - ${perNode(ALWAYS, (name) => `timestamp(${name})`)}`,
      unit: "s",
    },
  ],
  consensus: [
    tipHeight,
    level("Final height", FINAL),
    level("Branches", embedded("consensus_branches_count")),
    level("Forks", logos("consensus_forks_count")),
    rate("Blocks imported", both("consensus_blocks_imported_total")),
    processed,
    rate("Blocks proposed", {
      embedded: "consensus_blocks_proposed_total",
      logos: "consensus_proposals_created_total",
    }),
    rate("Blocks received", { logos: "consensus_proposals_received_total", nomos: "received_blocks" }),
    rate("Blocks refused", { embedded: "consensus_blocks_refused_total", logos: "consensus_apply_block_failed_total" }),
    meanTime("Mean time to apply a block", logos("consensus_apply_block_seconds")),
    rate("Reorganisations", embedded("consensus_reorgs_total")),
    level("Orphans", both("orphan_blocks_pending")),
    level("Slot", both("consensus_current_slot")),
    level("Epoch", both("consensus_current_epoch")),
  ],
  time: [
    level("Slot", SLOT),
    level("Epoch", both("time_current_epoch")),
    rate("Slots started", embedded("time_slot_ticks_generated_total")),
    behind("Slots behind the fastest node", SLOT),
  ],
  mempool: [
    pending,
    rate("Transactions added", both("mempool_transactions_added_total")),
    rate("Transactions removed", both("mempool_transactions_removed_total")),
    level("Transactions in the tip block", embedded("consensus_block_tx_count")),
    rate("Transactions in blocks", both("consensus_block_transactions_total")),
  ],
  "data-availability": [
    rate("Samples verified", embedded("da_samples_verified_total")),
    rate("Samples failed", embedded("da_samples_failed_total")),
    rate("Network events", nomos("behaviour_events_received"), "event"),
  ],
  network: [
    peers,
    level("Connections", { embedded: "network_connections", logos: "consensus_connections" }),
    level("Pending connections", embedded("network_connections_pending")),
    rate("Connections opened", embedded("consensus_connections_total")),
    rate("Failed dials", logos("network_dial_failures_total")),
    rate("Requests for a peer's tip", logos("chainsync_requests_total"), "result"),
  ],
  api: [
    requests,
    failedRequests,
    rate(
      "Responses by status",
      { embedded: "http_responses_total", logos: "http_request_duration_seconds_count" },
      "status",
    ),
    meanTime("Mean duration", logos("http_request_duration_seconds")),
  ],
  blend: [
    level("Connected peers", logos("blend_core_peers_negotiated")),
    rate("Messages sent", { logos: "blend_messages_sent_total", nomos: "successful_outbound_messages" }),
    rate("Messages received", { logos: "blend_messages_received_total", nomos: "successful_inbound_messages" }),
    rate("Packets mixed", logos("blend_mix_packets_processed_total")),
    rate("Messages that could not be sent", {
      logos: "blend_outbound_messages_failed_total",
      nomos: "failed_outbound_messages",
    }),
  ],
  storage: [
    rate("Operations", logos("storage_request_duration_seconds_count")),
    rate("Failed operations", logos("storage_request_failed_total")),
    meanTime("Mean duration", logos("storage_request_duration_seconds")),
  ],
};
