import type { KubernetesSettings } from "../../../model/backend/kubernetes.ts";
import type { NodeLimits } from "../../../model/plan.ts";
import type { LocalImage } from "../../kubernetes/registry/local-image.ts";

/** The plan's Kubernetes settings, with the backend's defaults filled in. */
export interface PodSettings extends KubernetesSettings {
  readonly security: "restricted" | "baseline";
  readonly limits: NodeLimits;
  /** The nomos-run image, which contains the supervisor. */
  readonly ownImage: PodImage;
  /** Pushes an image if the registry lacks it. Only runs with a registry have this. */
  readonly publish?: (image: PodImage) => Promise<PodImage>;
}

export interface PodImage {
  readonly name: string;
  readonly pullPolicy: string;
  /** The hint to show if the cluster can't pull the image. */
  readonly hint: string;
  /** The labels of the machines that can run the image, if they are known. */
  readonly machines?: Readonly<Record<string, string>> | undefined;
  /** The image's contents, if the image is built from this machine's files. */
  readonly local?: LocalImage;
  /** True if the registry is known to have the image. */
  readonly isPublished?: boolean;
}
