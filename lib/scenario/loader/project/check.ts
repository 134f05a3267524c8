/**
 * Validates a whole project file, including presets that the command doesn't use, because nothing type-checks the file.
 */

import { DURATION_HINT, parseDuration } from "../../../core/duration.ts";
import { errorText } from "../../../core/errors.ts";
import { PROFILES, PROOFS } from "../../../model/plan.ts";
import { BACKEND_NAMES, NODE_KIND_NAMES } from "../../../model/traits.ts";
import { available, meant } from "../../../plan/nearest.ts";
import { isPlainObject } from "../../../plan/read.ts";
import { asText, shown } from "../../../plan/shown.ts";
import { tagMatcher } from "../../suite/select.ts";
import {
  FORMER_KEYS,
  type FormerDefaults,
  type ProjectConfig,
  type ProjectDefaults,
  withCurrentKeys,
} from "./config.ts";

/** Something wrong at a path of keys, such as `presets`, `sim`, `backend`. */
export interface Mistake {
  readonly path: readonly string[];
  readonly message: string;
  readonly hint: string;
}

type Check = (value: unknown, path: readonly string[]) => Mistake[];

function that(isRight: (value: unknown) => boolean, hint: string | ((value: unknown) => string)): Check {
  return (value, path) => {
    if (isRight(value)) return [];
    const message = `${path.join(".") || "the default export"} can't be ${shown(value)}`;
    return [{ path, message, hint: typeof hint === "string" ? hint : hint(value) }];
  };
}

const isText = (value: unknown): value is string => typeof value === "string" && value !== "" && !value.includes("\0");
const text = that(isText, "Write a text in quotes that isn't empty.");
const toggle = that((value) => typeof value === "boolean", "Write true or false.");
const texts = that(
  (value) => isText(value) || (Array.isArray(value) && value.length > 0 && [...value].every(isText)),
  "Write a text, or a list of at least one text.",
);

function oneOf(names: readonly string[]): Check {
  return that(
    (value) => typeof value === "string" && names.includes(value),
    (value) => available(asText(value), names),
  );
}

function count(least: number, word?: string): Check {
  const isCount = (value: unknown) => Number.isInteger(value) && Number(value) >= least && Number(value) <= 100_000;
  const hint = `Write a whole number from ${least} to 100000${word ? `, or "${word}"` : ""}.`;
  return that((value) => isCount(value) || (word !== undefined && value === word), hint);
}

/** @param checkOf returns the check of a key's value. An undefined value counts as absent */
function members(checkOf: (key: string) => Check, example: string): Check {
  const object = that(isPlainObject, `Write an object, such as ${example}.`);
  return (value, path) => [
    ...object(value, path),
    ...Object.entries(isPlainObject(value) ? (value as object) : {}).flatMap(([key, member]) =>
      checkOf(key)(member, [...path, key]),
    ),
  ];
}

function optional(check: Check): Check {
  return (value, path) => (value === undefined ? [] : check(value, path));
}

function wrongKey(what: string, hint: string): Check {
  return (_, path) => [{ path, message: `${shown(path.at(-1))} is not ${what}`, hint }];
}

function named(pattern: RegExp, check: Check, example: string): Check {
  const hint = `Write it as in ${example}.`;
  return members((key) => (pattern.test(key) ? check : wrongKey("a name that can stand here", hint)), example);
}

function options(known: Readonly<Record<string, Check>>, what: string, example: string): Check {
  const names = Object.keys(known);
  const unknown = (key: string) => {
    const found = meant(key, names);
    const isTop = Object.hasOwn(PROJECT, FORMER_KEYS.get(key) ?? key);
    const hint = isTop
      ? "Move it to the top level."
      : found
        ? `Did you mean ${found}?`
        : `Options: ${names.join(", ")}.`;
    return wrongKey(`an option of ${what}`, hint);
  };
  const each = members((written) => {
    const key = FORMER_KEYS.get(written) ?? written;
    return Object.hasOwn(known, key) && known[key] ? optional(known[key]) : unknown(written);
  }, example);
  return (value, path) => [...each(value, path), ...underBothNames(value, path)];
}

