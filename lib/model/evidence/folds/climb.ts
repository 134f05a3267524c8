import { smallestPassing } from "../judgement/bisect.ts";

/** The times at which a node's height rose. It stores one entry per rise, because a node can report a huge height. */
export class Climb {
  readonly rises: { readonly height: number; readonly t: number }[] = [];

  /** Records a reported height. Call it in chronological order. */
  add(height: number, t: number): void {
    if (height > (this.rises.at(-1)?.height ?? -1)) this.rises.push({ height, t });
  }

  /** Returns when this height, or a greater one, was first reported. */
  reachedAt(height: number): number | undefined {
    const count = smallestPassing((n) => (this.rises[n - 1]?.height ?? Infinity) >= height);
    return this.rises[count - 1]?.t;
  }
}

/** A range of heights that each node reached in one step, and the time at which the network reached it. */
export interface CommonRise {
  readonly lowest: number;
  readonly highest: number;
  readonly t: number;
}

/**
 * Returns when the network reached its heights. With three or more nodes, that is when a second node reported them, so
 * that a withheld block doesn't make the others look slow.
 */
export function commonRises(reached: ReadonlyMap<string, Climb>): readonly CommonRise[] {
  const climbs = [...reached.values()];
  const heights = [...new Set(climbs.flatMap(({ rises }) => rises.map(({ height }) => height)))].sort((a, b) => a - b);
  return heights.flatMap((highest, i) => {
    const times = climbs.flatMap((climb) => climb.reachedAt(highest) ?? []).sort((a, b) => a - b);
    const t = times[climbs.length < 3 ? 0 : 1];
    return t === undefined ? [] : { lowest: (heights[i - 1] ?? -1) + 1, highest, t };
  });
}
