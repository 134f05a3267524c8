import { execFile } from "node:child_process";
import { promisify } from "node:util";
import {
  type CallOptions,
  type CustomExpectation,
  type CustomWorkload,
  nodeKind,
  scenario,
  type Transport,
} from "nomos-run";

/** The etcd binary, from Debian's etcd-server package. */
const ETCD = "/usr/bin/etcd";
const OLDEST: readonly [number, number] = [3, 4];
/** Timeout of a request to a member. A linearizable request needs a leader, whose election takes a second or two. */
const CALL_MS = 2_000;

/** A client for etcd's gateway, which accepts gRPC calls as JSON, with keys and values in base64. */
class EtcdClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Returns null if the member is healthy: it has a leader, and a quorum responds. */
  async lacks({ timeoutMs = CALL_MS, signal }: CallOptions): Promise<string | null> {
    const cancel = signal ? { signal } : {};
    const { text } = await this.#transport.request({
      server: "api",
      method: "GET",
      path: "/health",
      timeoutMs,
      ...cancel,
    });
    return text.includes('"true"') ? null : "it has no leader or no quorum";
  }

  /** Writes a key. Resolves with the revision once a quorum has stored it. */
  async put(key: string, value: string, signal: AbortSignal): Promise<number> {
    const answer = await this.#post("/v3/kv/put", { key: base64(key), value: base64(value) }, signal);
    return Number((answer as { header: { revision: string } }).header.revision);
  }

  /** Reads a key through the leader and a quorum; null if it doesn't exist. */
  async get(key: string, signal: AbortSignal): Promise<string | null> {
    return (await this.#range({ key: base64(key) }, signal)).get(key) ?? null;
  }

  /** Reads all keys with this prefix and their values, also through the leader and a quorum. */
  all(prefix: string, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const after = `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}`;
    return this.#range({ key: base64(prefix), range_end: base64(after) }, signal);
  }

  async #range(body: object, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const { kvs = [] } = (await this.#post("/v3/kv/range", body, signal)) as { kvs?: { key: string; value: string }[] };
    return new Map(kvs.map(({ key, value }) => [plain(key), plain(value)]));
  }

  async #post(path: string, body: object, signal: AbortSignal): Promise<unknown> {
    const request = {
      server: "api",
      method: "POST",
      path,
      body: JSON.stringify(body),
      timeoutMs: CALL_MS,
      signal,
    } as const;
    const { status, text } = await this.#transport.request(request);
    if (status !== 200) throw new Error(`${path} answered ${status}: ${text.slice(0, 200)}`);
    return JSON.parse(text);
  }
}

const base64 = (text: string) => Buffer.from(text).toString("base64");
const plain = (text: string) => Buffer.from(text, "base64").toString();

/** Members of an etcd cluster. */
export const etcd = nodeKind({
  name: "etcd",
  capabilities: ["node.restart", "node.stop", "node.kill", "node.pause", "link.partition", "link.loss"],

  async check() {
    const missing = `install Debian's etcd-server: apt-get install etcd-server`;
    const { stdout } = await promisify(execFile)(ETCD, ["--version"]).catch((cause: unknown) => {
      throw new Error(`${ETCD} can't be started; ${missing}`, { cause });
    });
    const [, major = 0, minor = 0] = (/etcd Version: (\d+)\.(\d+)/.exec(stdout) ?? []).map(Number);
    if (major < OLDEST[0] || (major === OLDEST[0] && minor < OLDEST[1])) {
      throw new Error(`${ETCD} is ${stdout.split("\n")[0]}, but at least ${OLDEST.join(".")} is needed; ${missing}`);
    }
  },

  render({ binding, bound, node, plan }) {
    const api = `http://${bound.host}:${bound.apiPort}`;
    // In a container, the runner uses another address than the other members.
    const listen = bound.reach ? `http://0.0.0.0:${bound.apiPort}` : api;
    // A relay may stand before the member, so it tells the others the address that they have for it.
    const dialled = binding.nodes.find(({ name }) => name === node.name) ?? bound;
    const peer = `http://${dialled.host}:${dialled.peerPort}`;
    const members = binding.nodes.map(({ name, host, peerPort }) => `${name}=http://${host}:${peerPort}`);
    const flags = {
      name: node.name,
      "data-dir": "data",
      "listen-client-urls": listen,
      "advertise-client-urls": api,
      "listen-peer-urls": `http://${bound.listen ?? bound.host}:${bound.peerPort}`,
      "initial-advertise-peer-urls": peer,
      "initial-cluster": members.join(","),
      "initial-cluster-state": "new",
      "initial-cluster-token": plan.seed,
      logger: "zap",
    };
    return {
      files: [],
      program: ETCD,
      // Without a pre-vote, a member that was cut off forces elections when it returns.
      args: [...Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]), "--pre-vote"],
      env: process.arch === "arm64" ? { ETCD_UNSUPPORTED_ARCH: "arm64" } : {},
    };
  },

  connect: (_, transport) => new EtcdClient(transport),
  lacks: (client, _, options) => client.lacks(options),
});

