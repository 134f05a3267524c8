import { readFileSync, realpathSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { textRedactor } from "../../core/redaction.ts";
import { isSecretKey } from "../../core/secret-variables.ts";
import { PLACEHOLDER, type Secrets } from "../../core/secrets.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { ASSIGNED } from "../../core/written-secrets.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { isSecret } from "../../plan/task.ts";
import { isInPackage, lateImports } from "./imports.ts";
import { commonFolder, settingsAbove } from "./layout.ts";
import type { LoadedScenario } from "./loader.ts";

const FOLDER = "sources";
/** If the sources are larger than this, packages are left out to keep run folders small. */
const MAX_CHARACTERS = 10_000_000;

/** The files of a scenario, for a run folder. */
export interface KeptSources {
  /** Path of the scenario file in the run folder, with `#name` for a named plan. */
  readonly scenario: string;
  /** File contents by path in the run folder. */
  readonly files: ReadonlyMap<string, string>;
  /** The paths that are imported only during the run. The scenario's digest doesn't cover them. */
  readonly late: readonly string[];
  /** The secret variables that the files read; absent if there are none. */
  readonly variables?: string[] | undefined;
}

/**
 * Returns the files of a scenario as they were loaded, without secrets.
 * @param keys the secrets of wallets
 */
export function sourcesOf(loaded: LoadedScenario, secrets: Secrets, keys: readonly Uint8Array[] = []): KeptSources {
  const { name, texts } = loaded;
  const size = sumBy(texts.values(), ({ length }) => length);
  const late = lateImports(new Map([...texts].filter(([path]) => loaded.files.includes(path))));
  const imported = [...loaded.files, ...late].filter((path) => size <= MAX_CHARACTERS || !isInPackage(path));
  const own = realpathSync(loaded.path);
  const root = commonFolder([own, ...imported]);
  const placeOf = (path: string) => join(FOLDER, relative(root, path));
  const redact = sourceRedactor(loaded, secrets, keys);
  const ownTexts: string[] = [];
  const files = new Map<string, string>();
  for (const path of new Set([own, ...imported, ...imported.flatMap((path) => settingsAbove(path, root))])) {
    // Skip unreadable configuration files, since the scenario loaded without them.
    const text = texts.get(path) ?? attempt(() => readFileSync(path, "utf8"));
    if (text === null) continue;
    if (!isInPackage(placeOf(path))) ownTexts.push(text);
    files.set(placeOf(path), isInPackage(placeOf(path)) ? text : redact(text));
  }
  for (const [path, text] of loaded.pointers) files.set(placeOf(path), text);
  const variables = secrets.namedIn(ownTexts);
  return {
    scenario: placeOf(own) + (name === "default" ? "" : `#${name}`),
    files,
    late: late.map(placeOf),
    ...(variables.length > 0 && { variables }),
  };
}

/** Returns a function that removes the secrets from a scenario's code. */
function sourceRedactor(
  { plan }: LoadedScenario,
  secrets: Secrets,
  keys: readonly Uint8Array[],
): (text: string) => string {
  const options = [...plan.customs.tasks.values()].flatMap((task) => Object.entries(task.options));
  const declared = new Set(
    options.flatMap(([name, option]) => (isSecret(name, option) ? [name, option.variable] : [])),
  );
  const redactKeys = textRedactor(keys);
  return (text) =>
    redactKeys(secrets.hideInCode(text))
      // The file of a finding has placeholders of its own.
      .replace(PLACEHOLDER, (found) => (text.includes(found) ? found : "[redacted]"))
      .replace(ASSIGNED, (all, name: string, between: string, quote: string, value: string) =>
        (declared.has(name) || isSecretKey(name)) && !value.includes("${")
          ? `${name}${between}${quote}[redacted]${quote}`
          : all,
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
