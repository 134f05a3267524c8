/**
 * Scopes the changes that a user's files make to environment variables. The project file's changes apply to the whole
 * command. A scenario file's changes apply only to its own tests, as if each file had its own process.
 */

import { fileURLToPath } from "node:url";
import { getOrMake } from "../../core/get-or-make.ts";
import { changedSettings } from "../../plan/environment.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { isInPackage } from "../../scenario/loader/imports.ts";
import { IMPORTS, LOADED, withImports } from "../../scenario/loader/loaded-files.ts";
import { listenToModules } from "../../scenario/loader/progress.ts";
import { PROJECT_FILE } from "../../scenario/loader/project/config.ts";
import type { FileVariables } from "../../suites/prepared-run.ts";
import type { CliContext } from "../context.ts";
import { keepSecrets } from "../own-secrets.ts";

type Variables = CliContext["env"];

/** A change that the top-level code of a module has made. A deleted variable has no value. */
interface Change {
  readonly url: string;
  readonly name: string;
  readonly value: string | undefined;
}

const SETTING_HINT = `Set it in the shell or in the command's ${PROJECT_FILE}, which may also load a .env file. All tests share the settings, so they are read before any scenario file.`;

const ALL = new WeakMap<Variables, CommandVariables>();

export function variablesOf({ env }: Pick<CliContext, "env">): CommandVariables {
  return getOrMake(ALL, env, () => new CommandVariables(env));
}

class CommandVariables {
  readonly #env: Variables;
  /** The file whose changes are in the environment now, and the command's variables from before those changes. */
  #entered: { readonly file: FileVariables; readonly own: Variables } | undefined;
  /**
   * Node runs a package's top-level code only once, so its changes are replayed for each later file that imports the
   * package.
   */
  #changes: Change[] = [];
  /** What the variables were before the code of the project file changed them. */
  #beforeProject: Variables = {};
  readonly #places = new Map<string, string>();

  constructor(env: Variables) {
    this.#env = env;
  }

