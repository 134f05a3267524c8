import { basename } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { ownRecipe, programFolder, programRecipe } from "../../host/docker/images/node-image.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import type { KubernetesSettings } from "../../model/backend/kubernetes.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import { configError } from "./client/errors.ts";
import type { PodImage, PodSettings } from "./pods/pod-settings.ts";
import { imageOfRecipe, type LocalImage, withArchives } from "./registry/local-image.ts";

const REGISTRY = /^(https?:\/\/)?([\w.-]+|\[[\da-f:]+\])(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*\/?$/;

/** A node's image and the path of its program in it. The path is null for nomos-run itself. */
export interface PodProgram {
  readonly image: PodImage;
  readonly path: string | null;
}

/** Returns the nomos-run image. @throws CodedError NR-K8S-IMAGE if its name can't be determined */
export async function ownImage(settings: KubernetesSettings, clock: Clock): Promise<PodImage> {
  if (settings.image !== null) return namedImage(settings.image, settings);
  const recipe = await ownRecipe(clock);
  const own = recipe && (await imageOfRecipe(recipe));
  const local = settings.registry === null ? own : await withArchives(own, programFolder());
  if (local) return madeFrom(local, settings, "nomos-run task load-image");
  const message = "the nomos-run image has no default name, because this is not the Linux executable";
  throw new CodedError("NR-K8S-IMAGE", message, {
    hint: `Put this release's nomos-run-image-linux-*.tar into ${programFolder()}, and set NOMOS_RUN_REGISTRY. Or load it, and set NOMOS_RUN_IMAGE to its name.`,
  });
}

/** Returns a function that finds the image of a node's program. It reads each program once. */
export function podPrograms(
  settings: PodSettings,
  clock: Clock,
): (program: RenderedNode["program"]) => Promise<PodProgram> {
  const known = new Map<string, Promise<PodProgram>>();
  return async (program) => {
    if (program === "self") return { image: settings.ownImage, path: null };
    const { path, image, extras } = program;
    if (image !== undefined) return { image: namedImage(image, settings), path };
    if (extras) {
      throw new CodedError("NR-K8S-IMAGE", `${basename(path)} needs an image with its circuits to run in a cluster`, {
        hint: "Build one with nomos-run task build-image --bundle, and set NOMOS_TESTNET_IMAGE to its name.",
      });
    }
    return await getOrMake(known, path, async () => {
      const packed = await packedProgram(path, settings, clock);
      return { ...packed, image: (await settings.publish?.(packed.image)) ?? packed.image };
    });
  };
}

/** Returns the image that is made from an executable of this machine. */
export async function packedProgram(path: string, settings: KubernetesSettings, clock: Clock): Promise<PodProgram> {
  const recipe = await programRecipe({ path }, clock);
  const load = `nomos-run task load-image program=${quoteWord(path)}`;
  return {
    image: madeFrom(await imageOfRecipe(recipe), settings, load),
    path: must(recipe.command[0], "the program's path"),
  };
}

export function namedImage(name: string, { pullPolicy }: KubernetesSettings): PodImage {
  const hint = `Check the name, and the pull secrets if the registry is private. For a local cluster: nomos-run task load-image image=${name}`;
  return { name, pullPolicy: pullPolicy ?? "IfNotPresent", hint };
}

function madeFrom(local: LocalImage, { registry, pullPolicy }: KubernetesSettings, load: string): PodImage {
  const [first, second] = local.variants;
  const machines = {
    "kubernetes.io/os": "linux",
    ...(first && !second && { "kubernetes.io/arch": first.architecture }),
  };
  if (registry === null) {
    const hint = `For a remote cluster, set NOMOS_RUN_REGISTRY, and the run pushes the image. For a local one: ${load}`;
    // Never pull by default: the cluster would ask Docker Hub for a name that we don't own.
    return { name: local.name, pullPolicy: pullPolicy ?? "Never", hint, machines, local };
  }
  const name = `${registry.replace(/^https?:\/\/|\/$/g, "")}/${local.name}`;
  if (!REGISTRY.test(registry) || !URL.canParse(`https://${name}`)) {
    // The error message doesn't quote the value, because it may contain a password.
    const form = "Write a host with an optional path in lower case, such as registry.example.org/team.";
    throw configError("the name of the registry is invalid", form);
  }
  const hint =
    "The registry has the image, so check that the cluster's machines reach it. If they need a login, name a Secret in pullSecrets, or use --set kubernetes.shareLogin=true.";
  return { name, pullPolicy: pullPolicy ?? "IfNotPresent", hint, machines, local };
}
