/** Characters for the random suffix of a run id: digits and letters that can't be confused. */
const ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
const END_LENGTH = 6;

/** The parts of a run's id. */
export interface RunIdParts {
  /** The creation time, in ms since 1970. */
  readonly wallMs: number;
  /** The random suffix, as a 30-bit number. */
  readonly suffix: number;
}

/** Number of values of {@link RunIdParts.suffix}. */
export const SUFFIX_COUNT = ALPHABET.length ** END_LENGTH;

/** Composes an id from the UTC time in milliseconds and the random suffix: `20261123-143352123-k3f9x2`. */
export function composeRunId({ wallMs, suffix }: RunIdParts): string {
  const time = new Date(wallMs)
    .toISOString()
    .replace(/[-:.Z]/g, "")
    .replace("T", "-");
  let end = "";
  for (let rest = suffix; end.length < END_LENGTH; rest = Math.floor(rest / ALPHABET.length)) {
    end = `${ALPHABET[rest % ALPHABET.length]}${end}`;
  }
  return `${time}-${end}`;
}

/** Parses an id created by {@link composeRunId}; null for any other string. */
export function readRunId(id: string): RunIdParts | null {
  const [, year, month, day, hour, minute, second, ms, end] =
    /^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)(\d{3})-(\w{6})$/.exec(id) ?? [];
  if (end === undefined) return null;
  const wallMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${ms}Z`);
  const suffix = Array.from(end).reduce((sum, letter) => sum * ALPHABET.length + ALPHABET.indexOf(letter), 0);
  // Validate the id by composing it again, which gives a different text if it has an invalid time or letter.
  return wallMs > 0 && suffix >= 0 && composeRunId({ wallMs, suffix }) === id ? { wallMs, suffix } : null;
}

/** The variable that passes the run id to a runner inside a cluster, so that both sides use the same id. */
export const JOB_RUN_ID = "NOMOS_RUN_JOB_ID";
