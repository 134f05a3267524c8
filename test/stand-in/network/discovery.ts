import { parseMultiaddr } from "../chain/multiaddr.ts";
import type { UserConfig } from "../config/user.ts";
import type { Remote } from "./wire.ts";

/** Addresses of peers, by peer id. */
export type Table = Record<string, Remote>;

/** A request for peers holds a peer id, so it can't be smaller than this. */
const REQUEST_BYTES = 38;
const PRIVATE = /^(0|10|127|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168)\./;

/** Imitates how the real node discovers addresses that it wasn't given, and the settings that turn this off. */
export class Discovery {
  /** The address that this node announces. */
  readonly own: Remote;
  private readonly table: Table = {};
  private readonly announced: Table = {};
  private readonly remembers: boolean;
  private readonly insertsDialled: boolean;
  private readonly searches: boolean;

  constructor({ swarm, initial_peers }: UserConfig["network"]["backend"]) {
    const { identify, kademlia } = swarm;
    this.own = { address: swarm.host === "0.0.0.0" ? "127.0.0.1" : swarm.host, port: swarm.port };
    this.remembers = String(identify["cache_size"]) !== "0";
    this.insertsDialled = kademlia["kbucket_inserts"] !== "manual";
    this.searches = Number(kademlia["max_packet_size"] ?? Infinity) >= REQUEST_BYTES;
    for (const address of initial_peers.map(parseMultiaddr)) {
      if (address?.peer) this.table[address.peer] = { address: address.host, port: address.port };
    }
  }

  /** Records a new connection. @param dialled the peer's address, if this node opened the connection */
  met(peer: string, announced: Remote, dialled: Remote | null): void {
    if (this.remembers) this.announced[peer] = announced;
    if (!PRIVATE.test(announced.address)) this.table[peer] = announced;
    else if (dialled && this.insertsDialled) this.table[peer] ??= dialled;
  }

  /** Returns the addresses that this node passes on. */
  shared(): Table {
    return this.searches ? this.table : {};
  }

  /** Returns the entries of a peer's table that are new to this node. */
  learn(theirs: Table): [string, Remote][] {
    return this.searches ? Object.entries(theirs).filter(([peer]) => !this.table[peer]) : [];
  }

  /** Returns the addresses at which this node looks for a lost peer. */
  addressesOf(peer: string): Remote[] {
    return [this.announced[peer], this.table[peer]].filter((address) => address !== undefined);
  }
}
