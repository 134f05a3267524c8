import { createRequire } from "node:module";
import * as core from "zx/core";

type Exports = Readonly<Record<string, unknown>>;

/** Loads all of zx, which is ten times the size of its core. The executable's build attaches it to the core. */
export function wholeZx(): Exports {
  return (core as { whole?: Exports }).whole ?? (createRequire(import.meta.url)("zx") as Exports);
}
