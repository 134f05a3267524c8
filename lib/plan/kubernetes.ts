import { KUBERNETES_DEFAULTS, type KubernetesSettings } from "../model/backend/kubernetes.ts";
import type { Environment } from "./environment.ts";
import type { Sources } from "./sources.ts";

/**
 * Takes each pod setting from the environment, the scenario or the default, in that order. The plan's schema validates
 * the variables later, so that an invalid one only affects runs on Kubernetes.
 */
export function kubernetesSettings(
  written: Partial<KubernetesSettings> | undefined,
  { values, from }: Environment,
  sources?: Sources,
): KubernetesSettings {
  const settings: Record<string, unknown> = structuredClone({ ...KUBERNETES_DEFAULTS, ...written });
  const fields = { image: "image", registry: "registry", pullPolicy: "pullPolicy", timeoutMs: "podTimeout" } as const;
  for (const [field, key] of Object.entries(fields)) {
    const text = values[key];
    if (text === undefined) continue;
    settings[field] = key === "podTimeout" ? Number(text) * 1_000 || text : text;
    sources?.override(`kubernetes.${field}`, from[key] ?? "the environment");
  }
  return settings as KubernetesSettings;
}
