import type { ValidationError } from "../model/validation-error.ts";
import type { Problem } from "./problem.ts";

/** Records which line, flag or variable set each part of a plan, so that problems can name their cause. */
export class Sources {
  readonly #sites: ReadonlyMap<string, string>;
  readonly #overrides = new Map<string, string>();

  /** @param sites the scenario file's lines, by path in the plan */
  constructor(sites: ReadonlyMap<string, string>) {
    this.#sites = sites;
  }

  /** Records that a flag or variable set the part at `path`. The last call wins. */
  override(path: string, by: string): void {
    // Drop the value of a task option: it may be secret, and this text is printed.
    this.#overrides.set(path, path.startsWith("setup.") ? by.replace(/=.*/s, "") : by);
  }

  /**
   * Returns the flag or variable that set the plan's value at exactly this path. Overrides of parent paths don't count.
   */
  overrideOf(path: string): string | undefined {
    return this.#overrides.get(path);
  }

  /** Returns true if the scenario, a flag or a variable set the plan's value at this path, and not just a parent. */
  isSet(path: string): boolean {
    return this.#overrides.has(path) || this.#sites.has(path);
  }

  /** Returns the origin of this part, or of its closest ancestor that has one. */
  at(path: string): string | undefined {
    for (let part = path; ; part = part.slice(0, Math.max(0, part.lastIndexOf(".")))) {
      const at = this.#overrides.get(part) ?? this.#sites.get(part);
      if (at !== undefined || part === "") return at;
    }
  }

  locate({ path, code, message, hint }: ValidationError): Problem {
    const at = this.at(path);
    return { code, message, hint, ...(at !== undefined && { at }) };
  }
}
