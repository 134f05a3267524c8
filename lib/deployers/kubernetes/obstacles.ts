import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import type { ErrorCode } from "../../core/error-codes.ts";
import { CodedError } from "../../core/errors.ts";
import { knownRefusal } from "../../host/kubernetes/errors.ts";
import type { PodImage } from "./node-images.ts";

/** Something that keeps a pod from running. */
export interface Obstacle {
  readonly error: CodedError;
  /** True if waiting can't help. */
  readonly isFinal: boolean;
}

const WAIT_LONGER = "If the cluster only needs more time, use --set kubernetes.graceMs=5m.";
/** Warnings that end when the pod's containers are created. */
const OF_SETUP = /^Failed(Mount|AttachVolume|CreatePodSandBox)$/;

/**
 * Explains why a pod isn't running; null if nothing is known to be wrong.
 * @param warning the latest about the pod or, if there is none, about its controller
 */
export function obstacleOf(
  name: string,
  pod: V1Pod | undefined,
  warning: CoreV1Event | undefined,
  images: readonly PodImage[],
): Obstacle | null {
  const found = (code: ErrorCode, text: string, hint: string, isFinal = false) => ({
    error: new CodedError(code, `the pod of ${name} ${text}`, { hint }),
    isFinal,
  });
  if (!pod) {
    if (warning?.reason !== "FailedCreate") return null;
    const message = (warning.message ?? "").replace(/^.*? failed error: /, "");
    const error = knownRefusal(`create the pod of ${name}`, message);
    return error ? { error, isFinal: true } : found("NR-K8S-POD", `can't be created: ${message}`, WAIT_LONGER);
  }
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const unplaced = conditions.find(({ type, status }) => type === "PodScheduled" && status === "False");
  if (unplaced) {
    const hint = `Check its requests, node selector, tolerations and storage class. ${WAIT_LONGER}`;
    return found(
      "NR-K8S-UNSCHEDULABLE",
      `fits on no machine: ${unplaced.message?.replace(/ (no new claims|preemption:).*/, "")}`,
      hint,
    );
  }
  for (const { state, lastState, image } of [...initContainerStatuses, ...containerStatuses]) {
    const { reason = "", message = reason } = state?.waiting ?? {};
    if (/Image|Registry/.test(reason)) {
      const hint = images.find((each) => image.endsWith(each.name))?.hint ?? WAIT_LONGER;
      return found("NR-K8S-IMAGE", `can't get its image ${image}: ${message}`, hint, /NeverPull|Invalid/.test(reason));
    }
    const end = state?.terminated ?? lastState?.terminated;
    if (end && end.exitCode !== 0) {
      const why = `exit code ${end.exitCode}, ${end.message?.trim() || end.reason}`;
      return found(
        "NR-K8S-POD",
        `keeps crashing: ${why}`,
        "Check that the image of nomos-run is of this version, and for the cluster's processors.",
      );
    }
    if (reason.endsWith("Error")) return found("NR-K8S-POD", `can't start: ${message}`, WAIT_LONGER);
  }
  const isSetUp = conditions.some(({ type, status }) => type === "PodReadyToStartContainers" && status === "True");
  if (isSetUp || !OF_SETUP.test(warning?.reason ?? "")) return null;
  return found("NR-K8S-POD", `can't start: ${warning?.message}`, WAIT_LONGER);
}
