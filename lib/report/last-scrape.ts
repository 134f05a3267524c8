import type { Clock } from "../core/clock.ts";
import { formatDuration } from "../core/duration.ts";

/** The interval that is assumed after a single scrape: that of Prometheus's sample configuration. */
const USUAL_INTERVAL_MS = 15_000;
/** Prometheus's default interval. */
const LONGEST_INTERVAL_MS = 60_000;
/** A scrape may be this late. */
const SLACK_MS = 3_000;
const POLL_MS = 20;

/**
 * Keeps the metrics server up until Prometheus has scraped the last verdict. It doesn't wait if there was never a
 * scrape.
 */
export class LastScrape {
  readonly #clock: Clock;
  #scrapedAt: number | null = null;
  /** The longest time between two scrapes. A shorter gap may come from two different scrapers. */
  #intervalMs: number | null = null;
  /** A token for the newest verdict. It is cleared once a scrape has seen that verdict. */
  #unseen: object | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records the start of a scrape. Returns the function that records its end. */
  begin(): () => void {
    const now = this.#clock.now();
    if (this.#scrapedAt !== null) this.#intervalMs = Math.max(this.#intervalMs ?? 0, now - this.#scrapedAt);
    this.#scrapedAt = now;
    const included = this.#unseen;
    return () => {
      if (this.#unseen === included) this.#unseen = null;
    };
  }

  /** Records that there is a new verdict. `isWanted` says whether to wait until it is scraped. */
  want(isWanted: boolean): void {
    this.#unseen = isWanted ? {} : null;
  }

  /** Waits until the last verdict has been scraped, or until the next scrape is overdue. */
  async wait(note: (text: string) => void): Promise<void> {
    if (this.#scrapedAt === null) return;
    const end = this.#scrapedAt + Math.min(this.#intervalMs ?? USUAL_INTERVAL_MS, LONGEST_INTERVAL_MS) + SLACK_MS;
    const leftMs = () => (this.#unseen ? end - this.#clock.now() : 0);
    if (leftMs() <= 0) return;
    note(`waiting up to ${formatDuration(Math.ceil(leftMs() / 1_000) * 1_000)} for a scrape of the verdict`);
    while (leftMs() > 0) await this.#clock.sleep(POLL_MS);
  }
}
