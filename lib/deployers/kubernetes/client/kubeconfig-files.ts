import { existsSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";

export type Variables = Readonly<Record<string, string | undefined>>;

const POD_TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token";

/** Returns the paths at which kubectl looks for its configuration. */
export function kubeconfigPaths({ KUBECONFIG: given = "", HOME: home = "/" }: Variables): readonly string[] {
  const paths = given === "" ? [join(home, ".kube", "config")] : given.split(delimiter);
  return paths.filter((path) => path !== "").map((path) => resolve(path));
}

/** Returns true if this process runs in a pod and should use the pod's service account. */
export function usesPodAccount(env: Variables): boolean {
  const isInPod = env["KUBERNETES_SERVICE_HOST"] !== undefined && existsSync(POD_TOKEN);
  return isInPod && !env["KUBECONFIG"] && !kubeconfigPaths(env).some(existsSync);
}

/** Returns true if a cluster is configured. Doesn't load the Kubernetes library. */
export function hasKubeconfig(env: Variables): boolean {
  return kubeconfigPaths(env).some(existsSync) || usesPodAccount(env);
}
