import type { Chain } from "../chain/chain.ts";
import { Mempool } from "../chain/mempool.ts";
import type { Transaction } from "../chain/types.ts";
import { BLOCK_FORMAT } from "../command/formats.ts";
import { isSince, RECORDED } from "../command/version.ts";
import type { Deployment } from "../config/deployment.ts";
import type { UserConfig } from "../config/user.ts";
import type { Content } from "../network/messages.ts";
import type { Peer, Peers } from "../network/peers.ts";
import { Sync } from "../network/sync.ts";
import type { Log } from "./log.ts";
import { Wallet } from "./wallet.ts";

type Phase = "AwaitingGenesisTime" | "InitialBlockDownload" | "ProlongedBootstrapPeriod" | "Following";

interface Parts {
  user: UserConfig;
  deployment: Deployment;
  chain: Chain;
  peers: Peers;
  log: Log;
  name: string;
}

/** The state that the API, the leader and the network share. */
export class Node {
  readonly user: UserConfig;
  readonly deployment: Deployment;
  readonly chain: Chain;
  readonly peers: Peers;
  readonly log: Log;
  readonly name: string;
  readonly mempool = new Mempool();
  readonly wallet: Wallet;
  readonly sync: Sync;
  phase: Phase = "AwaitingGenesisTime";
  lastBlockAt = 0;
  /** A transaction can arrive after the block that includes it. It must not go back into the mempool then. */
  private readonly seen = new Set<string>();

  constructor({ user, deployment, chain, peers, log, name }: Parts) {
    this.user = user;
    this.deployment = deployment;
    this.chain = chain;
    this.peers = peers;
    this.log = log;
    this.name = name;
    this.wallet = new Wallet(user, chain);
    this.sync = new Sync(chain, peers);
    chain.on("switched", (lost, gained) => {
      this.lastBlockAt = Date.now();
      for (const transaction of lost) this.mempool.add(transaction);
      for (const { hash } of gained) this.seen.add(hash);
      this.mempool.remove(gained);
    });
    chain.on("final", ({ block }) => {
      for (const { hash } of block.transactions) this.mempool.retained.delete(hash);
    });
    // Without peers, every new block is the node's own.
    chain.on("block", () => {
      if (peers.connected.size > 0) return;
      const target = "logos_blockchain::network_service::backends::libp2p::gossipsub";
      const reason = isSince(RECORDED) ? "NoPeersSubscribedToTopic" : "InsufficientPeers";
      log.error(target, `failed to broadcast message to topic: /cryptarchia/1.0.0 ${reason}`);
    });
  }

  enter(phase: Phase): void {
    this.phase = phase;
    this.log.info("chain::service", `entering ${phase} phase`);
  }

  /** Adds a transaction to the mempool and relays it. */
  submit(transaction: Transaction, from?: Peer): void {
    if (from && this.seen.has(transaction.hash)) return;
    this.seen.add(transaction.hash);
    if (this.mempool.add(transaction)) this.peers.broadcast({ type: "transaction", transaction }, from);
  }

  receive(content: Content, peer: Peer): void {
    const blocks = content.type === "blocks" ? content.blocks : content.type === "block" ? [content.block] : [];
    const foreign = blocks.find(({ header }) => !header.proof_of_leadership.proof.startsWith(BLOCK_FORMAT));
    if (foreign) return this.log.error("chain::service", `block ${foreign.header.id} has an unknown format`);
    if (content.type === "transaction") this.submit(content.transaction, peer);
    else this.sync.receive(content, peer);
  }
}