function underBothNames(value: unknown, path: readonly string[]): Mistake[] {
  const isGiven = (key: string) => isPlainObject(value) && Reflect.get(value as object, key) !== undefined;
  return [...FORMER_KEYS]
    .filter((names) => names.every(isGiven))
    .map(([former, key]) => ({
      path: [...path, former],
      message: `${key} is given twice, because ${former} is its former name`,
      hint: "Keep one.",
    }));
}

function variables(example: string): Check {
  const isValue = (value: unknown) => value === "" || isText(value);
  return named(/^[A-Za-z_]\w*$/, optional(that(isValue, "Write a text in quotes.")), example);
}

const byProgram = named(/^[\w-]+$/, text, '{ old: "a", new: "b" }');
const places: Check = (value, path) => (isPlainObject(value) ? byProgram : text)(value, path);

const tagExpression: Check = (value, path) => {
  try {
    if (isText(value)) tagMatcher(value);
    return text(value, path);
  } catch (thrown) {
    return [{ path, message: errorText(thrown), hint: 'Write an expression such as "@smoke and not @slow".' }];
  }
};

const DEFAULTS: Readonly<Record<Exclude<keyof ProjectDefaults, keyof FormerDefaults>, Check>> = {
  tests: texts,
  tag: tagExpression,
  grep: texts,
  grepInvert: texts,
  repeat: count(1),
  backend: oneOf(BACKEND_NAMES),
  profile: oneOf(PROFILES),
  seed: text,
  duration: that((value) => isText(value) && !!parseDuration(value), DURATION_HINT.replace(/, or a number.*/, ".")),
  nodeKind: oneOf(NODE_KIND_NAMES),
  nodeBin: places,
  nodeSource: places,
  nodeTemplate: text,
  nodeImage: byProgram,
  nodeRelease: byProgram,
  nodeEnv: variables('{ RUST_BACKTRACE: "full" }'),
  proofs: oneOf(PROOFS),
  set: named(
    /^[^=]+$/,
    that(
      (value) => isText(value) || typeof value === "boolean" || Number.isFinite(value),
      'Write a text, a number, true or false, under the whole path: { "wallets.count": 80 }.',
    ),
    '{ "wallets.count": 80 }',
  ),
  strict: toggle,
  failOnKnownBugs: toggle,
  retireBug: texts,
  tolerateBug: texts,
  accept: texts,
  jobs: count(1, "auto"),
  retries: count(0),
  maxFailures: count(1),
  reporter: texts,
  keepOnFailure: toggle,
  inCluster: toggle,
  env: variables('{ NOMOS_LOG_LEVEL: "debug" }'),
};

const PROJECT: Readonly<Record<Exclude<keyof ProjectConfig, keyof FormerDefaults | "setups" | "defaultSetup">, Check>> =
  {
    ...DEFAULTS,
    out: text,
    presets: named(/^\w[\w.-]*$/, options(DEFAULTS, "a preset", '{ backend: "sim" }'), '{ sim: { backend: "sim" } }'),
    defaultPreset: text,
    phrases: that(isPlainObject, "Write an object with a function for each phrase."),
  };

export function mistakesIn(config: unknown): readonly Mistake[] {
  const mistakes = options(PROJECT, "the project file", 'defineConfig({ tests: "scenarios" })')(config, []);
  if (mistakes.length > 0) return mistakes;
  const { defaultPreset, presets = {} } = withCurrentKeys(config as ProjectConfig);
  if (defaultPreset === undefined || Object.hasOwn(presets, defaultPreset)) return [];
  const message = `there is no preset ${shown(defaultPreset)}`;
  return [{ path: ["defaultPreset"], message, hint: presetsHint(defaultPreset, presets) }];
}

export function presetsHint(wanted: string, presets: object): string {
  const names = Object.keys(presets);
  return names.length === 0 ? `Add it to the project file: presets: { ${wanted}: { ... } }.` : available(wanted, names);
}
