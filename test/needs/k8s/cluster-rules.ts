import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { eventually } from "../../support/eventually.ts";
import { kubectl } from "./cluster-fixture.ts";

export const create = (namespace: string, object: object) =>
  kubectl(`create --validate=false -n ${namespace} -f -`, JSON.stringify(object));

/** Imitates OpenShift: a pod must leave its user and group ids unset, or take them from the namespace's range. */
export async function assignIds(t: TestContext, namespace: string): Promise<void> {
  const head = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: namespace } };
  const validations = ["runAsUser", "fsGroup"].map((id) => ({
    expression: `object.spec.?securityContext.?${id}.orValue(1000700000) >= 1000700000`,
    message: `${id} is outside the range of the namespace`,
  }));
  const matchConstraints = {
    resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
  };
  t.after(() => kubectl(`delete validatingadmissionpolicy,validatingadmissionpolicybinding ${namespace}`));
  await create(namespace, { ...head, kind: "ValidatingAdmissionPolicy", spec: { matchConstraints, validations } });
  await create(namespace, {
    ...head,
    kind: "ValidatingAdmissionPolicyBinding",
    spec: { policyName: namespace, validationActions: ["Deny"] },
  });
  const trial = `run trial -n ${namespace} --image=none --dry-run=server --overrides={"spec":{"securityContext":{"fsGroup":1}}}`;
  await eventually("the policy", () => assert.rejects(kubectl(trial), /outside the range/));
}

/** Gives a namespace typical container limits. The default limit is below what a runner's Job requests. */
export async function limitContainers(namespace: string): Promise<void> {
  const limits = [
    { type: "Container", default: { cpu: "250m", memory: "256Mi" }, max: { cpu: "1", memory: "1536Mi" } },
  ];
  await create(namespace, { apiVersion: "v1", kind: "LimitRange", metadata: { name: "team" }, spec: { limits } });
}

/** Waits for `count` pods. For each pod, posts the event that an autoscaler posts when it adds a machine. */
export async function announceMachine(namespace: string, count: number): Promise<void> {
  let pods: { metadata: { name: string; uid: string } }[] = [];
  await eventually("the pods", async () => {
    pods = JSON.parse(await kubectl(`get pods -n ${namespace} -o json`)).items;
    assert.equal(pods.length, count);
  });
  const items = pods.map(({ metadata: { name, uid } }) => ({
    apiVersion: "v1",
    kind: "Event",
    metadata: { name },
    involvedObject: { kind: "Pod", namespace, name, uid },
    type: "Normal",
    reason: "TriggeredScaleUp",
  }));
  await create(namespace, { apiVersion: "v1", kind: "List", items });
}
