import type { CopyTools } from "../../nodes/logos/proofs.ts";
import type { CliContext } from "../context.ts";
import { cacheFolder } from "../setup/cache-folder.ts";

/** Returns the tools that make test copies in the user's cache, and read the results of probes from it. */
export function copyTools(env: CliContext["env"]): CopyTools {
  return {
    cacheFolder: cacheFolder(env),
    // Imported on demand, because the code for real nodes is slow to load.
    flawOf: async (original, copy) => await (await import("./check-copy.ts")).flawOfCopy(original, copy, env),
    probesOf: async (path) => await (await import("./probe-cache.ts")).cachedProbes(path, env),
  };
}
