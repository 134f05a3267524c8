/** Chooses the themes of each trial of a search without a file. */

import { type Random, randomStream } from "../../core/random.ts";
import { count, pairsOf } from "./coverage.ts";
import { FIRST_ROUND, OPENING, type PlacedTheme } from "./themes/opening.ts";
import type { Theme } from "./themes/theme.ts";

/** What trials have covered. */
export interface Covered {
  /** The decided trials with each theme, on this build of the nodes. */
  readonly themes: Readonly<Record<string, number>>;
  /** For each theme, the number of decided trials that met only a known or previously found bug. */
  readonly repeats: Readonly<Record<string, number>>;
  /** The decided trials with both of two themes, on any build. */
  readonly pairs: Readonly<Record<string, number>>;
}

export const NOTHING_COVERED: Covered = { themes: {}, repeats: {}, pairs: {} };

/** Each mix of themes is the best of this many random candidates. */
const CANDIDATES = 8;
/** The most themes in one trial. More would interfere with each other. */
const MAX_THEMES = 6;

/** Returns a theme with all that it builds on. Null if one of those is not among `themes`. */
export function withFoundations(theme: Theme, themes: readonly Theme[]): readonly Theme[] | null {
  const below = (theme.buildsOn ?? []).map((name) => {
    const found = themes.find((one) => one.name === name);
    return found ? withFoundations(found, themes) : null;
  });
  return below.every((one) => one !== null) ? [...new Set([...below.flat(), theme])] : null;
}

/**
 * First schedules the opening trials that each theme still needs on this build, and then mixes the themes. A mix omits
 * most themes, because one can hide the bugs of another. It favours the pairs that were tried together least often.
 */
export class Mixes {
  /** The themes of each small trial that this build hasn't run yet. These trials precede those that `of` chooses. */
  readonly firstRound: readonly (readonly string[])[];
  #themes: readonly Theme[];
  readonly #seed: string;
  #opening: (readonly Theme[])[];
  /**
   * How often each pair of themes was assigned to a trial. It is counted at assignment, so that later choices don't
   * depend on which trial ends first.
   */
  readonly #pairs: Map<string, number>;
  readonly #trials: Map<string, number>;
  readonly #repeats: Map<string, number>;
  #number = 0;

  constructor(themes: readonly PlacedTheme[], seed: string, earlier: Covered) {
    this.#themes = themes;
    this.#seed = seed;
    const due = themes
      .flatMap((theme, i) =>
        (theme.openings ?? [OPENING.length + i]).slice(earlier.themes[theme.name]).map((place) => ({ theme, place })),
      )
      .sort((a, b) => a.place - b.place);
    const trialsOf = (some: typeof due) =>
      [...Map.groupBy(some, ({ place }) => place).values()].map((same) => this.#mixOf(same.map(({ theme }) => theme)));
    this.firstRound = trialsOf(due.filter(({ place }) => place < FIRST_ROUND.length)).map(namesOf);
    this.#opening = trialsOf(due.filter(({ place }) => place >= FIRST_ROUND.length));
    this.#pairs = new Map(Object.entries(earlier.pairs));
    this.#trials = new Map(Object.entries(earlier.themes));
    this.#repeats = new Map(Object.entries(earlier.repeats));
  }

  /** True while some theme waits for an opening trial. */
  get isOpening(): boolean {
    return this.#opening.length > 0;
  }

  /** Returns the themes of a trial. Trial numbers must increase, but a shard may skip some. */
  of(number: number): readonly string[] {
    let mix: readonly Theme[] = [];
    while (this.#number < number) {
      const random = randomStream(`${this.#seed}-${++this.#number}`, "explore", "mix");
      mix = this.#opening.shift() ?? this.#best(random);
      for (const pair of pairsOf(namesOf(mix))) count(this.#pairs, pair);
    }
    return namesOf(this.#themes.filter((theme) => mix.includes(theme)));
  }

  /** Records a decided trial. Themes whose trials keep meeting old bugs become rarer, but never vanish. */
  note(themes: readonly string[], isRepeat: boolean): void {
    for (const name of themes) {
      count(this.#trials, name);
      count(this.#repeats, name, Number(isRepeat));
    }
  }

  /** Stops choosing the themes that the build turned out not to support. */
  leaveOut(names: readonly string[]): void {
    const isKept = ({ name }: Theme) => !names.includes(name);
    this.#themes = this.#themes.filter(isKept);
    this.#opening = this.#opening.map((mix) => mix.filter(isKept)).filter((mix) => mix.length > 0);
  }

  #mixOf(themes: readonly Theme[]): readonly Theme[] {
    return themes.reduce<readonly Theme[]>((some, theme) => this.#joined(some, theme), []);
  }

  #best(random: Random): readonly Theme[] {
    const size = random.int(2, Math.min(MAX_THEMES, Math.max(2, Math.ceil((2 * this.#themes.length) / 3))));
    const mixes = Array.from({ length: CANDIDATES }, () => this.#drawn(size, random));
    return mixes.reduce((best, mix) => (this.#novelty(mix) > this.#novelty(best) ? mix : best));
  }

  #drawn(size: number, random: Random): readonly Theme[] {
    const isWanted = (theme: Theme) => random.float() < this.#weight(theme);
    const order = random.shuffle(this.#themes);
    const wanted = order.filter(isWanted);
    // A theme that wasn't picked is still added if a picked theme depends on it.
    return (wanted.length > 0 ? wanted : order).reduce<readonly Theme[]>(
      (mix, theme) => (mix.length < size ? this.#joined(mix, theme) : mix),
      [],
    );
  }

  #joined(mix: readonly Theme[], theme: Theme): readonly Theme[] {
    const more = [...new Set([...mix, ...(withFoundations(theme, this.#themes) ?? [])])];
    const clashes = more.some((one) => more.some((other) => other !== one && !allows(one, other)));
    return clashes ? mix : more;
  }

  #weight({ name, share = 1 }: Theme): number {
    return share * (1 - (this.#repeats.get(name) ?? 0) / (1 + (this.#trials.get(name) ?? 0)));
  }

  #novelty(mix: readonly Theme[]): number {
    const pairs = pairsOf(namesOf(mix));
    const rarity = pairs.reduce((sum, pair) => sum + 1 / (1 + (this.#pairs.get(pair) ?? 0)), 0);
    // Scale the score by the lowest theme weight. Otherwise a theme that is meant to be rare would be favoured, because
    // its pairs have been tried least. Themes that are included only as a dependency don't count.
    const chosen = mix.filter(({ name }) => !mix.some(({ buildsOn }) => buildsOn?.includes(name)));
    return (rarity / Math.max(1, pairs.length)) * Math.min(...chosen.map((theme) => this.#weight(theme)));
  }
}

function allows({ excludes, onlyWith }: Theme, { name }: Theme): boolean {
  return !excludes?.includes(name) && (onlyWith?.includes(name) ?? true);
}

function namesOf(themes: readonly Theme[]): readonly string[] {
  return themes.map(({ name }) => name);
}
