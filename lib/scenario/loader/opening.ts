import type { Exports } from "./exported-plans.ts";
import type { ScenarioModules } from "./modules.ts";

/** A file that is being loaded. */
export interface Opening {
  /** The file's absolute path. */
  readonly path: string;
  /** The project file that the user has named. */
  readonly namedProject: string | undefined;
  /** Records each file that is read, for the scenario's digest and for the copy in the run folder. */
  readonly modules: ScenarioModules;
  /** Imports a script, with a deadline and with coded errors. */
  importScript(path: string, modules: ScenarioModules): Promise<Exports>;
  /** Returns a separate module loader, whose files don't count as part of the scenario. */
  otherModules(): ScenarioModules;
}
