/** Keeps track of the small trials with which a search tries each short theme. */

import { counted, names } from "../../model/evidence/text.ts";
import type { Shard } from "../../suites/shard.ts";
import { families } from "../generate/families.ts";
import { LONG_THEMES } from "../generate/themes/opening.ts";

/** The themes that no trial has judged. */
export interface Untried {
  readonly themes: readonly string[];
  /** The time budget that would probably have been enough to finish the first round. Absent if the round did finish. */
  readonly neededMs?: number | undefined;
}

/** A trial that judged too little is drawn again with another seed, at most this many times. */
const RETRIES = 2;
const MINUTE_MS = 60_000;
/** A safety factor for the estimated budget, because the shortest trials end first. */
const MARGIN = 1.5;

interface Try {
  readonly mix: readonly string[];
  readonly retries: number;
  /** Set if an earlier attempt couldn't be judged, and the reason wasn't a failure that ended it early. */
  readonly hadOtherTrouble?: boolean | undefined;
}

export class FirstRound {
  /** The themes of each trial of the round that hasn't ended, by its number. */
  readonly #due: Map<number, Try>;
  readonly #again: Try[] = [];
  readonly #untried: Set<string>;
  readonly #spoilt = new Set<string>();
  readonly #length: number;
  #latest = 0;

  /** @param mixes the themes of the first trials of all shards */
  constructor(mixes: readonly (readonly string[])[], shard: Shard) {
    const numbers = [...families(mixes.length, false, shard)].flat();
    this.#length = mixes.length;
    this.#due = new Map(numbers.map((number) => [number, { mix: mixes[number - 1] ?? [], retries: RETRIES }]));
    this.#untried = new Set([...this.#due.values()].flatMap(({ mix }) => mix));
  }

  /** True while a trial of the first round waits to begin. */
  get isWaiting(): boolean {
    return this.#again.length > 0 || [...this.#due.keys()].some((number) => number > this.#latest);
  }

  /** Returns the themes of a trial that begins now, if it belongs to the round. */
  begin(number: number): readonly string[] | undefined {
    this.#latest = Math.max(this.#latest, number);
    const again = number > this.#length && this.#again.shift();
    if (again) this.#due.set(number, again);
    return this.#due.get(number)?.mix;
  }

  /**
   * Records a finished trial. Returns true if it was the last trial of the first round.
   * @param judged the themes that the trial has tested
   * @param spoiling set if a failure ended the trial early; it says whether a retry would end in the same way
   */
  end(number: number, judged: readonly string[], spoiling?: "this time" | "always"): boolean {
    for (const theme of judged) this.#untried.delete(theme);
    const due = this.#due.get(number);
    if (!due) return false;
    this.#due.delete(number);
    const hadOtherTrouble = due.hadOtherTrouble || !spoiling;
    // Give up on themes whose trials a failure always ends early: more time wouldn't help, so that failure decides the
    // verdict. Retry a trial with several themes first, because only one of them may have caused the failure.
    if ((spoiling === "always" && due.mix.length === 1) || (due.retries === 0 && !hadOtherTrouble))
      for (const theme of due.mix) this.#spoilt.add(theme);
    else if (due.retries > 0 && due.mix.some((theme) => this.#untried.has(theme)))
      this.#again.push({ ...due, retries: due.retries - 1, hadOtherTrouble });
    return this.#due.size + this.#again.length === 0;
  }

  /** The themes that stayed untested, because a failure ended each of their trials early. */
  get spoilt(): string[] {
    return [...this.#untried].filter((theme) => this.#spoilt.has(theme));
  }

  /**
   * Returns the themes that still need a trial.
   * @param seconds the time that the search has had
   * @param secondsPerTrial the time that each further trial adds
   */
  untried(seconds: number, secondsPerTrial: number): Untried | undefined {
    const themes = [...this.#untried].filter((theme) => !this.#spoilt.has(theme));
    if (themes.length === 0) return undefined;
    const left = this.#due.size + this.#again.length;
    const ms = 1_000 * (seconds + MARGIN * left * secondsPerTrial);
    return { themes, neededMs: left > 0 ? MINUTE_MS * Math.ceil(ms / MINUTE_MS) : undefined };
  }
}

const MAX_NAMED = 3;

export function untriedText({ themes, neededMs }: Untried): string {
  const more = themes.length > MAX_NAMED ? [counted(themes.length - MAX_NAMED, "more theme")] : [];
  const which = names([...themes.slice(0, MAX_NAMED), ...more]);
  const advice = neededMs === undefined ? "" : `; the first round needs about --budget ${neededMs / MINUTE_MS}m`;
  return `no trial judged ${which}${advice}`;
}

/** Returns true if themes that every search must judge are among these. The slow ones need a large budget. */
export function lacksShortThemes(themes: readonly string[]): boolean {
  return themes.some((theme) => !LONG_THEMES.flat().includes(theme));
}
