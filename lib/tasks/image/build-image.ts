import { resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import type { BuiltImage } from "../../host/docker/images/image.ts";
import type { TaskContext } from "../../model/task.ts";
import { TESTNET_IMAGE } from "../../nodes/nomos/places.ts";
import { task } from "../../plan/task.ts";
import { engineFor } from "../engine.ts";
import { checkImageName, nameList, yesOrNo } from "../option-checks.ts";
import type { Option } from "./options.ts";

/** Builds a node image in the Docker Engine that will run the containers. */
export const buildImageTask = task<Option>("build-image", {
  description: "Build an image of the embedded node or of real nodes in the Docker Engine",
  options: {
    tag: {
      summary: "image name; if it has no tag, a digest of the contents is used (default: nomos-run-node)",
      check: checkImageName,
    },
    archive: { summary: "a release's image, nomos-run-image-linux-*.tar, to load instead of building one" },
    bundle: {
      summary: "whether to build an image of real nodes from a bundle, yes or no",
      default: "no",
      check: yesOrNo,
    },
    tar: { summary: "path of the bundle", variable: "NOMOS_BINARIES_TAR" },
    packages: {
      summary: "programs to take from the bundle; the first is the image's entry point",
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
      summary: "name of an image built from a bundle, if tag isn't set",
      default: TESTNET_IMAGE,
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
      options.base === "scratch" ? "find the C libraries that these programs need" : `add them to ${options.base}`,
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
    const make = options.bundle === "yes" ? (await import("./bundle-image.ts")).buildBundleImage : nodeImage;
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

/** Builds the embedded node's image from this program, or loads it from an archive. */
async function nodeImage(engine: Engine, { clock, folder, options, forced }: TaskContext<Option>): Promise<BuiltImage> {
  const { buildNodeImage } = await import("../../host/docker/images/node-image.ts");
  const archive = options.archive === undefined ? undefined : resolve(folder, options.archive);
  return await buildNodeImage(engine, { clock, name: options.tag, archive, force: forced });
}