  /** Adds a file's changes to the command's own variables, in place of those of any other file. */
  enter(file: FileVariables = { changes: {} }): void {
    this.leave();
    this.#entered = { file, own: { ...this.#env } };
    assign(this.#env, file.changes);
  }

  /**
   * Restores the command's own variables. The file's changes are saved for its next run, except changes to nomos-run's
   * settings.
   * @returns the settings that the file's code has changed
   */
  leave(): readonly string[] {
    if (!this.#entered) return [];
    const { file, own } = this.#entered;
    this.#entered = undefined;
    const settings = changedSettings(own, this.#env);
    const changes = difference(own, this.#env);
    file.changes = Object.fromEntries(Object.entries(changes).filter(([name]) => !settings.includes(name)));
    if (Object.keys(changes).length > 0) keepSecrets();
    assign(this.#env, difference(this.#env, own));
    return settings;
  }

  /** Keeps the last file's changes for the rest of the command, and for the processes that the command starts. */
  share(): void {
    this.#entered = undefined;
    this.#changes = [];
  }

  /** Loads the project file. */
  async loadProject<T>(load: () => Promise<T>): Promise<T> {
    this.leave();
    const before = { ...this.#env };
    const { loaded, changes } = await this.#follow(load);
    this.#beforeProject = { ...difference(this.#env, before), ...this.#beforeProject };
    for (const change of changes) this.#places.set(change.name, placeOf(change));
    this.share();
    return loaded;
  }

  /**
   * Loads any other file. Its changes stay in the environment until another file is loaded or entered.
   * @param refusedAs the file's name in a refusal; undefined if the file may change settings
   * @throws RefusedPlan if it has changed a setting
   */
  async load<T>(load: () => Promise<T>, refusedAs: string | undefined): Promise<{ loaded: T; file: FileVariables }> {
    const file = { changes: {} };
    this.enter(file);
    const before = { ...this.#env };
    const { loaded, changes } = await this.#follow(load);
    const settings = changedSettings(before, this.#env);
    if (refusedAs === undefined || settings.length === 0) return { loaded, file };
    const problems = settings.map((name) => {
      const change = changes.findLast((one) => one.name === name);
      const verb = this.#env[name] === undefined ? "delete" : before[name] === undefined ? "set" : "change";
      const message = `a scenario can't ${verb} ${name}, because it is a setting of the whole command`;
      const at = change ? placeOf(change) : refusedAs;
      return { code: "NR-PLAN-ENVIRONMENT" as const, at, message, hint: SETTING_HINT };
    });
    this.leave();
    throw new RefusedPlan(refusedAs, problems);
  }

  /** Returns the variables for a process that loads the project file and its scenario files itself. */
  inherited(): Variables {
    return { ...(this.#entered?.own ?? this.#env), ...this.#beforeProject };
  }

  /** Returns the place at which the code of the project file has changed a variable. */
  placeOf(name: string): string | undefined {
    return this.#places.get(name);
  }

  async #follow<T>(load: () => Promise<T>): Promise<{ loaded: T; changes: readonly Change[] }> {
    const env = this.#env;
    const isOfProcess = env === process.env;
    const changes: Change[] = [];
    let earlier = [...this.#changes];
    let seen = { ...env };
    using _listening = listenToModules({
      ran: (url) => {
        // If the user's file has replaced `process.env`, copy its changes back: the command and its children use the
        // original object.
        if (isOfProcess && process.env !== env) {
          assign(env, difference(env, process.env));
          process.env = env;
        }
        const made = Object.entries(difference(seen, env)).map(([name, value]) => ({ url, name, value }));
        if (made.length > 0) seen = { ...env };
        changes.push(...made);
        this.#changes.push(...made);
      },
      reached: (url) => {
        if (earlier.length === 0) return;
        const modules = withImports(url);
        const again = earlier.filter((change) => modules.has(change.url));
        earlier = earlier.filter((change) => !modules.has(change.url));
        for (const { name, value } of again) assign(env, { [name]: value });
        changes.push(...again);
        seen = { ...env };
      },
    });
    return { loaded: await load(), changes };
  }
}

/** Returns the changes that turn one environment into another. */
function difference(from: Variables, to: Variables): Variables {
  const names = Object.keys({ ...from, ...to }).filter((name) => from[name] !== to[name]);
  return Object.fromEntries(names.map((name) => [name, to[name]]));
}

function assign(env: Variables, changes: Variables): void {
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) Reflect.deleteProperty(env, name);
    else Reflect.set(env, name, value);
  }
}

/** Returns the line that has most likely made a change. The module may have called a function of one of its imports. */
function placeOf({ url, name }: Change): string {
  const importer = isInPackage(url) ? [...IMPORTS].find(([, imported]) => imported.has(url))?.[0] : undefined;
  const [, packageName] = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(url) ?? [];
  const files = importer ? [importer] : [...withImports(url)].filter((one) => !isInPackage(one));
  const word = `\\b${name.replace(/\W/g, ".")}\\b`;
  const signs = [
    ...(packageName ? [new RegExp(`["']${packageName}["'/]`)] : []),
    new RegExp(`${word}["'\\]]*\\s*([?|&+]*=(?!=)|:)|(delete|\\.set)\\b.*${word}`),
    /loadEnvFile\(|dotenv\w*\.\w+\(|\bconfig\(/,
    new RegExp(word),
    /\benv\b/,
  ];
  for (const sign of signs) {
    for (const file of files) {
      const lines = LOADED.get(file)?.text.split("\n") ?? [];
      const index = lines.findIndex((line) => !/^\s*(\/[/*]|\*)/.test(line) && sign.test(line));
      if (index >= 0) return `${fileURLToPath(file)}:${index + 1}`;
    }
  }
  return fileURLToPath(importer ?? url);
}
