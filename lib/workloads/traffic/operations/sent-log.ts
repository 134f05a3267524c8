import { packed, packedLength } from "../../../core/packed-text.ts";
import type { ChainOperations } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";

/** The limit on recorded requests. Nobody repeats more by hand, and a burst would bloat the event file. */
const MOST_REQUESTS = 64;
const MOST_CHARACTERS = 2 ** 19;

/** Records the HTTP requests for a list's first transactions, so that a finding's page can reproduce them. */
export class SentLog {
  #requests = 0;
  #characters = 0;

  /** Wraps `chain` so that it records what the wallet with this number submits. */
  through(chain: ChainOperations, wallet: number, { events }: RunContext): ChainOperations {
    return {
      ...chain,
      at: (node) => {
        const client = chain.at(node);
        return {
          ...client,
          submit: (tx, signal) => {
            const hasRoom = this.#requests++ < MOST_REQUESTS && this.#characters < MOST_CHARACTERS;
            const request = hasRoom && chain.overHttp.submission(tx);
            if (request) {
              const body = packed(request.body);
              this.#characters += packedLength(body);
              events.emit("operation.sent", { tx: tx.id, node: node.planned.name, wallet, ...request, body });
            }
            return client.submit(tx, signal);
          },
        };
      },
    };
  }
}
