import { readFileSync, realpathSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { textRedactor } from "../../core/redaction.ts";
import { secretVariables } from "../../core/secret-variables.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { isSecret } from "../../plan/task.ts";
import { isInPackage, lateImports } from "./imports.ts";
import { commonFolder, settingsAbove } from "./layout.ts";
import type { LoadedScenario } from "./loader.ts";

const FOLDER = "sources";
/** If the sources are larger than this, packages are left out to keep run folders small. */
const MAX_CHARACTERS = 10_000_000;
/** Shorter secrets are not redacted, because they would also match ordinary code. */
const MIN_SECRET_LENGTH = 8;
/** Matches a string that is assigned to a name, as in `token: "..."`, `API_KEY = '...'` and `env.TOKEN ?? "..."`. */
const ASSIGNED =
  /\b([\w-]{1,100})(["'\]]{0,2}\s{0,20}(?::|=|: string =|\?\?|\|\|)\s{0,20})(["'`])(?:\\.|(?!\3)[^\\\n]){1,4000}\3/g;

/** The files of a scenario, for a run folder. */
export interface KeptSources {
  /** Path of the scenario file in the run folder, with `#name` for a named plan. */
  readonly scenario: string;
  /** File contents by path in the run folder. */
  readonly files: ReadonlyMap<string, string>;
  /** The paths that are imported only during the run. The scenario's digest doesn't cover them. */
  readonly late: readonly string[];
}

/**
 * Returns the files of a scenario as they were loaded, without secrets.
 * @param keys the secrets of wallets
 */
export function sourcesOf(
  loaded: LoadedScenario,
  env: Readonly<Record<string, string | undefined>>,
  keys: readonly Uint8Array[] = [],
): KeptSources {
  const { name, texts } = loaded;
  const size = sumBy(texts.values(), ({ length }) => length);
  const late = lateImports(new Map([...texts].filter(([path]) => loaded.files.includes(path))));
  const imported = [...loaded.files, ...late].filter((path) => size <= MAX_CHARACTERS || !isInPackage(path));
  const own = realpathSync(loaded.path);
  const root = commonFolder([own, ...imported]);
  const placeOf = (path: string) => join(FOLDER, relative(root, path));
  const redact = sourceRedactor(loaded, env, keys);
  const files = new Map<string, string>();
  for (const path of new Set([own, ...imported, ...imported.flatMap((path) => settingsAbove(path, root))])) {
    // Skip unreadable configuration files, since the scenario loaded without them.
    const text = texts.get(path) ?? attempt(() => readFileSync(path, "utf8"));
    if (text !== null) files.set(placeOf(path), isInPackage(placeOf(path)) ? text : redact(text));
  }
  for (const [path, text] of loaded.pointers) files.set(placeOf(path), text);
  return { scenario: placeOf(own) + (name === "default" ? "" : `#${name}`), files, late: late.map(placeOf) };
}

function sourceRedactor(
  { plan }: LoadedScenario,
  env: Readonly<Record<string, string | undefined>>,
  keys: readonly Uint8Array[],
): (text: string) => string {
  const tasks = [...plan.customs.tasks.values()];
  const options = tasks.flatMap((task) => Object.entries(task.options));
  const secrets = options.filter(([name, option]) => isSecret(name, option));
  const declared = new Set(secrets.flatMap(([name, { variable }]) => [name, variable]));
  const isSecretName = (name: string) => declared.has(name) || isSecret(name, { summary: "" });
  const values = [
    ...[...declared].map((name) => name && env[name]),
    ...secrets.map(([, option]) => option.default),
    ...tasks.flatMap(({ handed }) => [...handed.values()]),
  ];
  const redact = textRedactor([
    ...values.flatMap((value = "") => (value.length < MIN_SECRET_LENGTH ? [] : [value])),
    ...Object.values(secretVariables(env)),
    ...keys,
  ]);
  return (text) =>
    redact(text).replace(ASSIGNED, (all, name: string, between: string, quote: string) =>
      isSecretName(name) ? `${name}${between}${quote}[redacted]${quote}` : all,
    );
}

/** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function writeSources(runFolder: string, { files }: KeptSources): Promise<void> {
  for (const [place, text] of files) {
    const path = join(runFolder, place);
    await orWriteError(mkdir(dirname(path), { recursive: true }), path);
    await orWriteError(writeFile(path, text), path);
  }
}
