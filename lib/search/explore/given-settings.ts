import { digestOf } from "../../core/canonical-json.ts";
import type { Space } from "../generate/space.ts";
import type { Means } from "./context.ts";

/** Returns a digest of the variables and settings that a search gives to all its trials. */
export function settingsDigest({ base }: Space, { setting, session }: Means): string {
  const { nodeEnv, chain, consensus, topology, snapshot, services } = base;
  const sets = setting.flags.filter((_, i) => setting.flags[i - 1] === "--set");
  return digestOf(JSON.stringify(session.hide([nodeEnv, chain, consensus, topology, snapshot, services, sets])));
}
