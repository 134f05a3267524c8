import { basename } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { inputsOf, type NamedRecipe, taggedName } from "../../host/docker/images/image.ts";
import { ownRecipe, programRecipe } from "../../host/docker/images/node-image.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import type { KubernetesSettings } from "../../model/kubernetes.ts";
import type { RenderedNode } from "../../model/node-program.ts";
import type { PodSettings } from "./settings.ts";

export interface PodImage {
  readonly name: string;
  readonly pullPolicy: string;
  /** The hint to show if the cluster can't pull the image. */
  readonly hint: string;
}

/** A node's image and the path of its program in it. The path is null for nomos-run itself. */
export interface PodProgram {
  readonly image: PodImage;
  readonly path: string | null;
}

/** Returns the nomos-run image. @throws CodedError NR-K8S-IMAGE if its name can't be determined */
export async function ownImage(settings: KubernetesSettings, clock: Clock): Promise<PodImage> {
  if (settings.image !== null) return namedImage(settings.image, settings);
  const recipe = await ownRecipe(clock);
  if (recipe) return await madeFrom(recipe, settings, "nomos-run task load-image");
  const message = "the nomos-run image has no default name, because this is not the Linux executable";
  throw new CodedError("NR-K8S-IMAGE", message, {
    hint: "Load or push the release's nomos-run-image-linux-*.tar, and set NOMOS_RUN_IMAGE to its name.",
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
      const recipe = await programRecipe(program, clock);
      const load = `nomos-run task load-image program=${quoteWord(path)}`;
      return { image: await madeFrom(recipe, settings, load), path: must(recipe.command[0], "the program's path") };
    });
  };
}

export function namedImage(name: string, { pullPolicy }: KubernetesSettings): PodImage {
  const hint = `Check the name, and the pull secrets if the registry is private. For a local cluster: nomos-run task load-image image=${name}`;
  return { name, pullPolicy: pullPolicy ?? "IfNotPresent", hint };
}

async function madeFrom(
  recipe: NamedRecipe,
  { registry, pullPolicy }: KubernetesSettings,
  load: string,
): Promise<PodImage> {
  const local = taggedName(recipe.name, await inputsOf(recipe));
  if (registry === null) {
    const hint = `For a remote cluster, push the image and set NOMOS_RUN_REGISTRY. For a local one: ${load}`;
    // Never pull by default: the cluster would ask Docker Hub for a name that we don't own.
    return { name: local, pullPolicy: pullPolicy ?? "Never", hint };
  }
  const name = `${registry.replace(/\/$/, "")}/${local}`;
  const hint = `Push the image: docker tag ${local} ${name} && docker push ${name}`;
  return { name, pullPolicy: pullPolicy ?? "IfNotPresent", hint };
}
