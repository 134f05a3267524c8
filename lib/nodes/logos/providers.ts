import { boundNode } from "../../model/backend/binding.ts";
import type { Json } from "../../model/json.ts";
import { providersOf } from "../../model/node/chain-definition.ts";
import { merge } from "../merge.ts";
import { type ProviderSetting, providerConfig } from "./declarations.ts";
import type { Definition } from "./files/definition.ts";
import { nodeKeys } from "./keys.ts";

/**
 * Adds each Blend provider's declaration to its file. The program is probed for the setting only if providers exist.
 * @param check returns the program's refusal of a patch, or null
 */
export function withProviders(
  { dialect, define }: Definition,
  check: (patch: Json) => Promise<string | null>,
): Definition {
  let chosen: Promise<ProviderSetting> | undefined;
  return {
    dialect,
    async define(plan, binding) {
      const chain = await define(plan, binding);
      const providers = providersOf(plan);
      const [first] = providers;
      if (first === undefined) return chain;
      const configOf = (setting: ProviderSetting, name: string) =>
        providerConfig(
          setting,
          { bound: boundNode(binding, name), keys: nodeKeys(plan.seed, name, dialect.keyRule) },
          dialect,
        );
      chosen ??= check(configOf("declaration", first)).then((refusal) => (refusal ? "declaration_id" : "declaration"));
      const setting = await chosen;
      return {
        ...chain,
        ...(setting === "declaration_id" && { namesDeclarationIds: true }),
        filesOf: (name, patch) =>
          chain.filesOf(name, providers.includes(name) ? merge(configOf(setting, name), patch) : patch),
      };
    },
  };
}
