import { setTimeout as sleep } from "node:timers/promises";
import { lead } from "./leader.ts";
import type { Node } from "./node.ts";

const IBD = "logos_blockchain_chain_network_service::bootstrap::ibd";
const SERVICE = "logos_blockchain_chain_network_service";
/** In the recordings, the initial download took this long without peers, and gave up on unreachable peers after 6 s. */
const EMPTY_DOWNLOAD_MS = 600;
const DOWNLOAD_PATIENCE_MS = 6_000;
const USUAL_ATTEMPTS = 3;

/** Goes through the startup phases. The node only proposes blocks once it reaches the last one. */
export async function passPhases(node: Node, offlineMs: number): Promise<void> {
  const { chain, log, user } = node;
  const { bootstrap } = user.cryptarchia.service;
  const continues = chain.final.height > 0 && offlineMs < bootstrap.offline_grace_period.grace_period;
  if (continues && !bootstrap.force_bootstrap) chain.goOnline();

  const wait = chain.rules.startMs - Date.now();
  if (wait > 0) {
    log.info(
      "chain::service",
      `genesis time is in the future genesis_time=${new Date(chain.rules.startMs).toISOString()}`,
    );
    node.enter("AwaitingGenesisTime");
    await sleep(wait);
    log.info("chain::service", "genesis time reached: finishing AwaitingGenesisTime phase");
  }

  node.enter("InitialBlockDownload");
  await download(node);
  log.info(SERVICE, "Initial Block Download completed successfully");

  if (!chain.online) {
    node.enter("ProlongedBootstrapPeriod");
    await sleep(bootstrap.prolonged_bootstrap_period);
    chain.goOnline();
    log.info("chain::service", "chain switched to online");
  }
  node.enter("Following");
  lead(node);
}

async function download({ user, peers, sync, log }: Node): Promise<void> {
  const { peers: wanted, tips_fetch_max_attempts: attempts } = user.cryptarchia.network.bootstrap.ibd;
  if (!wanted.length) {
    log.warn(IBD, "Skipping IBD as no peers are configured");
    await sleep(EMPTY_DOWNLOAD_MS);
    return;
  }
  const end = Date.now() + (DOWNLOAD_PATIENCE_MS * Number(attempts ?? USUAL_ATTEMPTS)) / USUAL_ATTEMPTS;
  while (!wanted.some((peer) => peers.connected.has(peer))) {
    if (Date.now() > end) {
      log.error(IBD, "no configured peer returned a tip this round");
      const reason = "Initial Block Download failed: AllPeersFailed(AllPeersFailed). Initiating graceful shutdown";
      log.error(SERVICE, `${reason}. Retry with different bootstrap peers`);
      process.exit(1);
    }
    await sleep(100);
  }
  sync.poll();
  await sleep(EMPTY_DOWNLOAD_MS);
}
