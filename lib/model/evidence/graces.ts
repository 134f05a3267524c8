/** A time before or after a disturbance, in which checks still excuse its effects. */
interface Grace {
  readonly ms: number;
  /** The behaviour that is excused. This and `why` are cells of the manual's table. */
  readonly excuses: string;
  readonly why: string;
}

/** All graces. No profile scales them. */
export const GRACES = {
  notice: {
    ms: 2_400,
    excuses: "a node, before its silence is recorded",
    why: "a request times out after 2 s, and nodes are polled every 0.4 s",
  },
  exit: {
    ms: 2_000,
    excuses: "failed requests, before a planned exit",
    why: "the exit is recorded a moment later",
  },
  ending: {
    ms: 5_000,
    excuses: "errors, before any exit",
    why: "a node's services end one after the other",
  },
  stopping: {
    ms: 15_000,
    excuses: "silence, before any exit",
    why: "a node closes its API before it ends",
  },
  failing: {
    ms: 30_000,
    excuses: "failed requests, before the machine ends a node",
    why: "a node that runs out of memory is slow first",
  },
  answers: {
    ms: 10_000,
    excuses: "failed requests and refusals, after a restart or a recovery",
    why: "a node answers before all its services do",
  },
  returning: {
    ms: 30_000,
    excuses: "missing blocks of a node that never answers after a start or a pause",
    why: "it may load its state for that long",
  },
  warmUp: {
    ms: 10_000,
    excuses: "a node that doesn't lead or take its role in Blend, after it went online or an epoch began",
    why: "it still starts its services",
  },
  clockChange: {
    ms: 10_000,
    excuses: "early blocks, before a change of a node's clock is recorded",
    why: "the node confirms the change only later",
  },
  retry: {
    ms: 1_000,
    excuses: "late blocks in a simulation, after a fault; at least a slot",
    why: "nodes repeat the requests that the fault has swallowed",
  },
  dial: {
    ms: 3_000,
    excuses: "missed shares at the start, and missed blocks after a change of program",
    why: "embedded nodes dial again after at most 2 s",
  },
  connect: {
    ms: 10_000,
    excuses: "shares and transactions that a node doesn't pass on, after a fault",
    why: "it has to connect first, and sends neither again",
  },
  embeddedGossip: {
    ms: 30_000,
    excuses: "transactions that an embedded node doesn't receive, after a fault",
    why: "its peers may still write to the old connection",
  },
  realGossip: {
    ms: 70_000,
    excuses: "the same for a `logos` node",
    why: "gossip takes a peer back only after a minute",
  },
  providerRequest: {
    ms: 30_000,
    excuses: "a lost declaration or withdrawal, after a fault",
    why: "the node may still lack its peers",
  },
  catchUp: {
    ms: 30_000,
    excuses: "a node that is behind, after a fault; `keep-up` adds 20 slots and the time of slow links",
    why: "it has to connect and download",
  },
  deadConnection: {
    ms: 60_000,
    excuses: "lost connections and their errors, after a fault",
    why: "nodes drop a dead connection only when it times out",
  },
  unheard: {
    ms: 90_000,
    excuses: "lost blocks, after a fault",
    why: "peers can take over a minute to hear a real node again",
  },
  overload: {
    ms: 5_000,
    excuses:
      "lateness, after a stall or too little CPU, whose own length is added; lost blocks and transactions, after a short silence",
    why: "nodes work off their backlog, and then reconnect",
  },
  apiServer: {
    ms: 5_000,
    excuses: "silence, after an outage of the API server or of pods",
    why: "a restarted API server forwards no requests at first",
  },
  cluster: {
    ms: 60_000,
    excuses: "lateness, after such an outage; its own length is added",
    why: "the API server has to reach every pod again",
  },
} as const satisfies Readonly<Record<string, Grace>>;

/** Maximum delay until an unresponsive node is noticed. */
export const NOTICE_MS = GRACES.notice.ms;
