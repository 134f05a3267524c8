import { gzipSync } from "node:zlib";
import { wallNow } from "../../host/machine/system-clock.ts";
import { VERSION } from "../../host/runtime/build-stamp.ts";
import type { Plan, Role } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { type KubeObject, kubeObject } from "./client/resources.ts";
import { MOST_SECRET_BYTES, type Release } from "./objects.ts";

/** Returns the contents of `Chart.yaml`. */
export function chartOf({ name }: Pick<Plan, "name">) {
  return {
    apiVersion: "v2",
    name: "nomos-run",
    type: "application",
    version: VERSION,
    appVersion: VERSION,
    description: `The network of ${name}`,
  };
}

export function withoutSecrets(object: KubeObject): KubeObject {
  if (object.kind !== "Secret") return object;
  const { data, ...rest } = object;
  return { ...rest, stringData: Object.fromEntries(Object.keys(data as object).map((key) => [key, "[redacted]"])) };
}

/**
 * Returns the Secret in which Helm 3 stores a release, so that helm commands work on a run.
 * @param objects the run's Kubernetes objects, with secrets removed
 */
export function releaseSecret(
  release: Release,
  namespace: string,
  plan: Plan,
  objects: readonly KubeObject[],
): KubeObject {
  const { name, labels, settings } = release;
  const time = new Date(wallNow()).toISOString();
  const count = (role: Role) => ({
    count: plan.topology.nodes.filter((node) => node.role === role && !isService(node)).length,
  });
  const { ownImage, ...values } = settings;
  const encode = (stored: readonly object[]) => {
    const record = {
      name,
      namespace,
      version: 1,
      info: {
        first_deployed: time,
        last_deployed: time,
        deleted: "",
        status: "deployed",
        description: "Deployed by nomos-run",
      },
      chart: { metadata: chartOf(plan), templates: [], values: {} },
      config: {
        ...values,
        image: ownImage.name,
        scenario: plan.name,
        seed: plan.seed,
        validators: count("validator"),
        executors: count("executor"),
      },
      manifest: stored.map((object) => `---\n${JSON.stringify(object)}\n`).join(""),
    };
    return gzipSync(JSON.stringify(record)).toString("base64");
  };
  const complete = encode(objects);
  // If the full manifest doesn't fit, store only the objects' names, which is enough for `helm uninstall`.
  const fitting =
    complete.length < MOST_SECRET_BYTES
      ? complete
      : encode(objects.map(({ kind, metadata }) => kubeObject(kind, { name: metadata.name })));
  const metadata = {
    name: `sh.helm.release.v1.${name}.v1`,
    labels: { ...labels, name, owner: "helm", status: "deployed", version: "1" },
  };
  return kubeObject("Secret", metadata, { type: "helm.sh/release.v1", data: { release: btoa(fitting) } });
}
