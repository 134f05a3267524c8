import type { Capability } from "../../model/backend/capability.ts";

/**
 * The faults that this backend injects with relays (proxies between nodes). Many kernels can't delay packets, and no
 * kernel can shift the clock of one container.
 */
export const RELAYED: readonly Capability[] = ["link.delay", "clock.offset"];
