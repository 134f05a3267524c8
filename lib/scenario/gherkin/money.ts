/**
 * In the node's own tests, 1 LOGOS is a billion units and a byte costs 800,000 units. On the chains of nomos-run
 * a byte costs one unit, so with this factor a LOGOS buys about as many bytes. A billion would also put the features'
 * amounts beyond the numbers that JavaScript holds exactly.
 */
export const UNITS_PER_LOGOS = 1_000;

/** A wallet spends a private note only once this many blocks follow it. */
export const SPENDABLE_DEPTH = 4;

/** Returns the unit of money that a Gherkin step names outside of quotes. */
export function unitOf(text: string): string | undefined {
  return /\b(LGO|LOGOS)\b/.exec(text.replace(/"[^"]*"|'[^']*'/g, ""))?.[1];
}

/** Writes an amount in the unit of its feature. */
export function moneyText({ inLogos }: { readonly inLogos: boolean }, units: number): string {
  return inLogos ? `${units / UNITS_PER_LOGOS} LOGOS` : `${units} LGO`;
}
