import type { Span } from "../../model/evidence/span.ts";

/**
 * The time axis that all charts of a run share. It fires the events `zoom` and `moment` when the reader changes either.
 */
export class TimeAxis extends EventTarget {
  /** The end of the longest run on the page. */
  end = 1;
  moment: number | null = null;
  /** Charts with the same key move their cursors together. */
  readonly key = crypto.getRandomValues(new Uint32Array(1)).join();
  #zoom: Span | null = null;

  get range(): Span {
    return this.#zoom ?? { from: 0, to: this.end };
  }

  zoomTo(range: Span | null): void {
    this.#zoom = range;
    this.dispatchEvent(new Event("zoom"));
  }

  select(t: number): void {
    this.moment = t;
    this.dispatchEvent(new Event("moment"));
  }

  /** Returns where a time is: 0 at the left end, and 1 at the right. */
  fraction(t: number): number {
    const { from, to } = this.range;
    return (t - from) / (to - from);
  }

  shows({ from, to }: Span): boolean {
    return to >= this.range.from && from <= this.range.to;
  }

  /** Returns the style that puts an element over the visible part of a span. */
  place({ from, to }: Span): string {
    const [left, right] = [Math.max(0, this.fraction(from)), Math.min(1, this.fraction(to))];
    return `left: ${100 * left}%; width: ${100 * (right - left)}%`;
  }
}
