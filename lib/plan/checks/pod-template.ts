import { patched, patchMistakes } from "../../model/backend/pod-patch.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { CheckContext } from "./context.ts";

const MAIN = "node";

/** Finds the parts of `podTemplate` that can't be merged, or that would leave a pod without its node. */
export function checkPodTemplate({ plan }: CheckContext): readonly ValidationError[] {
  const patch = plan.kubernetes?.podTemplate;
  if (patch === undefined) return [];
  const mistakes = patchMistakes(patch, "podTemplate");
  const pod = patched({ spec: { containers: [{ name: MAIN }] } }, patch) as { spec?: { containers?: unknown } };
  const { containers } = pod.spec ?? {};
  const keepsMain = Array.isArray(containers) && containers.some((one: { name?: unknown }) => one.name === MAIN);
  const messages = mistakes.length > 0 || keepsMain ? mistakes : [`podTemplate removes the container ${MAIN}`];
  return messages.map((message) => ({
    code: "NR-PLAN-VALUE",
    path: "kubernetes.podTemplate",
    message,
    hint: `Write a strategic merge patch, as for kubectl patch, that keeps the container ${MAIN}.`,
  }));
}
