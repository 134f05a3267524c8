import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Cluster } from "../../../../lib/model/backend/cluster.ts";

/** Returns the reason why this machine can't capture packets; false if it can. */
export function captureMissing(): string | false {
  if (process.platform !== "linux") return "packet captures require Linux";
  const probe = "import socket; socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0)";
  const { status, error } = spawnSync("python3", ["-c", probe]);
  if (error) return "packet captures require python3 (apt-get install python3)";
  return status === 0 ? false : "packet captures require permission to open packet sockets (root)";
}

/** A captured TCP segment. Times are ms since the epoch. */
interface Segment {
  readonly t: number;
  readonly from: string;
  readonly to: string;
  readonly seq: number;
  readonly flags: number;
  readonly payload: Buffer;
}

/** Flags of TCP segments (RFC 9293). */
const FIN = 1;
const SYN = 2;
const RST = 4;

/** A frame that one node sent to another, decoded from the captured bytes by the documented layout alone. */
export interface WireFrame {
  readonly t: number;
  readonly from: string;
  readonly to: string;
  readonly type: number;
}

/** Captured traffic between nodes: the TCP segments and their frames. It omits connections with an unidentified end. */
export interface Seen {
  readonly segments: readonly {
    readonly t: number;
    readonly from: string;
    readonly to: string;
    readonly bytes: number;
  }[];
  readonly frames: readonly WireFrame[];
  readonly connections: readonly {
    /** The node that dialled. */
    readonly from: string;
    readonly to: string;
    /** True once neither end can send any more. */
    readonly isOver: boolean;
  }[];
}

export interface Capture extends AsyncDisposable {
  /** Returns the traffic captured so far between the nodes of this cluster. */
  seen(cluster: Cluster): Promise<Seen>;
}

/** Frame types of the transport itself. The nodes' messages have higher numbers. */
export const WIRE = { greeting: 0, refusal: 1, ping: 2, probe: 3, echo: 4 } as const;
/** Offset of the length of the sender's name in a greeting, after the header, the protocol and two ids. */
const NAME_AT = 5 + 1 + 32 + 32;

/** Peer ports that a local network may use, one for each range that the backend tries. */
const PEER_PORTS = Array.from({ length: 16 }, (_, i) => 18_082 + 100 * i);

/** Captures loopback traffic on the nodes' peer ports. Must be called before the network starts. */
export async function startCapture(): Promise<Capture> {
  const script = join(import.meta.dirname, "capture.py");
  const child = spawn("python3", [script, ...PEER_PORTS.map(String)], { stdio: ["pipe", "pipe", "inherit"] });
  const lines: string[] = [];
  const reader = createInterface({ input: child.stdout });
  const ready = Promise.withResolvers<void>();
  const marks: (() => void)[] = [];
  reader.on("line", (line) => {
    if (line === "ready") ready.resolve();
    else if (line === "mark") marks.shift()?.();
    else lines.push(line);
  });
  child.once("exit", (code) => ready.reject(new Error(`the capture ended with ${code}`)));
  await ready.promise;
  return {
    async seen(cluster) {
      const { promise, resolve } = Promise.withResolvers<void>();
      marks.push(resolve);
      child.stdin.write("m");
      await promise;
      return read(lines, cluster);
    },
    async [Symbol.asyncDispose]() {
      child.removeAllListeners("exit");
      child.stdin.end();
      if (child.exitCode === null) await once(child, "exit");
    },
  };
}

function read(lines: readonly string[], cluster: Cluster): Seen {
  const listeners = new Map(
    cluster.nodes().map(({ planned, bound }) => [`${bound.host}:${bound.peerPort}`, planned.name]),
  );
  const ours = lines.map(segmentOf).filter(({ from, to }) => listeners.has(from) || listeners.has(to));
  // Another connection may reuse a port, so each SYN starts a new stream.
  const streams = new Map<string, Segment[][]>();
  for (const segment of ours) {
    const key = `${segment.from}>${segment.to}`;
    const lives = streams.get(key) ?? [];
    if (segment.flags & SYN || lives.length === 0) lives.push([]);
    lives.at(-1)?.push(segment);
    streams.set(key, lives);
  }
  const segments: { t: number; from: string; to: string; bytes: number }[] = [];
  const frames: WireFrame[] = [];
  const connections: { from: string; to: string; isOver: boolean }[] = [];
  for (const [key, lives] of streams) {
    const [source = "", target = ""] = key.split(">");
    for (const [i, life] of lives.entries()) {
      const back = streams.get(`${target}>${source}`)?.[i] ?? [];
      const from = listeners.get(source) ?? greeted(life);
      const to = listeners.get(target) ?? greeted(back);
      if (from === null || to === null) continue;
      segments.push(...life.map(({ t, payload }) => ({ t, from, to, bytes: payload.length })));
      frames.push(...framesOf(life).map(({ t, type }) => ({ t, from, to, type })));
      if (listeners.has(target)) connections.push({ from, to, isOver: isOver(life, back) });
    }
  }
  return { segments, frames: frames.sort((a, b) => a.t - b.t), connections };
}

/** True if one end has broken the connection, or both have closed it. */
function isOver(...ways: readonly (readonly Segment[])[]): boolean {
  const has = (way: readonly Segment[], flag: number) => way.some(({ flags }) => (flags & flag) !== 0);
  return ways.some((way) => has(way, RST)) || ways.every((way) => has(way, FIN));
}

function segmentOf(line: string): Segment {
  const [t, source, sport, target, dport, seq, flags, payload = ""] = line.split(" ");
  return {
    t: Number(t) * 1_000,
    from: `${source}:${sport}`,
    to: `${target}:${dport}`,
    seq: Number(seq),
    flags: Number(flags),
    payload: Buffer.from(payload, "hex"),
  };
}

/** Returns the sender's name from a stream's first frame. */
function greeted(life: readonly Segment[]): string | null {
  const bytes = Buffer.concat(inOrder(life).map(({ payload }) => payload));
  if (bytes.length <= NAME_AT || bytes[4] !== WIRE.greeting) return null;
  return bytes.toString("utf8", NAME_AT + 1, NAME_AT + 1 + (bytes[NAME_AT] ?? 0));
}

/**
 * Reads frames by their headers (length of the rest, u32 little-endian; type, u8). A frame has the time of its last
 * byte.
 */
function framesOf(life: readonly Segment[]): { readonly t: number; readonly type: number }[] {
  const frames: { t: number; type: number }[] = [];
  let held = Buffer.alloc(0);
  for (const { t, payload } of inOrder(life)) {
    held = Buffer.concat([held, payload]);
    while (held.length >= 5 && held.length >= 4 + held.readUInt32LE(0)) {
      frames.push({ t, type: held[4] ?? 0 });
      held = held.subarray(4 + held.readUInt32LE(0));
    }
  }
  return frames;
}

/** Returns the segments that have a payload in sequence order, without retransmissions. */
function inOrder(life: readonly Segment[]): readonly Segment[] {
  const first = life.find(({ payload }) => payload.length > 0)?.seq ?? 0;
  const place = (seq: number) => (seq - first) | 0;
  const bySeq = new Map(life.filter(({ payload }) => payload.length > 0).map((segment) => [segment.seq, segment]));
  return [...bySeq.values()].sort((a, b) => place(a.seq) - place(b.seq));
}
