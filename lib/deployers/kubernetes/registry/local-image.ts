import { createHash } from "node:crypto";
import { join } from "node:path";
import { CodedError, errorText } from "../../../core/errors.ts";
import {
  BUILD_LABEL,
  INPUTS_LABEL,
  inputsOf,
  type NamedRecipe,
  taggedName,
} from "../../../host/docker/images/image.ts";
import { archiveBeside } from "../../../host/docker/images/image-archive.ts";
import { imagesOf } from "../../../host/docker/images/image-layout.ts";
import { archiveName, NODE_IMAGE } from "../../../host/docker/images/node-image.ts";
import { isSameBuild } from "../../../host/runtime/build-stamp.ts";

/** An image for one processor. `architecture` is Docker's name for it, and `inputs` is the digest of its contents. */
export type ImageVariant = { readonly architecture: string; readonly inputs: string } & (
  | { readonly recipe: NamedRecipe }
  | { readonly archive: string }
);

/** An image that this machine can provide without a Docker Engine. */
export interface LocalImage {
  /** The image's name, with a tag that is derived from its contents. */
  readonly name: string;
  readonly variants: readonly ImageVariant[];
}

export async function imageOfRecipe(recipe: NamedRecipe): Promise<LocalImage> {
  const inputs = await inputsOf(recipe);
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  return { name: taggedName(recipe.name, inputs), variants: [{ architecture, inputs, recipe }] };
}

/**
 * Adds other processors to the nomos-run image, from this build's archives in a folder.
 * @throws CodedError NR-DOCKER-ARCHIVE
 */
export async function withArchives(own: LocalImage | null, folder: string): Promise<LocalImage | null> {
  const lacking = ["amd64", "arm64"].filter((architecture) => architecture !== own?.variants[0]?.architecture);
  const found = (await Promise.all(lacking.map((architecture) => archivedVariant(architecture, folder)))).flat();
  if (found.length === 0) return own;
  const variants = [...(own?.variants ?? []), ...found];
  const inputs = createHash("sha256")
    .update(variants.map((variant) => variant.inputs).join())
    .digest("hex");
  return { name: taggedName(NODE_IMAGE, inputs), variants };
}

async function archivedVariant(architecture: string, folder: string): Promise<ImageVariant[]> {
  const archive = archiveBeside(join(folder, archiveName(architecture)));
  if (archive === null) return [];
  const images = await imagesOf(archive).catch((cause: unknown) => {
    const hint = "Download it again, or delete it.";
    throw new CodedError("NR-DOCKER-ARCHIVE", `${archive} is not an image archive: ${errorText(cause)}`, {
      hint,
      cause,
    });
  });
  const { labels = {} } = images.find((image) => image.architecture === architecture) ?? {};
  return isSameBuild(labels[BUILD_LABEL] ?? "") ? [{ architecture, inputs: labels[INPUTS_LABEL] ?? "", archive }] : [];
}
