import { parseTsconfig } from "get-tsconfig";
import { attempt } from "../../../host/files/attempt.ts";
import { DECLARATIONS_FOLDER } from "../declarations.ts";

const INDEX = `${DECLARATIONS_FOLDER}/nomos-run/lib/index.d.ts`;
const ZX = `${DECLARATIONS_FOLDER}/zx/build/index.d.ts`;
const TYPES = `${DECLARATIONS_FOLDER}/@types`;

/**
 * Returns the compiler options that must be added so that TypeScript finds nomos-run. Options inherited through
 * `extends` count as present.
 */
export function missingEntries(tsconfig: string): string[] {
  const { paths, typeRoots } = attempt(() => parseTsconfig(tsconfig))?.compilerOptions ?? {};
  const has = (list: unknown, path: string) => Array.isArray(list) && list.some((item) => String(item).includes(path));
  return [
    ...(has(paths?.["nomos-run"], INDEX) ? [] : [`"paths": { "nomos-run": ["./${INDEX}"], "zx": ["./${ZX}"] }`]),
    ...(has(typeRoots, TYPES) ? [] : [`"typeRoots": ["./${TYPES}"]`]),
  ];
}
