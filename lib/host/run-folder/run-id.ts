/** Characters for the random suffix of a run id: digits and letters that can't be confused. */
const ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";
const END_LENGTH = 6;

/** The parts of a run's id. */
export interface RunIdParts {
  /** The time of its creation, in ms since 1970. */
  readonly wallMs: number;
  /** 30 random bits. */
  readonly chance: number;
}

/** Number of values of {@link RunIdParts.chance}. */
export const CHANCES = ALPHABET.length ** END_LENGTH;

/** Composes an id from the UTC time in milliseconds and the random suffix: `20261123-143352123-k3f9x2`. */
export function composeRunId({ wallMs, chance }: RunIdParts): string {
  const time = new Date(wallMs)
    .toISOString()
    .replace(/[-:.Z]/g, "")
    .replace("T", "-");
  let end = "";
  for (let rest = chance; end.length < END_LENGTH; rest = Math.floor(rest / ALPHABET.length)) {
    end = `${ALPHABET[rest % ALPHABET.length]}${end}`;
  }
  return `${time}-${end}`;
}

/** Returns the parts of an id that {@link composeRunId} made; null for any other text. */
export function readRunId(id: string): RunIdParts | null {
  const [, year, month, day, hour, minute, second, ms, end] =
    /^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)(\d{3})-(\w{6})$/.exec(id) ?? [];
  if (end === undefined) return null;
  const wallMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${ms}Z`);
  const chance = Array.from(end).reduce((sum, letter) => sum * ALPHABET.length + ALPHABET.indexOf(letter), 0);
  // An invalid time or letter doesn't survive the round trip.
  return wallMs > 0 && chance >= 0 && composeRunId({ wallMs, chance }) === id ? { wallMs, chance } : null;
}

/** The variable that passes the run id to a runner inside a cluster, so that both sides use the same id. */
export const JOB_RUN_ID = "NOMOS_RUN_JOB_ID";
