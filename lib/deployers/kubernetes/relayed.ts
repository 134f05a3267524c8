import type { Capability } from "../../model/backend/capability.ts";

/** The faults that a NetworkPolicy can't make. */
export const RELAYED: readonly Capability[] = ["link.delay", "link.loss", "link.bandwidth", "clock.offset"];
