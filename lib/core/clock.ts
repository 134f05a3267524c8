/** The only way to read the time or to sleep. It is either the system clock or a simulation's virtual clock. */
export interface Clock {
  /** Milliseconds since an arbitrary origin. Never goes back. */
  now(): number;
  /** Resolves after `ms`. Rejects with the signal's reason if `signal` aborts first. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}
