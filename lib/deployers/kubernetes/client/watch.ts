import type { V1ObjectMeta } from "@kubernetes/client-node";
import { pause, withDeadline } from "../../../core/wait.ts";
import type { KubeApi } from "./api.ts";

const RETRY_MS = 250;
/** The server ends each watch after this time. If a watch lasts longer, its connection has silently died. */
const WATCH_SECONDS = 60;

interface Watched {
  readonly metadata?: V1ObjectMeta;
}

export interface WatchListener<T> {
  /** Receives the full list at the start, and again after each disconnect that may have hidden changes. */
  all(objects: readonly T[]): void;
  changed(object: T, isDeleted: boolean): void;
}

/**
 * Follows objects until the signal aborts, across restarts of the API server.
 * @param path of a list, with a query
 * @throws CodedError NR-K8S-* if the list can no longer be read
 */
export async function watchObjects<T extends Watched>(
  api: KubeApi,
  path: string,
  listener: WatchListener<T>,
  signal: AbortSignal,
): Promise<void> {
  const what = "watch the run's pods";
  let version: string | undefined;
  const follow = async (inner: AbortSignal) => {
    const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=${WATCH_SECONDS}&resourceVersion=${version}`;
    const request = { path: `${path}&${query}`, signal: inner };
    for await (const { type, object } of api.stream<{ type: string; object: T }>(what, request)) {
      version = object.metadata?.resourceVersion;
      if (type === "ERROR") return;
      if (type !== "BOOKMARK") listener.changed(object, type === "DELETED");
    }
  };
  while (!signal.aborted) {
    if (version === undefined) {
      const list = await api.call<Watched & { items: T[] }>(what, { path, signal });
      version = list.metadata?.resourceVersion;
      listener.all(list.items);
    }
    const limit = { clock: api.clock, what, timeoutMs: (WATCH_SECONDS + 10) * 1_000, signal };
    await withDeadline(limit, follow).catch(() => {
      // After a failed watch, list the objects again. That either recovers or reports the cause.
      version = undefined;
    });
    await pause(api.clock, RETRY_MS, signal);
  }
}
