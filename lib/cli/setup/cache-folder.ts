import { join } from "node:path";
import type { CliContext } from "../context.ts";

/** Returns the cache folder according to the XDG base directory specification; null if there is no home folder. */
export function cacheFolder(env: CliContext["env"]): string | null {
  const { XDG_CACHE_HOME: caches, HOME: home } = env;
  if (caches?.startsWith("/")) return join(caches, "nomos-run");
  return home?.startsWith("/") ? join(home, ".cache", "nomos-run") : null;
}