/** The workload's record of a write. */
interface Write {
  readonly n: number;
  readonly node: string;
  /** Why no quorum accepted the write, or why the key couldn't be read; absent if both succeeded. */
  readonly why?: string;
  /** When a quorum had stored the key; null if the write failed. */
  readonly acknowledgedAt: number | null;
  /** The value that the next member returned right after the write; null if it returned none. */
  readonly read: string | null;
}

/**
 * Writes keys to all members, and reads each from the next member. Each member has its own writer, so that requests to
 * an unreachable member don't look like an outage of the cluster.
 */
export const puts: CustomWorkload = {
  name: "puts",
  options: { pauseMs: 200 }, // stored in the plan, so --set can override it
  expectations: () => [writesGoOn],
  async start({ clock, cluster, events, plan, signal }) {
    const pauseMs = Number(plan.workloads.find(({ name }) => name === "puts")?.options["pauseMs"]);
    let keys = 0;
    const writeAndRead = async (node: string) => {
      const members = cluster.running();
      const index = members.findIndex(({ planned }) => planned.name === node);
      const writer = members[index];
      const reader = members[(index + 1) % members.length];
      if (!writer || !reader) return;
      const n = keys++;
      const write = { n, node, acknowledgedAt: null as number | null, read: null as string | null };
      try {
        await etcd.client(writer).put(`key-${n}`, `value-${n}`, signal);
        write.acknowledgedAt = clock.now();
        write.read = await etcd.client(reader).get(`key-${n}`, signal);
        events.emit("observation", { by: "puts", data: write });
      } catch (thrown) {
        signal.throwIfAborted();
        events.emit("observation", { by: "puts", data: { ...write, why: String(thrown) } });
      }
    };
    await Promise.all(
      plan.topology.nodes.map(async ({ name }) => {
        for (;;) {
          await writeAndRead(name);
          await clock.sleep(pauseMs, signal);
        }
      }),
    );
  },
};

/**
 * Writes must continue while a quorum is up, and reads must return them. At the end, every member must have every
 * acknowledged key.
 */
const writesGoOn: CustomExpectation = {
  name: "writes-go-on",
  options: { longestGapMs: 6_000 },

  // Reads the stores at the end of the run, while members still respond.
  async collect({ cluster, events, signal }) {
    for (const member of cluster.running()) {
      const keys = await etcd.client(member).all("key-", signal);
      const right = [...keys]
        .filter(([key, value]) => key.slice(4) === value.slice(6))
        .map(([key]) => Number(key.slice(4)));
      events.emit("observation", { by: "writes-go-on", data: { node: member.planned.name, keys: right } });
    }
  },

  judge({ events, plan }) {
    const most = Number(plan.expectations.find(({ name }) => name === "writes-go-on")?.options["longestGapMs"]);
    const seen = events.filter((event) => event.type === "observation");
    const writes = seen.filter(({ by }) => by === "puts").map(({ t, data }) => ({ t, ...(data as unknown as Write) }));
    const stores = seen.filter(({ by }) => by === "writes-go-on").map(({ data }) => data as unknown as Store);
    const taken = writes.filter(({ acknowledgedAt }) => acknowledgedAt !== null);
    const times = writes.flatMap(({ acknowledgedAt }) => acknowledgedAt ?? []).toSorted((a, b) => a - b);
    // Count the final gap up to the last attempt, since the cluster may never accept another write.
    times.push(...writes.slice(-1).map(({ t }) => t));
    const longestGapMs = Math.round(Math.max(0, ...times.map((t, i) => t - (times[i - 1] ?? t))));
    const stale = taken.filter(({ n, read, why }) => why === undefined && read !== `value-${n}`);
    const lost = stores.flatMap(({ node, keys }) => {
      const stored = new Set(keys);
      return taken
        .filter(({ n }) => !stored.has(n))
        .map(({ n }) => `${node} lacks key-${n}, although its write was acknowledged`);
    });
    const complete = taken.length > 0 && stores.length === plan.topology.nodes.length;
    const failed = lost.length + stale.length > 0 || longestGapMs > most;
    return {
      outcome: failed ? "failed" : complete ? "passed" : "inconclusive",
      summary:
        `${taken.length} of ${writes.length} writes acknowledged, longest gap ${longestGapMs} ms; ` +
        `${stale.length} stale reads, ${lost.length} lost keys in ${stores.length} members`,
      figures: {
        writes: writes.length,
        acknowledged: taken.length,
        longestGapMs,
        stale: stale.length,
        membersRead: stores.length,
        lost: lost.length,
      },
      limits: { longestGapMs: most, stale: 0, lost: 0 },
      findings: [...stale.map(({ n, read }) => `key-${n} was read as ${read}`), ...lost].slice(0, 20),
    };
  },
};

/** A member's final state: the indexes of the keys that have the correct value. */
interface Store {
  readonly node: string;
  readonly keys: readonly number[];
}

/** Restarts and kills three etcd members in turn. They must continue to accept writes and lose none. */
export default scenario("custom-node-kind")
  .needs("programs")
  .topologyWith((t) => t.validators(3))
  .withNodeKind(etcd)
  .enableNodeControl()
  .withWorkload(puts)
  .chaosWith((chaos) =>
    chaos.restart({ at: "5s", targets: "validator-0" }).kill({ at: "15s", for: "4s", targets: "validator-1" }),
  )
  .withRunDuration("35s")
  .build();
