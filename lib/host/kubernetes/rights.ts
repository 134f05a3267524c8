import { CodedError } from "../../core/errors.ts";
import type { KubeApi } from "./api.ts";
import { RIGHTS_HINT } from "./errors.ts";

/** A rule of a Role. */
interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** What decides about the rights of a run. */
export interface RightsMode {
  readonly ownsNamespace: boolean;
  readonly startsJob: boolean;
}

const MANAGE = ["create", "patch", "list", "deletecollection"];

/** Returns exactly the rights that a run needs. */
export function rulesFor({ ownsNamespace, startsJob }: RightsMode): readonly Rule[] {
  const rule = (group: string, resources: string[], verbs: string[]) => ({ apiGroups: [group], resources, verbs });
  const job = [
    rule("batch", ["jobs"], MANAGE),
    rule("", ["serviceaccounts"], MANAGE),
    rule("rbac.authorization.k8s.io", ["roles", "rolebindings"], MANAGE),
  ];
  return [
    ...(ownsNamespace ? [rule("", ["namespaces"], ["create", "list", "delete"])] : []),
    rule("", ["services", "secrets"], MANAGE),
    rule("apps", ["statefulsets"], MANAGE),
    rule("coordination.k8s.io", ["leases"], MANAGE),
    rule("networking.k8s.io", ["networkpolicies"], [...MANAGE, "delete"]),
    rule("", ["persistentvolumeclaims"], ["list", "deletecollection"]),
    rule("", ["pods"], ["list", "watch", "deletecollection"]),
    // Each HTTP method has its verb, and custom code may use any of them.
    rule("", ["pods/proxy"], ["get", "create", "update", "patch", "delete"]),
    rule("", ["events"], ["list", "watch"]),
    ...(startsJob ? job : []),
  ];
}

/**
 * Checks all rights at once, so that a run creates nothing that it can't remove.
 * @throws CodedError NR-K8S-RIGHTS, NR-K8S-CREDENTIALS
 */
export async function checkRights(api: KubeApi, namespace: string, mode: RightsMode): Promise<void> {
  const { status } = await api.call<{ status: { incomplete: boolean; resourceRules: Partial<Rule>[] | null } }>(
    "read your rights",
    {
      method: "POST",
      path: "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
      body: JSON.stringify({ spec: { namespace } }),
    },
  );
  const covers = (list: readonly string[] | undefined, word: string) => list?.includes("*") || list?.includes(word);
  const may = async (group: string, path: string, verb: string) => {
    const grants = (rule: Partial<Rule>) =>
      !rule.resourceNames?.length &&
      covers(rule.apiGroups, group) &&
      covers(rule.resources, path) &&
      covers(rule.verbs, verb);
    if (status.resourceRules?.some(grants)) return true;
    if (!status.incomplete) return false;
    // Clouds grant rights that they can't list.
    const [resource, subresource] = path.split("/");
    const review = await api.call<{ status: { allowed: boolean } }>("read your rights", {
      method: "POST",
      path: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
      body: JSON.stringify({ spec: { resourceAttributes: { namespace, group, resource, subresource, verb } } }),
    });
    return review.status.allowed;
  };
  const checks = rulesFor(mode).flatMap(({ apiGroups: [group = ""], resources, verbs }) =>
    resources.map(async (resource) => {
      const allowed = await Promise.all(verbs.map((verb) => may(group, resource, verb)));
      const lacking = verbs.filter((_, i) => !allowed[i]);
      return lacking.length === 0 ? [] : [`${resource} (${lacking.join(", ")})`];
    }),
  );
  const lacking = (await Promise.all(checks)).flat();
  if (lacking.length === 0) return;
  const place = mode.ownsNamespace ? "the cluster" : `the namespace ${namespace}`;
  throw new CodedError(
    "NR-K8S-RIGHTS",
    `the user of the context ${api.context.name} lacks rights in ${place}: ${lacking.join(", ")}`,
    { hint: RIGHTS_HINT },
  );
}
