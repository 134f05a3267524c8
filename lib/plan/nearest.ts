import { closest, distance } from "fastest-levenshtein";

/** Substring matches need at least this many characters. Shorter words occur in too many names. */
const SHORTEST_PART = 4;
/** A word of this length may have one typo, a word twice as long two, and so on. */
const LETTERS_PER_EDIT = 3;
/** The maximum number of names that a message lists. The rest are only counted. */
const MOST_LISTED = 12;

/** Returns a candidate that contains the word, else the one with the fewest edits. Needs at least one candidate. */
export function nearest(written: string, candidates: readonly string[]): string {
  const word = written.toLowerCase();
  const whole = candidates.filter((candidate) => candidate.toLowerCase().includes(word));
  return closest(written, [...(written.length >= SHORTEST_PART && whole.length > 0 ? whole : candidates)]);
}

/** Returns the closest candidate, or undefined if the input is too different from it to be a typo. */
export function meant(written: string, candidates: readonly string[]): string | undefined {
  if (candidates.length === 0) return undefined;
  const candidate = nearest(written, candidates);
  const [word, other] = withoutSharedEnding(plain(written), plain(candidate));
  const [shorter, longer] = word.length < other.length ? [word, other] : [other, word];
  if (shorter.length >= SHORTEST_PART && longer.includes(shorter)) return candidate;
  if (lettersOf(word) === lettersOf(other)) return candidate;
  const slips = Math.max(1, Math.floor(word.length / LETTERS_PER_EDIT));
  const edits = distance(word, other);
  return edits <= slips && edits < longer.length ? candidate : undefined;
}

/** Removes leading dashes, so flags don't seem similar because of them. */
function plain(word: string): string {
  return word.toLowerCase().replace(/^--?/, "");
}

function lettersOf(word: string): string {
  return word.split("").sort().join("");
}

/** Removes an extension that both names share, so files don't seem similar because of it. */
function withoutSharedEnding(a: string, b: string): readonly [string, string] {
  const ending = a.slice((a.indexOf(".") + 1 || a.length + 1) - 1);
  return ending !== "" && b.endsWith(ending) ? [a.slice(0, -ending.length), b.slice(0, -ending.length)] : [a, b];
}

/** Returns `Did you mean X? `, or "" if no candidate is close. Callers append more advice. */
export function didYouMean(written: string, candidates: readonly string[]): string {
  const candidate = meant(written, candidates);
  return candidate === undefined ? "" : `Did you mean ${candidate}? `;
}

/** Returns the hint for an unknown name: the closest match, if there is one, and all valid names. */
export function available(written: string, candidates: readonly string[]): string {
  return `${didYouMean(written, candidates)}Available: ${candidates.join(", ")}.`;
}

/**
 * Returns `Did you mean X?`, or a list of the candidates if none is near.
 * @param candidates at least one
 * @param place their location, such as ` in FOLDER`
 */
export function nearestOrAll(written: string, candidates: readonly string[], place = ""): string {
  const candidate = meant(written, candidates);
  if (candidate !== undefined) return `Did you mean ${candidate}${place}?`;
  return `Available${place}: ${listed(candidates)}.`;
}

/** Joins the names with commas, and truncates a long list. */
function listed(names: readonly string[]): string {
  const left = names.length - MOST_LISTED;
  return left <= 1 ? names.join(", ") : `${names.slice(0, MOST_LISTED).join(", ")} and ${left} more`;
}
