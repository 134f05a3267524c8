/**
 * The only source of time and of waiting. Code that waits gets a clock: the system clock in `lib/host` or the virtual
 * clock of a simulation.
 */
export interface Clock {
  /** Milliseconds since an arbitrary origin. Never goes back. */
  now(): number;
  /** Resolves after `ms`. Rejects with the signal's reason if `signal` aborts first. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}
