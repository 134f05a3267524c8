/** A time before or after a disturbance, in which checks still excuse its effects. */
interface Grace {
  readonly ms: number;
}

/** All grace periods. No profile scales them. */
export const GRACES = {
  /**
   * Excuses a node, before its silence is recorded. A request times out after 2 s, and nodes are polled every 0.4 s.
   */
  notice: { ms: 2_400 },
  /** Excuses failed requests, before a planned exit. The exit is recorded a moment later. */
  exit: { ms: 2_000 },
  /** Excuses errors, before any exit. A node's services end one after the other. */
  ending: { ms: 5_000 },
  /** Excuses silence, before any exit. A node closes its API before it ends. */
  stopping: { ms: 15_000 },
  /** Excuses failed requests, before the machine ends a node. A node that runs out of memory is slow first. */
  failing: { ms: 30_000 },
  /**
   * Excuses failed requests and refusals, after a restart or a recovery. A node answers before all its services do.
   */
  answers: { ms: 10_000 },
  /**
   * Excuses missing blocks of a node that never answers after a start or a pause. It may load its state for that long.
   */
  returning: { ms: 30_000 },
  /**
   * Excuses a node that doesn't lead or take its role in Blend, after it went online or an epoch began. It still starts
   * its services.
   */
  warmUp: { ms: 10_000 },
  /** Excuses early blocks, before a change of a node's clock is recorded. The node confirms the change only later. */
  clockChange: { ms: 10_000 },
  /**
   * Excuses late blocks in a simulation, after a fault; at least a slot. Nodes repeat the requests that the fault has
   * swallowed.
   */
  retry: { ms: 1_000 },
  /**
   * Excuses missed shares at the start, and missed blocks after a change of program. Embedded nodes dial again after at
   * most 2 s.
   */
  dial: { ms: 3_000 },
  /**
   * Excuses shares and transactions that a node doesn't pass on, after a fault. It has to connect first, and sends
   * neither again.
   */
  connect: { ms: 10_000 },
  /**
   * Excuses transactions that an embedded node doesn't receive, after a fault. Its peers may still write to the old
   * connection.
   */
  embeddedGossip: { ms: 30_000 },
  /** Excuses transactions that a `logos` node misses, after a fault. Gossip takes a peer back only after a minute. */
  realGossip: { ms: 70_000 },
  /** Excuses a lost declaration or withdrawal, after a fault. The node may still lack its peers. */
  providerRequest: { ms: 30_000 },
  /**
   * Excuses a node that is behind, after a fault; `keep-up` adds 20 slots and the time of slow links. It has to connect
   * and download.
   */
  catchUp: { ms: 30_000 },
  /** Excuses lost connections and their errors, after a fault. Nodes drop a dead connection only when it times out. */
  deadConnection: { ms: 60_000 },
  /** Excuses lost blocks, after a fault. Peers can take over a minute to hear a real node again. */
  unheard: { ms: 90_000 },
  /**
   * Excuses lateness, after a stall or too little CPU, whose own length is added; lost blocks and transactions, after a
   * short silence. Nodes work off their backlog, and then reconnect.
   */
  overload: { ms: 5_000 },
  /**
   * Excuses silence, after an outage of the API server or of pods. A restarted API server forwards no requests at
   * first.
   */
  apiServer: { ms: 5_000 },
  /** Excuses lateness, after such an outage; its own length is added. The API server has to reach every pod again. */
  cluster: { ms: 60_000 },
} as const satisfies Readonly<Record<string, Grace>>;

/** Maximum delay until an unresponsive node is noticed. */
export const NOTICE_MS = GRACES.notice.ms;
