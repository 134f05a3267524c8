import type { Clock } from "../../core/clock.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";

interface Stream {
  readonly start: number;
  isOpen: boolean;
  /** Aborts when the stream brings a block, or ends. */
  news: AbortController;
}

const NEWS = "the node has news";

/**
 * Subscribes to the nodes' block streams, so that a node's tip is requested as soon as it changes. The stream is only a
 * hint: a node is still polled every `quietMs`, and at the normal rate once its stream has ended.
 */
export class BlockNews {
  readonly #clock: Clock;
  readonly #quietMs: number;
  readonly #streams = new Map<string, Stream>();

  constructor(clock: Clock, quietMs: number) {
    this.#clock = clock;
    this.#quietMs = quietMs;
  }

  /** Waits until a node should be asked again. Returns null if it has no open stream. */
  next(node: RunningNode, signal: AbortSignal): Promise<void> | null {
    const stream = this.#streams.get(node.planned.name);
    if (stream?.start === node.start) return stream.isOpen ? this.#wait(stream) : null;
    void this.#follow(node, signal);
    return null;
  }

  async #wait(stream: Stream): Promise<void> {
    // All nodes are asked at the same moments, so that this process wakes only once for them.
    await pause(this.#clock, this.#quietMs - (this.#clock.now() % this.#quietMs), stream.news.signal);
    if (stream.news.signal.aborted) stream.news = new AbortController();
  }

  async #follow({ planned, start, client }: RunningNode, signal: AbortSignal): Promise<void> {
    const stream: Stream = { start, isOpen: false, news: new AbortController() };
    this.#streams.set(planned.name, stream);
    try {
      const chunks = await client.blockNews?.(signal);
      stream.isOpen = true;
      for await (const chunk of chunks ?? []) if (chunk.includes("\n")) stream.news.abort(NEWS);
    } catch {
      // Ignore errors: a stream breaks when its node goes down, and polling reports that.
    }
    stream.isOpen = false;
    stream.news.abort(NEWS);
  }
}
