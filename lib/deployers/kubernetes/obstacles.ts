import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import type { ErrorCode } from "../../core/error-codes.ts";
import { CodedError } from "../../core/errors.ts";
import { knownRefusal } from "./client/errors.ts";
import type { PodImage } from "./pods/pod-settings.ts";

/** A problem that prevents a pod from running. */
export interface Obstacle {
  readonly error: CodedError;
  /** How long the problem may last before the run fails. It is 0 if the problem can't resolve itself. */
  readonly patienceMs: number;
}

const WAIT_LONGER = "If the cluster just needs more time, use --set kubernetes.graceMs=5m.";
/** Matches the pod warnings that become obsolete once the pod's containers have been created. */
const SETUP_WARNINGS = /^Failed(Mount|AttachVolume|CreatePodSandBox)$/;

/**
 * How long the kubelet may need to recover after it fails to set up a pod. It tries again every 10 to 15 s, and its
 * second attempt can fail on an error that is left over from the first.
 */
const KUBELET_RETRY_MS = 30_000;

/**
 * How long a healthy cluster may need to bind a volume. Its controller tries again every 15 s after a conflict, and the
 * scheduler waits up to 10 s between attempts.
 */
const BINDING_RETRY_MS = 30_000;

/** The facts about a pod that come from the cluster's events. */
export interface PodNews {
  /** The latest warning about the pod, or about its controller if the pod doesn't exist. */
  readonly warning?: CoreV1Event | undefined;
  /** The latest warning about one of the pod's volume claims. */
  readonly claimWarning?: CoreV1Event | undefined;
  /** True if an autoscaler is adding a machine for the pod. */
  readonly awaitsMachine?: boolean;
}

/** Explains why a pod isn't running; null if nothing is known to be wrong. */
export function obstacleOf(
  name: string,
  pod: V1Pod | undefined,
  { warning, claimWarning, awaitsMachine }: PodNews,
  images: readonly PodImage[],
  graceMs: number,
): Obstacle | null {
  const found = (code: ErrorCode, text: string, hint: string, patienceMs = graceMs) => ({
    error: new CodedError(code, `the pod of ${name} ${text}`, { hint }),
    patienceMs,
  });
  // This also happens on a healthy cluster, such as when a pod starts just before its volume claim is marked as bound.
  const notSetUp = (why?: string) =>
    found("NR-K8S-POD", `can't start: ${why}`, WAIT_LONGER, KUBELET_RETRY_MS + graceMs);
  if (!pod) {
    if (warning?.reason !== "FailedCreate") return null;
    const message = (warning.message ?? "").replace(/^.*? failed error: /, "");
    const error = knownRefusal(`create the pod of ${name}`, message);
    return error ? { error, patienceMs: 0 } : found("NR-K8S-POD", `can't be created: ${message}`, WAIT_LONGER);
  }
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const unplaced = conditions.find(({ type, status }) => type === "PodScheduled" && status === "False");
  if (unplaced) {
    const architecture = images.map(({ machines }) => machines?.["kubernetes.io/arch"]).find(Boolean);
    const needs = architecture === undefined ? "" : ` Its image needs an ${architecture} machine.`;
    const hint = `Check its requests, node selector, tolerations and storage class.${needs} ${WAIT_LONGER}`;
    const why = unplaced.message?.replace(/ (no new claims|preemption:).*/, "");
    if (awaitsMachine) {
      const longer = "If the autoscaler just needs more time, use --set kubernetes.timeoutMs=10m.";
      return found(
        "NR-K8S-UNSCHEDULABLE",
        `still waits for the machine that is being added: ${why}`,
        longer,
        Number.POSITIVE_INFINITY,
      );
    }
    const text = `can't be scheduled: ${why}`;
    if (!/unbound .*PersistentVolumeClaim/.test(why ?? "")) return found("NR-K8S-UNSCHEDULABLE", text, hint);
    const cause = claimWarning?.message;
    // The cluster retries after other warnings, such as a conflict or a busy provisioner.
    const patienceMs = /storageclass.* not found/.test(cause ?? "") ? graceMs : BINDING_RETRY_MS + graceMs;
    return found("NR-K8S-UNSCHEDULABLE", cause ? `${text} (${cause})` : text, hint, patienceMs);
  }
  for (const { state, lastState, image } of [...initContainerStatuses, ...containerStatuses]) {
    const { reason = "", message = reason } = state?.waiting ?? {};
    if (/Image|Registry/.test(reason)) {
      const hint = images.find((each) => image.endsWith(each.name))?.hint ?? WAIT_LONGER;
      const patienceMs = /NeverPull|Invalid/.test(reason) ? 0 : graceMs;
      return found("NR-K8S-IMAGE", `can't pull its image ${image}: ${message}`, hint, patienceMs);
    }
    const end = state?.terminated ?? lastState?.terminated;
    if (end && end.exitCode !== 0) {
      const why = `exit code ${end.exitCode}, ${end.message?.trim() || end.reason}`;
      const hint = "Check that the nomos-run image matches this version and the cluster's CPU architecture.";
      return found("NR-K8S-POD", `keeps crashing: ${why}`, hint);
    }
    if (reason.endsWith("Error")) return notSetUp(message);
  }
  const isSetUp = conditions.some(({ type, status }) => type === "PodReadyToStartContainers" && status === "True");
  if (isSetUp || !SETUP_WARNINGS.test(warning?.reason ?? "")) return null;
  return notSetUp(warning?.message);
}
