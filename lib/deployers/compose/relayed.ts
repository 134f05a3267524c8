import type { Capability } from "../../model/backend/capability.ts";

/** Many kernels can't delay packets, and none can shift the clock of one container. */
export const RELAYED: readonly Capability[] = ["link.delay", "clock.offset"];
