/** Real nodes need many minutes for a long chain. So a search grows one once, and later trials start from its snapshot. */

import { cpSync } from "node:fs";
import { join } from "node:path";
import { getOrMake } from "../../core/get-or-make.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { isTaken } from "../../host/files/own-files.ts";
import { withFoundations } from "../generate/mixes.ts";
import type { Planner } from "../generate/planner.ts";
import type { Space } from "../generate/space.ts";
import { transfers } from "../generate/themes/basic.ts";
import { carriedThemes } from "../generate/themes/carried.ts";
import { longChain, spaceAfter, spaceToGrow } from "../generate/themes/long-chain.ts";
import { THEMES } from "../generate/themes/themes.ts";
import type { Trial } from "../trial.ts";
import type { DrawJob } from "../workers/protocol.ts";

interface Places {
  /** A folder that is removed when the search ends. */
  readonly scratch: string;
  /** The folder of the findings. */
  readonly saved: string;
  shown(path: string): string;
}

/** The limit on attempts to grow the chain. Nodes that fail this often without faults would fail the next trial too. */
const MAX_TRIES = 2;
const FRESH_EVERY = 4;

export class GrownChain {
  readonly #planner: Planner;
  readonly #places: Places;
  readonly #path: string;
  #tries = 0;
  #later = 0;
  #isGrowing = false;
  #grown: Space | undefined;
  /** Caches, for each theme that a trial has asked for, whether the theme can start from the snapshot. */
  readonly #fitting = new Map([[longChain.name, true]]);
  #copy: string | undefined;

  constructor(planner: Planner, places: Places) {
    this.#planner = planner;
    this.#places = places;
    this.#path = join(places.scratch, longChain.name);
  }

  /**
   * Runs a trial. The first trial with a long chain saves a snapshot, and later ones start from it if their themes
   * allow.
   */
  async trial(job: DrawJob, run: (job: DrawJob) => Promise<Trial>): Promise<Trial> {
    const grown = this.#grown;
    if (!job.mix?.includes(longChain.name)) return await run(job);
    if (!grown) return await this.#grow(job, run);
    // Some trials still start at the genesis, because nodes started from the snapshot don't run long enough for the
    // check `growth` to find leaks.
    const fits = job.mix.every((theme) => this.#fits(theme, grown)) && ++this.#later % FRESH_EVERY > 0;
    return await run(fits ? { ...job, space: grown } : job);
  }

  /**
   * Returns true if a theme can start from the snapshot. Each theme is tested only when needed, because testing all at
   * once resolves thousands of plans and would block the search.
   */
  #fits(name: string, grown: Space): boolean {
    return getOrMake(this.#fitting, name, () => {
      const offered = THEMES.filter((theme) => theme.name === name).flatMap(
        (theme) => withFoundations(theme, THEMES) ?? [],
      );
      return carriedThemes(grown, this.#planner, offered).themes.some((theme) => theme.name === name);
    });
  }

  /**
   * Makes a trial's scenario refer to a permanent copy of the snapshot, because the search deletes its own when it
   * ends.
   */
  lasting(trial: Trial): Trial {
    if (!this.#grown || trial.run?.document.snapshot === undefined) return trial;
    const snapshot = (this.#copy ??= this.#keep());
    return { ...trial, run: { ...trial.run, document: { ...trial.run.document, snapshot } } };
  }

  async #grow(job: DrawJob, run: (job: DrawJob) => Promise<Trial>): Promise<Trial> {
    const space = !this.#isGrowing && this.#tries < MAX_TRIES && spaceToGrow(job.space, this.#planner);
    if (!space) return await run(job);
    this.#tries++;
    this.#isGrowing = true;
    const trial = await run({ ...job, space, mix: [longChain.name, transfers.name], snapshotTo: this.#path });
    this.#isGrowing = false;
    if (trial.run && isTaken(this.#path)) this.#grown = spaceAfter(space, trial.run.document, this.#path);
    return trial;
  }

  /** Copies the snapshot beside the findings, whose scenarios outlive the search. Returns its path there. */
  #keep(): string {
    const places = this.#places;
    for (let n = 1; ; n++) {
      const path = join(places.saved, `${longChain.name}-${n}`);
      if (isTaken(path)) continue;
      try {
        cpSync(this.#path, path, { recursive: true, force: false, errorOnExist: true });
      } catch (thrown) {
        throw writeError(path, thrown, "file");
      }
      return places.shown(path);
    }
  }
}
