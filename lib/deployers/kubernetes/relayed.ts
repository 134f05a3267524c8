import type { Capability } from "../../model/backend/capability.ts";

/** The faults that need relays (proxies between nodes), because a NetworkPolicy can't inject them. */
export const RELAYED: readonly Capability[] = ["link.delay", "link.loss", "link.bandwidth", "clock.offset"];
