import { existsSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import { withDeadline } from "../../core/wait.ts";
import { hasKubeconfig, kubeconfigPaths } from "../../host/kubernetes/kubeconfig-files.ts";
import { checkRights } from "../../host/kubernetes/rights.ts";
import { CHECK_TIMEOUT_MS, type CheckResult, found, missing, type Surroundings } from "./check.ts";

/** Checks what a run needs from a cluster: a context, a reachable API server, and permissions. */
export async function checkKubernetes({ env, clock }: Surroundings): Promise<readonly CheckResult[]> {
  const paths = kubeconfigPaths(env);
  if (!hasKubeconfig(env)) return [missing("kubeconfig", `${paths.join(" and ")} not found`, "export KUBECONFIG=FILE")];
  const findings = [found("kubeconfig", paths.filter(existsSync).join(" and ") || "credentials of this pod")];
  // Imported lazily: most machines have no cluster, and the Kubernetes client is slow to load.
  const { KubeApi } = await import("../../host/kubernetes/api.ts");
  const namespace = env["K8S_RUNNER_NAMESPACE"] || undefined;
  const check = async () => {
    const api = await KubeApi.connect(env, clock);
    findings.push(
      found("cluster", `${api.version}, context ${api.context.name}, at ${withoutUrlPasswords(api.context.server)}`),
    );
    await checkRights(api, namespace ?? "nomos-run", { ownsNamespace: namespace === undefined, startsJob: false });
  };
  try {
    await withDeadline({ clock, what: "checking the cluster", timeoutMs: CHECK_TIMEOUT_MS }, check);
    const scope = namespace === undefined ? "for a new namespace for each run" : `in the namespace ${namespace}`;
    return [...findings, found("rights", `enough ${scope}`)];
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    const fix = thrown.code === "NR-K8S-RIGHTS" ? "nomos-run task k8s-rbac" : (thrown.hint ?? "kubectl cluster-info");
    return [...findings, missing(findings.length === 1 ? "cluster" : "rights", thrown.message, fix)];
  }
}
