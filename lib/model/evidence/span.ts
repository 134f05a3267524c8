/** A time interval, in ms on the run's clock. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

export function overlap(a: Span, b: Span): boolean {
  return a.from < b.to && a.to > b.from;
}

/** Like {@link overlap}, but a shared end counts too. */
export function touch(a: Span, b: Span): boolean {
  return a.from <= b.to && a.to >= b.from;
}

/** Joins the spans that touch each other. The result is in chronological order. */
export function joined(spans: readonly Span[]): readonly Span[] {
  const all: { from: number; to: number }[] = [];
  for (const { from, to } of spans.toSorted((a, b) => a.from - b.from)) {
    const last = all.at(-1);
    if (last && from <= last.to) last.to = Math.max(last.to, to);
    else all.push({ from, to });
  }
  return all;
}
