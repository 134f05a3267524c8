import TinyQueue from "tinyqueue";

interface Entry<T> {
  readonly time: number;
  /** A sequence number that breaks ties between events with the same time. */
  readonly order: number;
  readonly event: T;
}

/** A queue of events, ordered by time and then by scheduling. */
export class EventQueue<T> {
  readonly #heap = new TinyQueue<Entry<T>>([], (a, b) => a.time - b.time || a.order - b.order);
  #arrivals = 0;

  get size(): number {
    return this.#heap.length;
  }

  /** Returns the time of the next event; Infinity if there is none. */
  nextTime(): number {
    return this.#heap.peek()?.time ?? Number.POSITIVE_INFINITY;
  }

  peek(): T | undefined {
    return this.#heap.peek()?.event;
  }

  push(time: number, event: T): void {
    this.#heap.push({ time, order: this.#arrivals++, event });
  }

  pop(): T | undefined {
    return this.#heap.pop()?.event;
  }
}
