/** The sizes of the rounds of runs that decide suspects, and their order. */

/** The numbers of runs on each side after which the counts are looked at. Four can prove a bug. */
export const ROUNDS = [4, 5, 6, 10, 15, 22, 30] as const;

/**
 * Orders the rounds of all suspects, so that a budget decides as many as it can. Quick scenarios go first. A round beyond
 * the first proof falls far back, because more runs seldom decide a suspect that many runs have left open.
 * @param seconds the length of one run
 * @param runs the runs of both sides, once the round has ended
 */
export function rankOfRound(seconds: number, runs = 0): number {
  return seconds * Math.max(1, runs / (2 * ROUNDS[0])) ** 2;
}
