/** Hands the errors that a run catches to `--debug`. The run's own records have no stacks, which name local paths. */

const watchers = new Set<(thrown: unknown) => void>();

export function announceError(thrown: unknown): void {
  for (const watcher of watchers) watcher(thrown);
}

/** Returns a function that ends the watch. */
export function watchErrors(watcher: (thrown: unknown) => void): () => void {
  watchers.add(watcher);
  return () => void watchers.delete(watcher);
}
