/** Decides which of the selected tests a command skips. */

import { getOrMake } from "../../core/get-or-make.ts";
import type { Registry } from "../../model/registry.ts";
import type { Settings } from "../../plan/inputs.ts";
import { choiceOf, resolve } from "../../plan/resolve.ts";
import { RefusedPlan, type WrittenPlan } from "../../plan/written.ts";
import { factsOf, missingNeeds, type SeenBuild, skipReason, waitsForBuild } from "./conditions.ts";
import type { Candidate } from "./test.ts";

interface Selected extends Candidate {
  readonly loaded: { readonly plan: WrittenPlan };
}

/** Why a test can't or shouldn't run. */
export interface Obstacle {
  readonly reason: string;
  /** True if a requirement isn't met. Otherwise the test is only marked `skip`, and runs if the user names it. */
  readonly isNeed: boolean;
}

export class Skips {
  readonly #settings: Settings;
  readonly #registry: Registry;
  readonly #builds = new Map<string, Promise<SeenBuild>>();

  constructor(settings: Settings, registry: Registry) {
    this.#settings = settings;
    this.#registry = registry;
  }

  /**
   * Returns why a test is skipped, as far as that is known without a plan. Conditions on the build apply only if
   * `build` is given.
   */
  known({ marks, loaded, hasWrongMarks }: Selected, build: SeenBuild = {}): Obstacle | undefined {
    if (hasWrongMarks || marks.skips.length + marks.needs.length === 0) return undefined;
    const choice = choiceOf(loaded.plan, this.#settings, this.#registry);
    if (!choice) return undefined;
    const missing = missingNeeds(marks, choice, build);
    const reason = missing ?? skipReason(marks, factsOf(choice, build.version));
    return reason === undefined ? undefined : { reason, isNeed: missing !== undefined };
  }

  /** Like `known`, but also asks the nodes' program if the result depends on it. */
  async of(test: Selected): Promise<Obstacle | undefined> {
    const obstacle = this.known(test);
    const { marks, loaded } = test;
    if (obstacle || marks.skips.length + marks.needs.length === 0) return obstacle;
    const choice = choiceOf(loaded.plan, this.#settings, this.#registry);
    if (!choice || !waitsForBuild(marks, factsOf(choice))) return undefined;
    const plan = this.#planOf(test);
    const { program } = choice.nodeKind;
    // Nothing may be started or pulled yet. So the version stays unknown if the program is an image, or if a setup task
    // may install it.
    if (!plan || plan.setup || program.source?.(plan).type === "image") return undefined;
    const ask = () =>
      program.prepare({ plan, runId: "" }).then(
        ({ found, lacks }) => ({ version: found?.version, lacks }),
        // Ignore the error, because the run itself reports why the program can't be used.
        () => ({}),
      );
    return this.known(test, await getOrMake(this.#builds, JSON.stringify([plan.nodeKind, plan.programs]), ask));
  }

  #planOf({ loaded }: Selected) {
    try {
      return resolve(loaded.plan, this.#settings, this.#registry).plan;
    } catch (thrown) {
      if (thrown instanceof RefusedPlan) return undefined;
      throw thrown;
    }
  }
}
