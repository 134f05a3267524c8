import type { EventSink } from "../model/events/events.ts";
import type { RunContext } from "../model/run-context.ts";
import { ownError } from "./own-error-text.ts";

type Sources = Pick<RunContext, "cluster" | "feed">;

/**
 * Wraps the block feed and the cluster for custom code, so that an error in a user's listener is blamed on that
 * listener. It would otherwise look like a failure of the node that was being polled.
 */
export function guardListeners(
  { cluster, feed }: Sources,
  component: { readonly name: string; readonly isWorkload: boolean },
  events: EventSink,
): Sources {
  let hasThrown = false;
  const record = (thrown: unknown) => {
    if (hasThrown) return;
    hasThrown = true;
    const { text, ...place } = ownError(thrown, "its listener threw: ");
    if (component.isWorkload) {
      events.emit("workload.ended", { workload: component.name, outcome: "failed", why: text, figures: {}, ...place });
    } else {
      const said = `expectation ${component.name} missed evidence: ${text}`;
      events.emit("warning", { text: said, gaveUp: true, observer: component.name });
    }
  };
  const guarded =
    <Value>(listener: (value: Value) => unknown) =>
    (value: Value) => {
      try {
        const result = listener(value);
        if (result instanceof Promise) result.catch(record);
      } catch (thrown) {
        record(thrown);
      }
    };
  return {
    feed: overriding(feed, { subscribe: (listener) => feed.subscribe(guarded(listener)) }),
    cluster: overriding(cluster, { onEnd: (listener) => cluster.onEnd(guarded(listener)) }),
  };
}

/**
 * Returns a view of an object in which some methods are replaced. The others stay bound to the object, since they use
 * private fields.
 */
export function overriding<Target extends object>(target: Target, methods: Partial<Target>): Target {
  return new Proxy(target, {
    get(_, key) {
      const value: unknown = Reflect.get(Object.hasOwn(methods, key) ? methods : target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
