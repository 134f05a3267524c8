import type { Node } from "../../model/backend/cluster.ts";
import type { Run } from "../run.ts";

/**
 * Advances a simulation's time only while the user's program is waiting for a call. Otherwise the network would race
 * ahead between two calls, by a different amount in each run. On other backends, it does nothing.
 */
export class HeldTime {
  readonly #outside: Run["outside"];
  readonly #over: AbortSignal;
  #calls = 0;
  #release = (): void => undefined;

  /** @param over aborts when the user's program is done. Virtual time then advances freely */
  constructor({ outside }: Run, over: AbortSignal) {
    this.#outside = outside;
    this.#over = over;
    over.addEventListener("abort", () => this.#release(), { once: true });
    this.#hold();
  }

  async during<T>(call: () => Promise<T>): Promise<T> {
    this.#calls++;
    this.#release();
    try {
      return await call();
    } finally {
      if (--this.#calls === 0) this.#hold();
    }
  }

  /** Returns the node with a client that lets virtual time advance during each request. */
  node<Some extends Node>(node: Some): Some {
    if (!this.#outside || node.state === "stopped") return node;
    const client = new Proxy(node.client, {
      get: (target, key) => {
        const member: unknown = Reflect.get(target, key);
        if (typeof member !== "function") return member;
        return (...args: unknown[]) => this.during(async () => Reflect.apply(member, target, args) as unknown);
      },
    });
    return { ...node, client };
  }

  #hold(): void {
    if (!this.#outside || this.#over.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#release = resolve;
    void this.#outside(() => promise);
  }
}
