interface Entry<T> {
  readonly time: number;
  /** A sequence number that breaks ties between events with the same time. */
  readonly order: number;
  readonly event: T;
}

/** A binary min-heap of events, ordered by time and then by scheduling. */
export class EventQueue<T> {
  readonly #heap: Entry<T>[] = [];
  #arrivals = 0;

  get size(): number {
    return this.#heap.length;
  }

  /** Returns the time of the next event; Infinity if there is none. */
  nextTime(): number {
    return this.#heap[0]?.time ?? Number.POSITIVE_INFINITY;
  }

  peek(): T | undefined {
    return this.#heap[0]?.event;
  }

  push(time: number, event: T): void {
    const heap = this.#heap;
    const entry = { time, order: this.#arrivals++, event };
    let at = heap.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = heap[above] as Entry<T>;
      if (!before(entry, parent)) break;
      heap[at] = parent;
      at = above;
    }
    heap[at] = entry;
  }

  pop(): T | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined) return undefined;
    if (heap.length > 0) this.#sink(last);
    return first.event;
  }

  /** Inserts `entry` at the root and moves it down to its place. */
  #sink(entry: Entry<T>): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && before(heap[below + 1] as Entry<T>, heap[below] as Entry<T>)) below++;
      const child = heap[below] as Entry<T>;
      if (!before(child, entry)) break;
      heap[at] = child;
      at = below;
    }
    heap[at] = entry;
  }
}

function before(a: Entry<unknown>, b: Entry<unknown>): boolean {
  return a.time < b.time || (a.time === b.time && a.order < b.order);
}
