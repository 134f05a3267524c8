import type { ShapedPeer, Traffic } from "./traffic.ts";

/** The state of a container's packet filter. Packet counts start when its rules are applied. */
export interface FilterState {
  readonly incoming: readonly {
    readonly from: string;
    readonly loss: number;
    /** Packets from the peer that reached the filter. */
    readonly seen: number;
    readonly dropped: number;
  }[];
  /** Peers to which all packets are dropped. */
  readonly outgoing: readonly { readonly to: string; readonly dropped: number }[];
  /** Peers to which packets are delayed or limited. */
  readonly shaped: readonly Line[];
}

/** A shaped connection to a peer. */
export interface Line {
  readonly to: string;
  /** Bandwidth in kbit/s. */
  readonly kbit: number;
  /** The number of packets sent. */
  readonly sent: number;
  readonly bytes: number;
  /** Packets that had to wait; with a delay, every packet. */
  readonly waited: number;
  /** Packets dropped because the queue was full. */
  readonly dropped: number;
}

/**
 * Nothing reads this queue, so the kernel drops its packets silently. With DROP in OUTPUT, UDP senders would get EPERM,
 * which never happens on a real network.
 */
const UNREAD_QUEUE = "NFQUEUE --queue-num 65535";

/**
 * Returns the whole filter table for `iptables-restore`, which applies it in one step. Each lossy peer has one rule
 * that counts packets and one that drops them.
 * @param hasQueue true if the kernel supports the NFQUEUE target
 */
export function tableOf({ incoming, outgoing }: Traffic, hasQueue: boolean): string {
  const losses = incoming.flatMap(({ from, loss }) => [
    `-A INPUT -s ${from}/32`,
    `-A INPUT -s ${from}/32 ${loss < 1 ? `-m statistic --mode random --probability ${loss.toFixed(9)} ` : ""}-j DROP`,
  ]);
  const cuts = outgoing.flatMap(({ to, cut }) =>
    cut ? [`-A OUTPUT -d ${to}/32 -j ${hasQueue ? UNREAD_QUEUE : "DROP"}`] : [],
  );
  const chains = ["INPUT", "FORWARD", "OUTPUT"].map((chain) => `:${chain} ACCEPT [0:0]`);
  return `${["*filter", ...chains, ...losses, ...cuts, "COMMIT"].join("\n")}\n`;
}

const RULE = /^\[(\d+):\d+\] -A (INPUT|OUTPUT) -[sd] ([\d.]+)\/32(?:.* --probability ([\d.]+))?(?: -j (\w+)|$)/;

