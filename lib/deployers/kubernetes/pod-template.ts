import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import type { PodImage } from "./node-images.ts";
import type { PodSettings } from "./settings.ts";

type Fields = Readonly<Record<string, unknown>>;

const OPEN_IDS = { fsGroup: null, runAsUser: null, runAsGroup: null };

/** Adapts a pod to its cluster: selects machines that can run its images, and applies `userIds` and `podTemplate`. */
export function adaptTemplate(template: V1PodTemplateSpec, image: PodImage, settings: PodSettings): V1PodTemplateSpec {
  const { ownImage, nodeSelector, userIds, podTemplate = {} } = settings;
  const patches = [
    { spec: { nodeSelector: { ...ownImage.machines, ...image.machines, ...nodeSelector } } },
    userIds === "cluster" ? { spec: { securityContext: OPEN_IDS } } : {},
    podTemplate,
    // The run finds and removes its pods by these labels.
    { metadata: { labels: template.metadata?.labels } },
  ];
  return patches.reduce<unknown>(patched, template) as V1PodTemplateSpec;
}

/** Merges objects by key, where null removes a field. Merges lists by their items' names, or else replaces them. */
export function patched(base: unknown, patch: unknown): unknown {
  if (isNamedList(base) && isNamedList(patch)) {
    const match = (list: readonly Fields[], item: Fields) => list.find((other) => keyOf(other) === keyOf(item));
    return [
      ...base.map((item) => patched(item, match(patch, item) ?? {})),
      ...patch.filter((item) => !match(base, item)),
    ];
  }
  if (!isFields(patch)) return patch;
  const fields = new Map(Object.entries(isFields(base) ? base : {}));
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) fields.delete(key);
    else fields.set(key, patched(fields.get(key), value));
  }
  return Object.fromEntries(fields);
}

/** One volume may be mounted at several paths. */
function keyOf(item: Fields): unknown {
  return item["mountPath"] ?? item["name"];
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isNamedList(value: unknown): value is readonly Fields[] {
  return Array.isArray(value) && value.every((item) => isFields(item) && keyOf(item) !== undefined);
}
