import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import type { ErrorCode } from "../../core/error-codes.ts";
import { CodedError } from "../../core/errors.ts";
import { knownRefusal } from "../../host/kubernetes/errors.ts";
import type { PodImage } from "./node-images.ts";

/** A problem that prevents a pod from running. */
export interface Obstacle {
  readonly error: CodedError;
  /** True if waiting can't help. */
  readonly isFinal: boolean;
}

const WAIT_LONGER = "If the cluster just needs more time, use --set kubernetes.graceMs=5m.";
/** Warnings that no longer apply once the pod's containers have been created. */
const SETUP_WARNINGS = /^Failed(Mount|AttachVolume|CreatePodSandBox)$/;

/**
 * Explains why a pod isn't running; null if nothing is known to be wrong.
 * @param warning the latest warning about the pod, or about its controller if the pod doesn't exist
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
    const why = unplaced.message?.replace(/ (no new claims|preemption:).*/, "");
    return found("NR-K8S-UNSCHEDULABLE", `can't be scheduled: ${why}`, hint);
  }
  for (const { state, lastState, image } of [...initContainerStatuses, ...containerStatuses]) {
    const { reason = "", message = reason } = state?.waiting ?? {};
    if (/Image|Registry/.test(reason)) {
      const hint = images.find((each) => image.endsWith(each.name))?.hint ?? WAIT_LONGER;
      return found("NR-K8S-IMAGE", `can't pull its image ${image}: ${message}`, hint, /NeverPull|Invalid/.test(reason));
    }
    const end = state?.terminated ?? lastState?.terminated;
    if (end && end.exitCode !== 0) {
      const why = `exit code ${end.exitCode}, ${end.message?.trim() || end.reason}`;
      const hint = "Check that the nomos-run image matches this version and the cluster's processor architecture.";
      return found("NR-K8S-POD", `keeps crashing: ${why}`, hint);
    }
    if (reason.endsWith("Error")) return found("NR-K8S-POD", `can't start: ${message}`, WAIT_LONGER);
  }
  const isSetUp = conditions.some(({ type, status }) => type === "PodReadyToStartContainers" && status === "True");
  if (isSetUp || !SETUP_WARNINGS.test(warning?.reason ?? "")) return null;
  return found("NR-K8S-POD", `can't start: ${warning?.message}`, WAIT_LONGER);
}
