/**
 * Actions that a backend or node kind can perform on a node or link. A fault is possible when both support it. Planning
 * checks this, so a run never finds out half-way.
 */
export const CAPABILITIES = [
  /** Stop a node (SIGTERM, then SIGKILL after 5 s), and start it again with the same files and addresses. */
  "node.restart",
  /** Stop a node, and start it again later. */
  "node.stop",
  /** Kill a node with SIGKILL. */
  "node.kill",
  /** Freeze a node's process, and resume it later. */
  "node.pause",
  /** Delete the state on disk while the node is stopped. */
  "disk.wipe",
  /** Make every write to a node's disk fail. */
  "disk.full",
  /** Discard the newest writes on the disk of a killed node. */
  "disk.power-cut",
  /** Start a planned node during the run. */
  "node.join",
  /** Cut all links between groups of nodes, both ways or one. */
  "link.partition",
  /** Delay everything that is sent over a link, with jitter. */
  "link.delay",
  /** Drop a fraction of what is sent over a link. */
  "link.loss",
  /** Limit the bandwidth of a link. */
  "link.bandwidth",
  /** Set a node's clock ahead or behind. */
  "clock.offset",
] as const;

/** Faults that need no support from the backend if nodes can apply them to themselves. */
export const NODE_CONDITIONS = ["link.partition", "link.delay", "link.loss", "clock.offset"] as const;

/** Faults that need the backend to reach into a running node's disk. */
export const DISK_FAULTS: readonly Capability[] = ["disk.full", "disk.power-cut"];

export type Capability = (typeof CAPABILITIES)[number];
