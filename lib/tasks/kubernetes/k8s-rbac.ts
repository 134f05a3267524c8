import type { Task } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { matching, yesOrNo } from "../option-checks.ts";

const NAME = "nomos-run";
const GROUP = "rbac.authorization.k8s.io";
const LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";

const definition = task<"namespace" | "in-cluster" | "user" | "account">("k8s-rbac", {
  description: "Print the RBAC rules needed to run on Kubernetes, for kubectl apply",
  options: {
    namespace: {
      summary: "the namespace that all runs use (default: each run creates its own)",
      variable: "K8S_RUNNER_NAMESPACE",
      check: matching(new RegExp(`^${LABEL}$`), "is not a valid namespace"),
    },
    "in-cluster": {
      summary: "whether to add the permissions for --in-cluster, yes or no",
      default: "no",
      check: yesOrNo,
    },
    user: { summary: "a user to grant the permissions to" },
    account: {
      summary: "a service account to grant the permissions to, as NAMESPACE:NAME",
      check: matching(new RegExp(`^${LABEL}:[a-z0-9.-]+$`), "must have the form NAMESPACE:NAME"),
    },
  },
  steps: ({ options }) => [`print a ${options.namespace === undefined ? "ClusterRole" : "Role"}`],
  recipe: "1",
  async run({ options, note }) {
    // Imported lazily: every plan loads this task, but few run it.
    const { OPTIONAL_RULES, rulesFor } = await import("../../deployers/kubernetes/client/rights.ts");
    const { default: yaml } = await import("yaml");
    const { namespace, user, account } = options;
    const kind = namespace === undefined ? "ClusterRole" : "Role";
    const head = { apiVersion: `${GROUP}/v1`, kind, metadata: { name: NAME, namespace } };
    const rules = rulesFor({
      ownsNamespace: namespace === undefined,
      startsJob: options["in-cluster"] === "yes",
    }).concat(OPTIONAL_RULES);
    const [home, name] = account?.split(":") ?? [];
    const subjects = [
      ...(user === undefined ? [] : [{ kind: "User", apiGroup: GROUP, name: user }]),
      ...(name === undefined ? [] : [{ kind: "ServiceAccount", namespace: home, name }]),
    ];
    const binding = { ...head, kind: `${kind}Binding`, roleRef: { apiGroup: GROUP, kind, name: NAME }, subjects };
    for (const object of [{ ...head, rules }, ...(subjects.length > 0 ? [binding] : [])]) {
      note(`---\n${yaml.stringify(object, { version: "1.1", aliasDuplicateObjects: false }).trimEnd()}`);
    }
  },
});

/** Prints a Role or ClusterRole, and a binding if a user or service account is given. */
export const k8sRbac: Task = { ...definition, prints: true };
