import { join, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { TaskContext } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { checkImageName, matching, oneOf } from "../option-checks.ts";

/** Cluster tools, each with the program that loads images into it. */
const TOOLS = { kind: "kind", k3d: "k3d", minikube: "minikube", containerd: "ctr" } as const;
type Target = keyof typeof TOOLS;
const TARGETS = Object.keys(TOOLS) as readonly Target[];
/** Tools of which a machine usually has at most one. Every machine with Docker has containerd. */
const CLUSTERS = TARGETS.filter((target) => target !== "containerd");

type Option = "image" | "program" | "archive" | "to" | "cluster" | "namespace" | "address";

/** Loads an image into a Kubernetes cluster. */
export const loadImageTask = task<Option>("load-image", {
  description: "Load an image into kind, k3d, minikube or containerd",
  options: {
    image: {
      summary: "an image in the Docker Engine (that of nomos-run, which needs no engine)",
      check: checkImageName,
    },
    program: { summary: "a node's program on this machine, to load an image of it instead" },
    archive: { summary: "an image archive, such as nomos-run-image-linux-*.tar, instead of an image in the engine" },
    to: {
      summary: `${TARGETS.join(", ")} (the one that is installed)`,
      check: oneOf(TARGETS),
    },
    cluster: {
      summary: "name of the cluster, or profile of minikube (the tool's default)",
      check: matching(/^\w[\w.-]*$/, "is not a valid cluster name"),
    },
    namespace: {
      summary: "namespace of containerd; pods use k8s.io",
      default: "k8s.io",
      check: matching(/^\w[\w.-]*$/, "is not a valid namespace"),
    },
    address: { summary: "socket of containerd (its default)" },
  },
  needs: { tools: ({ options: { to } }) => (to === undefined ? [] : [TOOLS[to as Target]]) },
  steps: ({ options }) => [
    options.archive
      ? `read the archive ${options.archive}`
      : `save ${options.image ?? options.program ?? "the embedded node's image"}`,
    `load it into ${options.to ?? `${CLUSTERS.join(", ")} or containerd, whichever is installed`}`,
  ],
  timeout: "30m",
  recipe: "1",
  async run(context) {
    const target = (context.options.to as Target | undefined) ?? targetFound(context);
    checkFits(target, context);
    const { file, name } = await archiveOf(context);
    context.progress(`loading ${name} into ${target}`);
    await give(target, file, context);
    context.note(`${target} has ${name}`);
  },
});

/**
 * Finds the installed cluster tool.
 * @throws CodedError NR-TASK-TOOL if there is none, NR-TASK-OPTION if there are several
 */
function targetFound({ env }: TaskContext<Option>): Target {
  const isThere = (target: Target) => findTool(TOOLS[target], env) !== null;
  const [first, ...others] = CLUSTERS.filter(isThere);
  if (first !== undefined && others.length > 0) {
    throw new CodedError(
      "NR-TASK-OPTION",
      `${[first, ...others].join(" and ")} are installed; task load-image needs to know which one to use`,
      {
        hint: `Choose one, such as to=${first}.`,
      },
    );
  }
  const target = first ?? (isThere("containerd") ? "containerd" : undefined);
  if (target !== undefined) return target;
  throw new CodedError(
    "NR-TASK-TOOL",
    `task load-image needs one of ${Object.values(TOOLS).join(", ")}, but none is on the PATH`,
    {
      hint: "Install your cluster's tool, or add its folder to the PATH. A cluster on another machine needs a registry.",
    },
  );
}

/** Refuses options that don't apply to this tool. @throws CodedError NR-TASK-OPTION */
function checkFits(target: Target, { options: { cluster, address } }: TaskContext<Option>): void {
  const [odd] = target === "containerd" ? [cluster && "cluster"] : [address && "address"];
  if (odd === undefined) return;
  throw new CodedError("NR-TASK-OPTION", `task load-image can't use ${odd} for ${target}`, {
    hint: "cluster works with kind, k3d and minikube, and address with containerd.",
  });
}

/** Provides the image as a file, which every tool accepts. */
async function archiveOf({ options, folder, scratch, env, clock, progress }: TaskContext<Option>) {
  if (options.archive !== undefined) return { file: resolve(folder, options.archive), name: options.archive };
  // Loaded here: every plan knows this task, but few run it.
  const { engineAddress } = await import("../../host/docker/engine/address.ts");
  const { connectEngine } = await import("../../host/docker/engine/engine.ts");
  const { buildNodeImage, ownRecipe, programRecipe } = await import("../../host/docker/images/node-image.ts");
  const { saveImage } = await import("../../host/docker/images/image.ts");
  const { writeImageArchive } = await import("../../host/docker/images/write-archive.ts");
  const file = join(scratch, "image.tar");
  if (options.image === undefined) {
    const path = options.program === undefined ? null : resolve(folder, options.program);
    if (path !== null && findTool(path, env) === null) {
      throw new CodedError("NR-TASK-OPTION", `task load-image can't find the program ${path}`, {
        hint: "Give the path of an executable file.",
      });
    }
    const recipe = path === null ? await ownRecipe(clock) : await programRecipe({ path }, clock);
    if (recipe) return { file, name: await writeImageArchive(file, recipe) };
  }
  const engine = await connectEngine(engineAddress(env), clock);
  const name = options.image ?? (await buildNodeImage(engine, { clock })).name;
  progress(`saving ${name}`);
  await saveImage(engine, name, file);
  return { file, name };
}

async function give(target: Target, file: string, { $, options }: TaskContext<Option>): Promise<void> {
  const { cluster, namespace, address } = options;
  switch (target) {
    case "kind":
      await $`kind load image-archive ${file} ${cluster === undefined ? [] : ["--name", cluster]}`;
      return;
    case "k3d":
      await $`k3d image import ${file} ${cluster === undefined ? [] : ["--cluster", cluster]}`;
      return;
    case "minikube":
      await $`minikube image load ${file} ${cluster === undefined ? [] : ["--profile", cluster]}`;
      return;
    case "containerd":
      await $`ctr --connect-timeout 2s ${address === undefined ? [] : ["--address", address]} --namespace ${namespace} images import ${file}`;
  }
}
