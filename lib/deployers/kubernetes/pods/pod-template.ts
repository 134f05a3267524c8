import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import { patched } from "../../../model/backend/pod-patch.ts";
import type { PodImage, PodSettings } from "./pod-settings.ts";

const OPEN_IDS = { fsGroup: null, runAsUser: null, runAsGroup: null };

/** Adapts a pod to its cluster: selects machines that can run its images, and applies `userIds` and `podTemplate`. */
export function adaptTemplate(template: V1PodTemplateSpec, image: PodImage, settings: PodSettings): V1PodTemplateSpec {
  const { ownImage, nodeSelector, userIds, podTemplate = {} } = settings;
  const patches = [
    { spec: { nodeSelector: { ...ownImage.machines, ...image.machines, ...nodeSelector } } },
    userIds === "cluster" ? { spec: { securityContext: OPEN_IDS } } : {},
    podTemplate,
    // Restore our labels, which the run needs to find and remove its pods.
    { metadata: { labels: template.metadata?.labels } },
  ];
  return patches.reduce<unknown>((pod, patch) => patched(pod, patch), template) as V1PodTemplateSpec;
}
