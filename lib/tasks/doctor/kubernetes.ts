import { existsSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import { withDeadline } from "../../core/wait.ts";
import { hasKubeconfig, kubeconfigPaths } from "../../deployers/kubernetes/client/kubeconfig-files.ts";
import { permittedPlace } from "../../deployers/kubernetes/client/rights.ts";
import { CHECK_TIMEOUT_MS, type CheckResult, found, missing, optional, type Surroundings } from "./check.ts";

/** Checks what a run needs from a cluster: a context, a reachable API server, permissions, and a path to pods. */
export async function checkKubernetes(surroundings: Surroundings): Promise<readonly CheckResult[]> {
  const { env, clock, onTrial } = surroundings;
  const paths = kubeconfigPaths(env);
  if (!hasKubeconfig(env)) return [missing("kubeconfig", `${paths.join(" and ")} not found`, "export KUBECONFIG=FILE")];
  const findings = [found("kubeconfig", paths.filter(existsSync).join(" and ") || "credentials of this pod")];
  // Imported lazily: most machines have no cluster, and the Kubernetes client is slow to load.
  const { KubeApi } = await import("../../deployers/kubernetes/client/api.ts");
  const namespace = env["K8S_RUNNER_NAMESPACE"] || undefined;
  const check = async () => {
    const api = await KubeApi.connect(env, clock);
    findings.push(
      found("cluster", `${api.version}, context ${api.context.name}, at ${withoutUrlPasswords(api.context.server)}`),
    );
    return await permittedPlace(api, {
      namespace: namespace ?? "nomos-run",
      ownsNamespace: namespace === undefined,
      startsJob: false,
    });
  };
  try {
    // With a trial pod, wait as long as a run would, instead of using doctor's short timeout.
    const { place } = await (onTrial
      ? check()
      : withDeadline({ clock, what: "checking the cluster", timeoutMs: CHECK_TIMEOUT_MS }, check));
    const scope = place.ownsNamespace ? "for a new namespace for each run" : `in the namespace ${place.namespace}`;
    const pod = onTrial
      ? await (await import("./trial-pod.ts")).tryPod(surroundings, onTrial)
      : optional(missing("pod", "not tried; nomos-run doctor k8s starts one", null));
    return [...findings, found("rights", `enough ${scope}`), pod];
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    const fix = thrown.code === "NR-K8S-RIGHTS" ? "nomos-run task k8s-rbac" : (thrown.hint ?? "kubectl cluster-info");
    return [...findings, missing(findings.length === 1 ? "cluster" : "rights", thrown.message, fix)];
  }
}
