/**
 * The listeners that receive the errors which a run catches, for `--debug`. The run's own records omit stack traces,
 * because those contain local paths.
 */

const watchers = new Set<(thrown: unknown) => void>();

export function announceError(thrown: unknown): void {
  for (const watcher of watchers) watcher(thrown);
}

/** Calls `watcher` with each error that a run catches. Returns a function that unsubscribes it. */
export function watchErrors(watcher: (thrown: unknown) => void): () => void {
  watchers.add(watcher);
  return () => void watchers.delete(watcher);
}
