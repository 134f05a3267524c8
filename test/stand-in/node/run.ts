import { randomBytes } from "node:crypto";
import { enterFork } from "../chain/fork.ts";
import { Rules } from "../chain/rules.ts";
import type { Deployment } from "../config/deployment.ts";
import type { UserConfig } from "../config/user.ts";
import { ed25519PublicKey, peerId } from "../crypto/keys.ts";
import { serve } from "../http/server.ts";
import { Discovery } from "../network/discovery.ts";
import { Libp2p } from "../network/libp2p.ts";
import { Peers } from "../network/peers.ts";
import { listen } from "../network/quic.ts";
import { followTimeServer } from "../network/time.ts";
import { Log } from "./log.ts";
import { pushMetrics } from "./metrics.ts";
import { Node } from "./node.ts";
import { passPhases } from "./phases.ts";
import { Storage, StorageError } from "./storage.ts";

/** Runs the node until it receives a signal. */
export async function run(user: UserConfig, deployment: Deployment): Promise<void> {
  enterFork(deployment);
  const rules = new Rules(deployment);
  if (rules.chance >= 1) {
    const place =
      rules.chance > 1 ? "consensus/cryptarchia-engine/src/config.rs:130:10" : "zk/proofs/pol/src/lottery.rs:111:14";
    console.error(`thread 'main' (${process.pid}) panicked at ${place}:`);
    process.exit(101);
  }
  const log = new Log(user.tracing);
  const { swarm, initial_peers } = user.network.backend;
  const name = peerId(ed25519PublicKey(swarm.node_key ?? randomBytes(32).toString("hex")));
  if (!user.kms.backend.keys[user.blend.core.zk.secret_key_kms_id]) {
    const payload = 'ZK public key for provided ID should be stored in KMS.: "Failed to get public key."';
    log.panic(payload, "services/blend/src/lib.rs:195:14");
  }

  followTimeServer(user, rules);
  const discovery = new Discovery(user.network.backend);
  const peers = new Peers(name, log, () => ({ id: chain.tip.id, height: chain.tip.height }), discovery);
  const storage = await openStorage(user);
  const chain = storage.load(deployment.cryptarchia.genesis_block, rules);
  const replayed = chain.tip.height - chain.final.height;
  const heights = `tip_height=${chain.tip.height} lib_height=${chain.final.height}`;
  const node = new Node({ user, deployment, chain, peers, log, name });
  storage.keep(node.mempool);
  warnOfSkippedEpochs(node);
  admitTestPeer(node);
  // The real node logs nothing if the port is taken.
  await peers.open(swarm.host, swarm.port, (content, peer) => node.receive(content, peer)).catch(() => process.exit(1));
  log.info("logos_blockchain::libp2p", `libp2p peer_id:${name}`);
  await serve(node);
  pushMetrics(node);
  log.info(
    "chain::service",
    `recovering Cryptarchia tip=HeaderId(${chain.tip.id}) lib=HeaderId(${chain.final.id}) lib_height=${chain.final.height} genesis=HeaderId(${chain.genesis.id})`,
  );
  log.info("chain::service", `${replayed} blocks replayed. Chain recovery finished ${heights}`);
  for (const address of initial_peers) void peers.dialAtStart(address);
  await passPhases(node, storage.lastWrite ? Date.now() - storage.lastWrite : 0);
}

/** Loads QUIC only for its first datagram, because most runs have no test peer. */
function admitTestPeer(node: Node): void {
  const { wire } = node.peers;
  const libp2p = new Libp2p(node);
  wire.onForeign = (first, from) => {
    // A client's first datagram has the long header, and version 1.
    if (first.length < 1_200 || first.readUInt32BE(1) !== 1) return;
    wire.onForeign = listen(
      (datagram, to) => wire.sendForeign(datagram, to),
      (connection) => void libp2p.meet(connection),
    );
    wire.onForeign(first, from);
  };
}

async function openStorage(user: UserConfig): Promise<Storage> {
  try {
    const storage = new Storage(user);
    await storage.lock();
    return storage;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    console.log(`Exiting... ${error.message}.`);
    console.error(`Error: ${error.message}`);
    process.exit(1);
  }
}

function warnOfSkippedEpochs({ chain, log }: Node): void {
  chain.on("block", ({ epoch, parent, slot, stakeTotal }) => {
    if (!parent || epoch <= parent.epoch + 1) return;
    const epochs = `old_epoch=Epoch(${parent.epoch}) new_epoch=Epoch(${epoch}) epochs_skipped=${epoch - parent.epoch - 1}`;
    const stake = `old_total_stake=${parent.stakeTotal} new_total_stake=${stakeTotal}`;
    log.warn("logos_blockchain_ledger::cryptarchia", `skipped epochs ${epochs} ${stake} slot=Slot(${slot})`);
  });
}
