/** Models the lottery of real nodes, which approximates a note's chance of winning by the first two terms of its series. */
export function occupancy({ f }: { readonly f: number }, alive: readonly number[], total: number): number {
  const nobody = alive.reduce((left, stake) => {
    const x = (-Math.log(1 - f) * stake) / total;
    const chance = x - x ** 2 / 2;
    // Use only the fractional part of the chance. The node computes its lottery threshold in a finite field, so a
    // negative threshold wraps around.
    return left * (1 - (chance - Math.floor(chance)));
  }, 1);
  return 1 - nobody;
}
