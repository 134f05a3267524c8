import { digestOf } from "../../core/canonical-json.ts";
import type { Space } from "../generate/space.ts";
import type { Means } from "./context.ts";

/** Returns a digest of what a search gives to all its trials: the variables, the settings and the scenario's file. */
export function settingsDigest({ base }: Space, { setting, session }: Means): string {
  const { nodeEnv, chain, consensus, topology, snapshot, services } = base;
  const { flags, original } = setting;
  const values = flags.filter((_, i) => ["--set", "--backend"].includes(flags[i - 1] ?? ""));
  const given = [nodeEnv, chain, consensus, topology, snapshot, services, values, original?.digest];
  return digestOf(JSON.stringify(session.hide(given)));
}
