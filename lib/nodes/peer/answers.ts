import type { HeaderId } from "../../model/chain/types.ts";
import type { AnswerFate, DownloadAnswer } from "../../model/peer.ts";

/**
 * The answers that the test peer has prepared for a node's download requests on one connection. Each answer is sent
 * only once, so a node that keeps asking isn't flooded.
 */
export class Answers {
  readonly #prepared = new Map<HeaderId, DownloadAnswer>();
  readonly #fates = new Map<HeaderId, AnswerFate>();

  prepare(answer: DownloadAnswer): void {
    this.#prepared.set(answer.want, answer);
    this.#fates.delete(answer.want);
  }

  fateOf(want: HeaderId): AnswerFate {
    return this.#fates.get(want) ?? "unasked";
  }

  /** Passes a request's answer to `send`, which returns true if the node read more of that answer than it should. */
  async give(want: HeaderId, send: (answer: DownloadAnswer) => Promise<boolean>): Promise<void> {
    const answer = this.#prepared.get(want);
    if (!answer) return void (await send({ want, blocks: [], ending: "refusal" }));
    this.#prepared.delete(want);
    this.#fates.set(want, "sending");
    let isOverread = false;
    try {
      isOverread = await send(answer);
    } finally {
      this.#fates.set(want, isOverread ? "overread" : "sent");
    }
  }
}
