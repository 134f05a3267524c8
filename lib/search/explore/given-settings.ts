import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { attempt } from "../../host/files/attempt.ts";
import type { Space } from "../generate/space.ts";
import type { Means } from "./context.ts";

/** Returns a digest of what a search gives to all its trials: the variables, the settings and the scenario's file. */
export function settingsDigest({ base }: Space, { setting, session }: Means): string {
  const { nodeEnv, chain, consensus, topology, snapshot, services } = base;
  const { flags, original } = setting;
  const values = flags.filter((_, i) => ["--set", "--backend"].includes(flags[i - 1] ?? ""));
  const given = [nodeEnv, chain, consensus, topology, snapshot, services, values, original?.digest];
  const folders = flags.filter((_, i) => flags[i - 1] === "--node-files");
  const files = folders.flatMap((folder) => configurationsIn(resolve(session.folder, folder)));
  return digestOf(JSON.stringify([...session.hide(given), ...files]));
}

/** Returns the content of a folder's YAML files. It ignores read errors, because the first run reports them. */
function configurationsIn(folder: string) {
  const names = attempt(() => readdirSync(folder))?.filter((name) => name.endsWith(".yaml")) ?? [];
  return names.sort().map((name) => attempt(() => readFileSync(resolve(folder, name), "utf8")));
}
