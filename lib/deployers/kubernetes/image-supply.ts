import type { V1Secret } from "@kubernetes/client-node";
import { CodedError } from "../../core/errors.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { KubeApi } from "./client/api.ts";
import { configError } from "./client/errors.ts";
import type { Variables } from "./client/kubeconfig-files.ts";
import { type KubeObject, kubeObject, objectPath } from "./client/resources.ts";
import type { ImageRegistry } from "./image-registry.ts";
import { memberName, type Release } from "./objects.ts";
import type { PodImage } from "./pods/pod-settings.ts";

/** The name of the Secret with the user's login, without the release's prefix. */
export const LOGIN_SECRET = "registry";
const SECRET_TYPES = ["kubernetes.io/dockerconfigjson", "kubernetes.io/dockercfg"] as const;

interface Supply {
  readonly api: KubeApi;
  readonly env: Variables;
  readonly events: EventSink;
  readonly ownsNamespace: boolean;
}

/**
 * Pushes the nomos-run image if the plan's registry lacks it. Returns the Secrets that the run must create so that pods
 * can pull, and the release that uses them.
 * @throws CodedError NR-HOST-REGISTRY, NR-K8S-*
 */
export async function supplyImages(
  release: Release,
  supply: Supply,
): Promise<{ readonly release: Release; readonly secrets: readonly KubeObject[] }> {
  const { api, env, events, ownsNamespace } = supply;
  const { settings, labels } = release;
  const { pullSecrets, shareLogin = ownsNamespace && pullSecrets.length === 0 } = settings;
  const secrets = ownsNamespace ? await Promise.all(pullSecrets.map((name) => copyOf(api, name, labels))) : [];
  if (settings.registry === null) return { release, secrets };

  // Loaded lazily, because most runs use no registry.
  const registry = new (await import("./image-registry.ts")).ImageRegistry(settings.registry, env, api.clock);
  const publish = (image: PodImage) => publishImage(registry, image, events);
  const ownImage = await publish(settings.ownImage);
  const login = shareLogin && ownImage.isPublished && ownImage.local ? await registry.pullLogin(ownImage.local) : null;
  const name = memberName(release, LOGIN_SECRET);
  if (login !== null) {
    secrets.push(
      kubeObject("Secret", { name, labels }, { type: SECRET_TYPES[0], data: { ".dockerconfigjson": btoa(login) } }),
    );
    events.emit("task.note", {
      task: "kubernetes",
      text: "pods pull with your Docker login, which a Secret holds until the run ends",
    });
  }
  const supplied = { ownImage, publish, pullSecrets: login === null ? pullSecrets : [...pullSecrets, name] };
  return { release: { ...release, settings: { ...settings, ...supplied } }, secrets };
}

async function publishImage(registry: ImageRegistry, image: PodImage, events: EventSink): Promise<PodImage> {
  const { local, name } = image;
  if (!local) return image;
  let isThere: boolean;
  try {
    isThere = await registry.has(local);
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    // Only warn if the push fails, because somebody else may have pushed the image already.
    events.emit("warning", { text: `${local.name} isn't pushed: ${thrown.message}` });
    return {
      ...image,
      hint: `The run couldn't push it: ${thrown.message}. ${thrown.hint ?? ""} Or docker push it from another machine.`,
    };
  }
  if (!isThere) {
    await registry.push(local, (text) => events.emit("task.progress", { task: "kubernetes", text }));
    events.emit("task.note", { task: "kubernetes", text: `pushed ${name}` });
  }
  return { ...image, isPublished: true };
}

/** Copies a pull Secret from the context's namespace, because a new namespace has none. */
async function copyOf(api: KubeApi, name: string, labels: Release["labels"]): Promise<KubeObject> {
  const { namespace } = api.context;
  const path = `${objectPath("Secret", namespace)}?fieldSelector=${encodeURIComponent(`metadata.name=${name}`)}`;
  const { items } = await api.call<{ items: V1Secret[] }>(`read the pull Secret ${name}`, { path });
  const { type, data } = items[0] ?? {};
  if (SECRET_TYPES.some((each) => each === type)) return kubeObject("Secret", { name, labels }, { type, data });
  const hint = "Create it there, and the run copies it. Or set K8S_RUNNER_NAMESPACE to a namespace that has it.";
  throw configError(`the context's namespace ${namespace} has no pull Secret ${name}`, hint);
}
