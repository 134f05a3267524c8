/** A grace period before or after a fault or machine problem, during which checks still tolerate its effects. */
interface Grace {
  readonly ms: number;
}

/** All grace periods. No profile scales them. */
export const GRACES = {
  /**
   * A node may have been unresponsive for this long before the run records it. Requests time out after 2 s, and nodes
   * are polled every 0.4 s.
   */
  notice: { ms: 2_400 },
  /**
   * Checks tolerate failed requests for this long before a planned exit, because the exit is recorded a moment late.
   */
  exit: { ms: 2_000 },
  /**
   * Checks tolerate errors for this long before any exit of a node, because the node's services end one after the
   * other.
   */
  ending: { ms: 5_000 },
  /**
   * Checks tolerate an unresponsive node for this long before it exits, because a node closes its API before it ends.
   */
  stopping: { ms: 15_000 },
  /**
   * Checks tolerate failed requests for this long before the machine kills a node, because a node that runs out of
   * memory slows down first.
   */
  failing: { ms: 30_000 },
  /**
   * Checks tolerate failed requests and refusals for this long after a restart or a recovery, because a node answers
   * before all its services are ready.
   */
  answers: { ms: 10_000 },
  /**
   * If a node never answers after it was started or resumed, checks tolerate its missing blocks for this long, because
   * loading its state may take that time.
   */
  returning: { ms: 30_000 },
  /**
   * Checks tolerate a node that makes no blocks or doesn't take its role in Blend for this long after it went online or
   * an epoch began, because the node is still starting its services.
   */
  warmUp: { ms: 10_000 },
  /**
   * Checks tolerate blocks from future slots for this long before a change of a node's clock is recorded, because the
   * node confirms the change late.
   */
  clockChange: { ms: 10_000 },
  /**
   * In a simulation, checks tolerate late blocks for this long after a fault, and for at least a slot, because nodes
   * have to repeat the requests that were lost in the fault.
   */
  retry: { ms: 1_000 },
  /**
   * Checks tolerate missed blob shares for this long after the start, and missed blocks after a change of program,
   * because embedded nodes take up to 2 s to dial again.
   */
  dial: { ms: 3_000 },
  /**
   * For this long after a fault, checks tolerate that a node doesn't pass on blob shares and transactions. The node has
   * to reconnect first, and doesn't resend them.
   */
  connect: { ms: 10_000 },
  /**
   * For this long after a fault, checks tolerate that an embedded node misses transactions, because its peers may still
   * write to the old connection.
   */
  embeddedGossip: { ms: 30_000 },
  /**
   * For this long after a fault, checks tolerate that a `logos` node misses transactions, because its gossip protocol
   * readmits a peer only after a minute.
   */
  realGossip: { ms: 70_000 },
  /**
   * For this long after a fault, checks tolerate the loss of a Blend provider's declaration or withdrawal, because the
   * node may still lack its peers.
   */
  providerRequest: { ms: 30_000 },
  /**
   * For this long after a fault, checks tolerate that a node is behind, because it has to reconnect and download
   * blocks. The check `keep-up` adds 20 slots and the delay of slow links.
   */
  catchUp: { ms: 30_000 },
  /**
   * Checks tolerate lost connections and their errors for this long after a fault, because nodes drop a dead connection
   * only when it times out.
   */
  deadConnection: { ms: 60_000 },
  /**
   * Checks tolerate orphaned blocks for this long after a fault, because it can take over a minute until peers receive
   * a real node's blocks again.
   */
  unheard: { ms: 90_000 },
  /**
   * After the machine has stalled or lacked CPU time, checks tolerate lateness for this long plus the duration of that
   * problem. They also tolerate lost blocks and transactions for this long after a node was briefly unresponsive. In
   * both cases, nodes first work off their backlog and then reconnect.
   */
  overload: { ms: 5_000 },
  /**
   * Checks tolerate unresponsive nodes for this long after an outage of the Kubernetes API server or of pods, because a
   * restarted API server forwards no requests at first.
   */
  apiServer: { ms: 5_000 },
  /**
   * After an outage of the Kubernetes API server or of pods, checks tolerate lateness for this long plus the duration
   * of the outage, because the API server has to reach every pod again.
   */
  cluster: { ms: 60_000 },
} as const satisfies Readonly<Record<string, Grace>>;

/** Maximum delay until an unresponsive node is noticed. */
export const NOTICE_MS = GRACES.notice.ms;
