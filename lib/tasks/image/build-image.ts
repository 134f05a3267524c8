import { resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import type { BuiltImage } from "../../host/docker/images/image.ts";
import type { TaskContext } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { engineFor } from "../engine.ts";
import { checkImageName, nameList, yesOrNo } from "../option-checks.ts";

/** The image name that the Rust framework uses. */
const BUNDLE_NAME = "logos-blockchain-testing:local";

export type Option = "tag" | "archive" | "bundle" | "tar" | "packages" | "base" | "circuits" | "kzg" | "testnet-image";

/** Builds an image of nodes in the engine that will start its containers. */
export const buildImageTask = task<Option>("build-image", {
  description: "Build an image of the embedded node or of real nodes in the Docker Engine",
  options: {
    tag: {
      summary: "image name; without a tag it gets a digest of the contents (nomos-run-node)",
      check: checkImageName,
    },
    archive: { summary: "a release's image, nomos-run-image-linux-*.tar, to load instead of building one" },
    bundle: { summary: "yes: build an image of real nodes from a bundle", default: "no", check: yesOrNo },
    tar: { summary: "path of the bundle", variable: "NOMOS_BINARIES_TAR" },
    packages: {
      summary: "programs from the bundle; the image runs the first",
      default: "nomos-node,nomos-executor",
      check: nameList,
    },
    base: {
      summary: "base image for a bundle's programs; scratch uses this machine's C libraries",
      default: "scratch",
      check: checkImageName,
    },
    circuits: { summary: "folder of circuits, instead of the bundle's", variable: "NOMOS_CIRCUITS" },
    kzg: {
      summary: "file of KZG parameters, instead of the one with the circuits",
      variable: "NOMOS_KZGRS_PARAMS_PATH",
    },
    "testnet-image": {
      summary: "name of a bundle's image if tag isn't set",
      default: BUNDLE_NAME,
      variable: "NOMOS_TESTNET_IMAGE",
      check: checkImageName,
    },
  },
  steps: ({ options }) => {
    const name = options.tag ?? (options.bundle === "yes" ? options["testnet-image"] : "nomos-run-node");
    if (options.archive !== undefined) return [`load ${options.archive} as ${name}`];
    if (options.bundle !== "yes") {
      return ["find the C libraries that this program needs", `build ${name}, unless the engine already has it`];
    }
    return [
      `take ${options.packages?.replaceAll(",", " and ")} from ${options.tar ?? "the bundle given with tar="}`,
      options.base === "scratch" ? "find the C libraries that they need" : `add them to ${options.base}`,
      `build ${name} with circuits and KZG parameters, unless the engine already has it`,
    ];
  },
  timeout: "30m",
  recipe: "2",
  async run(context) {
    const { options, note, progress } = context;
    checkFits(options);
    const engine = await engineFor(context);
    progress(`building in ${engine.address.url}`);
    const make = options.bundle === "yes" ? bundleImage : nodeImage;
    const { name, id, skipped } = await make(engine, context);
    note(`${name} ${skipped ? "already exists" : "is ready"}: ${id}`);
  },
});

/** Refuses options that don't apply to the requested image. @throws CodedError NR-TASK-OPTION */
function checkFits({ bundle, archive, base }: TaskContext<Option>["options"]): void {
  const isBundle = bundle === "yes";
  if (isBundle ? archive === undefined : base === "scratch") return;
  const message = isBundle ? "can't use both a bundle and an archive" : `can use the base ${base} only with a bundle`;
  throw new CodedError("NR-TASK-OPTION", `task build-image ${message}`, {
    hint: isBundle
      ? "An archive contains the embedded node. Omit archive or bundle."
      : "Only images of real nodes have a base image: add bundle=yes.",
  });
}

/** Provides the embedded node's image, built from this program or loaded. */
async function nodeImage(engine: Engine, { clock, folder, options, forced }: TaskContext<Option>): Promise<BuiltImage> {
  const { buildNodeImage } = await import("../../host/docker/images/node-image.ts");
  const archive = options.archive === undefined ? undefined : resolve(folder, options.archive);
  return await buildNodeImage(engine, { clock, name: options.tag, archive, force: forced });
}

async function bundleImage(engine: Engine, context: TaskContext<Option>): Promise<BuiltImage> {
  const { buildBundleImage } = await import("./bundle-image.ts");
  return await buildBundleImage(engine, context);
}