const LINE =
  /^qdisc (tbf|netem) .*? parent (\S+) .*?rate (\d+)([KMG]?)bit.*\n Sent (\d+) bytes (\d+) pkt \(dropped (\d+), overlimits (\d+)/gm;
const FLOW = /flowid (\S+).*\n +match ([0-9a-f]{8})\/f{8} at 16$/gm;
const IN_BIT: Readonly<Record<string, number>> = { "": 1, K: 1e3, M: 1e6, G: 1e9 };

/** Parses the output of `iptables-save -c` and of `tc` for queues and filters. */
export function stateOf(saved: string): FilterState {
  const seen = new Map<string, number>();
  const incoming: FilterState["incoming"][number][] = [];
  const outgoing: FilterState["outgoing"][number][] = [];
  for (const line of saved.split("\n")) {
    const [, packets, chain, address = "", probability = "1", target] = RULE.exec(line.trimEnd()) ?? [];
    if (packets === undefined) continue;
    if (chain === "OUTPUT") outgoing.push({ to: address, dropped: Number(packets) });
    else if (target === undefined) seen.set(address, Number(packets));
    else {
      // The kernel stores the probability with 31 bits.
      const loss = Number(Number(probability).toFixed(6));
      incoming.push({ from: address, loss, seen: seen.get(address) ?? 0, dropped: Number(packets) });
    }
  }
  return { incoming, outgoing, shaped: linesOf(saved) };
}

function linesOf(shown: string): readonly Line[] {
  const addresses = new Map([...shown.matchAll(FLOW)].map(([, id = "", hex = ""]) => [id, addressOf(hex)]));
  return [...shown.matchAll(LINE)].map(([, kind, id = "", rate, unit = "", bytes, sent, dropped, waited]) => ({
    to: addresses.get(id) ?? id,
    kbit: (Number(rate) * (IN_BIT[unit] ?? 1)) / 1_000,
    sent: Number(sent),
    bytes: Number(bytes),
    waited: Number(kind === "netem" ? sent : waited),
    dropped: Number(dropped),
  }));
}

function addressOf(hex: string): string {
  return [0, 2, 4, 6].map((at) => Number.parseInt(hex.slice(at, at + 2), 16)).join(".");
}

/**
 * The rate for unlimited connections, faster than any network. The kernel needs one to keep randomly delayed packets in
 * order.
 */
const UNLIMITED_KBIT = 10_000_000;
/** Size of a full packet in a run's network, as the kernel counts it. */
const FRAME_BYTES = 1_514;
/** A rate-limited link queues this many ms of traffic, and at least the initial TCP window of ten packets. */
const QUEUE_MS = 200;
const MIN_QUEUE_BYTES = 10 * FRAME_BYTES;
/** A burst is this many ms of traffic. It must fit at least one full packet, or nothing could be sent. */
const BURST_MS = 20;
const MIN_BURST_BYTES = 2 * FRAME_BYTES;
/** Maximum number of packets in flight: enough for large packets at 100 Mbit/s with a delay of 1 s. */
const MAX_IN_FLIGHT = 10_000;

/**
 * Returns the `tc` commands for the interface to the peers, one per line and without the device. Each peer gets a
 * class, chosen by address, so other traffic on the interface isn't affected. Empty if nothing is shaped.
 */
export function shapingOf({ outgoing }: Traffic): string {
  const shaped = outgoing.filter((peer) => !peer.cut && (isDelayed(peer) || peer.bandwidthKbit !== undefined));
  if (shaped.length === 0) return "";
  const classes = shaped.flatMap((peer, i) => classOf(peer, `1:${(i + 1).toString(16)}`));
  return `${["qdisc add root handle 1: htb", ...classes].join("\n")}\n`;
}

export function isDelayed({ delayMs, jitterMs }: ShapedPeer): boolean {
  return delayMs > 0 || jitterMs > 0;
}

function classOf(peer: ShapedPeer, id: string): string[] {
  return [
    `class add parent 1: classid ${id} htb rate ${UNLIMITED_KBIT}kbit quantum 60000`,
    `qdisc add parent ${id} ${lineOf(peer)}`,
    `filter add parent 1: protocol ip prio 1 u32 match ip dst ${peer.to}/32 flowid ${id}`,
  ];
}

function lineOf(peer: ShapedPeer): string {
  const { delayMs, jitterMs, bandwidthKbit = UNLIMITED_KBIT } = peer;
  if (isDelayed(peer)) {
    // netem's jitter is centred on the delay; ours only adds to it.
    const half = jitterMs / 2;
    return `netem limit ${MAX_IN_FLIGHT} delay ${micros(delayMs + half)} ${micros(half)} rate ${bandwidthKbit}kbit`;
  }
  const burst = Math.max(MIN_BURST_BYTES, bytesIn(BURST_MS, bandwidthKbit));
  const queue = Math.max(MIN_QUEUE_BYTES, bytesIn(QUEUE_MS, bandwidthKbit));
  return `tbf rate ${bandwidthKbit}kbit burst ${burst}b limit ${burst + queue}b`;
}

function bytesIn(ms: number, kbit: number): number {
  return Math.ceil((kbit * ms) / 8);
}

function micros(ms: number): string {
  return `${Math.round(ms * 1_000)}us`;
}
