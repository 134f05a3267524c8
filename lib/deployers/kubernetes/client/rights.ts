import { CodedError, systemCode } from "../../../core/errors.ts";
import type { KubeApi } from "./api.ts";
import { RIGHTS_HINT } from "./errors.ts";

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** The settings that determine which permissions a run needs. */
export interface RightsMode {
  readonly ownsNamespace: boolean;
  readonly startsJob: boolean;
}

type RulesStatus = { readonly incomplete: boolean; readonly resourceRules: readonly Partial<Rule>[] | null };

const MANAGE = ["create", "patch", "list", "deletecollection"];

const rule = (group: string, resources: string[], verbs: string[]): Rule => ({ apiGroups: [group], resources, verbs });

/**
 * The RBAC rules that only some runs need: to reach pods behind a firewall, to change a pod's image, or to read a
 * namespace's resource limits.
 */
export const OPTIONAL_RULES: readonly Rule[] = [
  rule("", ["pods/portforward"], ["get", "create"]),
  rule("", ["pods"], ["patch"]),
  rule("", ["limitranges"], ["list"]),
];

/** Returns exactly the rights that a run needs. */
export function rulesFor({ ownsNamespace, startsJob }: RightsMode): readonly Rule[] {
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
    // Each HTTP method needs its own RBAC verb, and custom code may use any method.
    rule("", ["pods/proxy"], ["get", "create", "update", "patch", "delete"]),
    rule("", ["events"], ["list", "watch"]),
    ...(startsJob ? job : []),
  ];
}

/**
 * Returns the namespace in which the user has enough permissions for a run. That is the requested namespace, or the
 * context's namespace if the user may not create namespaces.
 * @throws CodedError NR-K8S-RIGHTS, NR-K8S-CREDENTIALS
 */
export async function permittedPlace<Place extends RightsMode & { readonly namespace: string }>(
  api: KubeApi,
  wanted: Place,
): Promise<{ readonly place: Place; readonly optionalRules: readonly Rule[] }> {
  const check = async (place: Place) => ({ place, optionalRules: await checkRights(api, place.namespace, place) });
  try {
    return await check(wanted);
  } catch (thrown) {
    if (!wanted.ownsNamespace || systemCode(thrown) !== "NR-K8S-RIGHTS") throw thrown;
    const { namespace } = api.context;
    return await check({ ...wanted, namespace, ownsNamespace: false }).catch((second: unknown) => {
      // If the fallback namespace is just `default`, the user didn't choose it, so report the original error.
      throw namespace === "default" ? thrown : second;
    });
  }
}

/**
 * Checks all permissions up front, so that a run never creates anything that it can't remove.
 * @returns those of the optional permissions that the user also has
 * @throws CodedError NR-K8S-RIGHTS, NR-K8S-CREDENTIALS
 */
async function checkRights(api: KubeApi, namespace: string, mode: RightsMode): Promise<readonly Rule[]> {
  const review = async <Status>(resource: string, spec: object) => {
    const request = {
      method: "POST",
      path: `/apis/authorization.k8s.io/v1/${resource}`,
      body: JSON.stringify({ spec }),
    };
    return (await api.call<{ status: Status }>("read your rights", request)).status;
  };
  const status = await review<RulesStatus>("selfsubjectrulesreviews", { namespace });
  const covers = (list: readonly string[] | undefined, word: string) => list?.includes("*") || list?.includes(word);
  const may = async (group: string, path: string, verb: string) => {
    const grants = (rule: Partial<Rule>) =>
      !rule.resourceNames?.length &&
      covers(rule.apiGroups, group) &&
      covers(rule.resources, path) &&
      covers(rule.verbs, verb);
    if (status.resourceRules?.some(grants)) return true;
    if (!status.incomplete) return false;
    // Cloud providers may grant permissions that the rules review doesn't list.
    const [resource, subresource] = path.split("/");
    const resourceAttributes = { namespace, group, resource, subresource, verb };
    return (await review<{ allowed: boolean }>("selfsubjectaccessreviews", { resourceAttributes })).allowed;
  };
  const lackingOf = async ({ apiGroups: [group = ""], resources, verbs }: Rule) => {
    const checks = resources.map(async (resource) => {
      const allowed = await Promise.all(verbs.map((verb) => may(group, resource, verb)));
      const denied = verbs.filter((_, i) => !allowed[i]);
      return denied.length === 0 ? [] : [`${resource} (${denied.join(", ")})`];
    });
    return (await Promise.all(checks)).flat();
  };
  const lacking = (await Promise.all(rulesFor(mode).map(lackingOf))).flat();
  if (lacking.length === 0) {
    const optional = await Promise.all(OPTIONAL_RULES.map(lackingOf));
    return OPTIONAL_RULES.filter((_, i) => optional[i]?.length === 0);
  }
  const place = mode.ownsNamespace ? "the cluster" : `the namespace ${namespace}`;
  const message = `the user of the context ${api.context.name} lacks rights in ${place}: ${lacking.join(", ")}`;
  throw new CodedError("NR-K8S-RIGHTS", message, { hint: RIGHTS_HINT });
}
