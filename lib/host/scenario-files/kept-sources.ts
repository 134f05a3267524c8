import { readFileSync, realpathSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { textRedactor } from "../../core/redaction.ts";
import { isSecret } from "../../plan/task.ts";
import { writeError } from "../files/disk-errors.ts";
import { commonFolder, settingsAbove } from "./layout.ts";
import type { LoadedScenario } from "./loader.ts";

const FOLDER = "sources";
/** Above this many characters, each run folder would grow too much. Packages are then left out. */
const MOST_CHARACTERS = 10_000_000;
/** Shorter values of variables would match ordinary code. */
const LEAST_SECRET = 8;
/** A text that code assigns to a name, as in `token: "..."`, `API_KEY = '...'` and `env.TOKEN ?? "..."`. */
const ASSIGNED =
  /\b([\w-]{1,100})(["'\]]{0,2}\s{0,20}(?::|=|: string =|\?\?|\|\|)\s{0,20})(["'`])(?:\\.|(?!\3)[^\\\n]){1,4000}\3/g;

/** The files of a scenario, for a run folder. */
export interface KeptSources {
  /** Path of the scenario file in the run folder, with `#name` for a named plan. */
  readonly scenario: string;
  /** Texts by their paths in the run folder. */
  readonly files: ReadonlyMap<string, string>;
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
  const size = [...texts.values()].reduce((sum, { length }) => sum + length, 0);
  const imported = loaded.files.filter((path) => size <= MOST_CHARACTERS || !isInPackage(path));
  const own = realpathSync(loaded.path);
  const root = commonFolder([own, ...imported]);
  const placeOf = (path: string) => join(FOLDER, relative(root, path));
  const redact = sourceRedactor(loaded, env, keys);
  const files = [...new Set([own, ...imported, ...imported.flatMap((path) => settingsAbove(path, root))])].flatMap(
    (path) => {
      const text = texts.get(path) ?? readSettings(path);
      return text === null ? [] : [[placeOf(path), isInPackage(relative(root, path)) ? text : redact(text)] as const];
    },
  );
  return { scenario: placeOf(own) + (name === "default" ? "" : `#${name}`), files: new Map(files) };
}

function isInPackage(path: string): boolean {
  return path.split("/").includes("node_modules");
}

function readSettings(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // The scenario has loaded without it.
    return null;
  }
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
    ...Object.keys(env)
      .filter(isSecretName)
      .map((name) => env[name]),
    ...secrets.map(([, option]) => option.default),
    ...tasks.flatMap(({ handed }) => [...handed.values()]),
  ];
  const written = keys.flatMap((key) => {
    const bytes = Buffer.from(key);
    return [
      bytes.toString("hex"),
      bytes.toString("hex").toUpperCase(),
      bytes.toString("base64"),
      key.join(),
      key.join(", "),
    ];
  });
  const redact = textRedactor([
    ...values.flatMap((value = "") => (value.length < LEAST_SECRET ? [] : [value])),
    ...written,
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
    try {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text);
    } catch (error) {
      throw writeError(path, error);
    }
  }
}
