import type { V1Status } from "@kubernetes/client-node";
import type { ErrorCode } from "../../../core/error-codes.ts";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import { withoutUrlPasswords } from "../../../core/redaction.ts";
import { jsonOrNull } from "../../../host/files/attempt.ts";
import type { KubeContext } from "./context.ts";

export interface ApiAnswer {
  readonly status: number;
  readonly text: string;
  readonly retryAfterMs?: number;
}

/** Returns the message of an error from the API server itself; null for a response that it proxied from a pod. */
export function statusMessage(text: string): string | null {
  const { kind, message = "" } = (jsonOrNull(text) ?? {}) as V1Status;
  return kind === "Status" ? message : null;
}

export const RIGHTS_HINT =
  "nomos-run task k8s-rbac prints the rights to ask for. With K8S_RUNNER_NAMESPACE, rights in one namespace are enough.";

const CAUSES: readonly (readonly [pattern: RegExp, code: ErrorCode, hint: string])[] = [
  [
    /is being terminated/,
    "NR-K8S-NAMESPACE",
    "Wait until the namespace is gone and recreate it, or set K8S_RUNNER_NAMESPACE to another one.",
  ],
  [
    /namespaces "[^"]*" not found/,
    "NR-K8S-NAMESPACE",
    "Create the namespace, or unset K8S_RUNNER_NAMESPACE to let the run create its own.",
  ],
  [
    /(exceeded|failed) quota|(maximum|minimum) \S+ usage per/,
    "NR-K8S-QUOTA",
    "Use fewer nodes, change their limits and requests, or ask for a higher quota.",
  ],
  [
    /(denied (the )?request|security context constraint).*(runAsUser|runAsGroup|fsGroup)/s,
    "NR-K8S-POLICY",
    "If the cluster assigns user ids itself, as OpenShift does, use --set kubernetes.userIds=cluster.",
  ],
  [
    /denied (the )?request/,
    "NR-K8S-POLICY",
    "Adapt the run to this rule with podTemplate, namespaceLabels or security in withKubernetes.",
  ],
  [
    /must be less than or equal to \S+ limit/,
    "NR-K8S-QUOTA",
    "The namespace's default limit is below the request. Set the nodes' limits, or kubernetes.runner.cpus for a Job.",
  ],
  [
    /failed to allocate a serviceIP/,
    "NR-K8S-QUOTA",
    "Each node needs a Service address, and the cluster has none left. Use fewer nodes.",
  ],
  [
    /failed to create typed patch|is invalid: \[?spec\.template/,
    "NR-K8S-REFUSED",
    "Check podTemplate and the other options of withKubernetes.",
  ],
  [
    /violates PodSecurity/,
    "NR-K8S-POLICY",
    "Use a namespace whose policies allow these pods. If the image doesn't need root, try --set kubernetes.security=restricted.",
  ],
  [/is forbidden: [Uu]ser /, "NR-K8S-RIGHTS", RIGHTS_HINT],
];

/** Returns the error for a known permanent failure; null if the message doesn't match one. */
export function knownRefusal(what: string, message: string): CodedError | null {
  const cause = CAUSES.find(([pattern]) => pattern.test(message));
  return cause ? new CodedError(cause[1], `can't ${what}: ${message}`, { hint: cause[2] }) : null;
}

/**
 * Converts an error response of the API server into a coded error.
 * @param what the action, for a message that begins with "can't"
 */
export function answerError(what: string, { name }: KubeContext, { status, text }: ApiAnswer): CodedError {
  if (status === 401) return loginError(name, "the cluster rejects the credentials, which may have expired");
  const message = statusMessage(text) ?? `status ${status}, ${JSON.stringify(text.slice(0, 200))}`;
  return knownRefusal(what, message) ?? new CodedError("NR-K8S-REFUSED", `can't ${what}: ${message}`);
}

export function configError(message: string, hint: string): CodedError {
  return new CodedError("NR-K8S-CONFIG", message, { hint });
}

export function loginError(context: string, why: string): CodedError {
  return new CodedError("NR-K8S-CREDENTIALS", `can't log in to the context ${context}: ${why}`, {
    hint: "Log in again, and check with kubectl auth whoami.",
  });
}

/** Returns the error for a request that got no answer. */
export function connectionError({ name, server }: KubeContext, cause: unknown): CodedError {
  const code = systemCode(cause) ?? "";
  const hint = /CERT|SIGNATURE/.test(code)
    ? "Check certificate-authority and tls-server-name in the kubeconfig."
    : "Check that the cluster is running and that your VPN or proxy is up.";
  const message = `can't reach the cluster of the context ${name} at ${withoutUrlPasswords(server)}: ${errorText(cause) || code}`;
  return new CodedError("NR-K8S-UNREACHABLE", message, { hint, cause });
}

/** @param what the action that failed, for a message that begins with "can't" */
export function silentPodError(what: string, cause: unknown): CodedError {
  return new CodedError("NR-K8S-POD", `can't ${what}: the cluster answers, but the pod doesn't`, {
    hint: "The pod may get too little CPU time. Raise the nodes' limits and requests.",
    cause,
  });
}
