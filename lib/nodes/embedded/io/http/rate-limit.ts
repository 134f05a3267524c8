import type { Clock } from "../../../../core/clock.ts";
import type { NodeConfig } from "../config.ts";

/**
 * Creates a rate limiter with one token bucket per client address. A call takes a token and returns 0. If the bucket is
 * empty, it returns the number of seconds until the next token, rounded up.
 */
export function createRateLimit({ burst, perSecond }: NonNullable<NodeConfig["http"]["rateLimit"]>, clock: Clock) {
  const buckets = new Map<string, { tokens: number; at: number }>();
  return (address: string): number => {
    const now = clock.now();
    const bucket = buckets.get(address) ?? { tokens: burst, at: now };
    const tokens = Math.min(burst, bucket.tokens + ((now - bucket.at) / 1000) * perSecond);
    const allowed = tokens >= 1;
    buckets.set(address, { tokens: allowed ? tokens - 1 : tokens, at: now });
    return allowed ? 0 : Math.ceil((1 - tokens) / perSecond);
  };
}
