/** A time before or after a disturbance, in which checks still excuse its effects. */
interface Grace {
  readonly ms: number;
}

/** All grace periods. No profile scales them. */
export const GRACES = {
  /**
   * Excuses a node just before its silence is recorded. Requests time out after 2 s; nodes are polled every 0.4 s.
   */
  notice: { ms: 2_400 },
  /** Excuses failed requests just before a planned exit, because the exit is recorded a moment late. */
  exit: { ms: 2_000 },
  /** Excuses errors just before any exit, because a node's services end one after the other. */
  ending: { ms: 5_000 },
  /** Excuses silence just before any exit, because a node closes its API before it ends. */
  stopping: { ms: 15_000 },
  /** Excuses failed requests just before the machine kills a node. A node that runs out of memory slows down first. */
  failing: { ms: 30_000 },
  /**
   * Excuses failed requests and refusals after a restart or a recovery. A node answers before all its services do.
   */
  answers: { ms: 10_000 },
  /**
   * Excuses missing blocks of a node that never answers after a start or pause. Loading its state may take this long.
   */
  returning: { ms: 30_000 },
  /**
   * Excuses a node that doesn't lead or take its role in Blend just after it went online or an epoch began. The node is
   * still starting its services.
   */
  warmUp: { ms: 10_000 },
  /** Excuses early blocks just before a change of a node's clock is recorded. The node confirms the change late. */
  clockChange: { ms: 10_000 },
  /**
   * Excuses late blocks after a fault in a simulation, for at least a slot. Nodes have to repeat the requests that were
   * lost in the fault.
   */
  retry: { ms: 1_000 },
  /**
   * Excuses missed shares at the start, and missed blocks after a change of program. Embedded nodes dial again after at
   * most 2 s.
   */
  dial: { ms: 3_000 },
  /**
   * Excuses shares and transactions that a node doesn't pass on after a fault. The node has to connect first, and
   * doesn't resend them.
   */
  connect: { ms: 10_000 },
  /**
   * Excuses transactions that an embedded node doesn't receive after a fault. Its peers may still write to the old
   * connection.
   */
  embeddedGossip: { ms: 30_000 },
  /** Excuses transactions that a `logos` node misses after a fault. Gossip readmits a peer only after a minute. */
  realGossip: { ms: 70_000 },
  /** Excuses a declaration or withdrawal that is lost after a fault. The node may still lack its peers. */
  providerRequest: { ms: 30_000 },
  /**
   * Excuses a node that is behind after a fault, because it has to connect and download. `keep-up` adds 20 slots and
   * the delay of slow links.
   */
  catchUp: { ms: 30_000 },
  /** Excuses lost connections and their errors after a fault. Nodes drop a dead connection only when it times out. */
  deadConnection: { ms: 60_000 },
  /** Excuses lost blocks after a fault. Peers can take over a minute to receive from a real node again. */
  unheard: { ms: 90_000 },
  /**
   * Excuses lateness after a stall or CPU starvation, whose duration is added to this time. Also excuses lost blocks
   * and transactions after a short silence. Nodes work off their backlog, and then reconnect.
   */
  overload: { ms: 5_000 },
  /**
   * Excuses silence after an outage of the API server or of pods. A restarted API server forwards no requests at first.
   */
  apiServer: { ms: 5_000 },
  /**
   * Excuses lateness after an outage of the API server or of pods, whose duration is added to this time. The API server
   * has to reach every pod again.
   */
  cluster: { ms: 60_000 },
} as const satisfies Readonly<Record<string, Grace>>;

/** Maximum delay until an unresponsive node is noticed. */
export const NOTICE_MS = GRACES.notice.ms;
