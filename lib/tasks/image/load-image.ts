import { join, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { TaskContext } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { engineFor } from "../engine.ts";
import { checkImageName, matching, oneOf } from "../option-checks.ts";

/** The command that loads images, for each kind of cluster. */
const TOOLS = { kind: "kind", k3d: "k3d", minikube: "minikube", containerd: "ctr" } as const;
type Target = keyof typeof TOOLS;
const TARGETS = Object.keys(TOOLS) as readonly Target[];
/** The tools to detect automatically. containerd is only a last resort, because every machine with Docker has it. */
const CLUSTERS = TARGETS.filter((target) => target !== "containerd");

type Option = "image" | "program" | "archive" | "to" | "cluster" | "namespace" | "address";

/** Loads an image into a Kubernetes cluster. */
export const loadImageTask = task<Option>("load-image", {
  description: "Load an image into kind, k3d, minikube or containerd",
  options: {
    image: {
      summary: "image in the Docker Engine to load (default: the embedded node's image, which needs no engine)",
      check: checkImageName,
    },
    program: { summary: "path of a node binary to package as an image and load instead" },
    archive: { summary: "an image archive, such as nomos-run-image-linux-*.tar, instead of an image in the engine" },
    to: {
      summary: `where to load the image: ${TARGETS.join(", ")} (default: whichever is installed)`,
      check: oneOf(TARGETS),
    },
    cluster: {
      summary: "name of the cluster, or profile of minikube (default: chosen by the cluster's tool)",
      check: matching(/^\w[\w.-]*$/, "is not a valid cluster name"),
    },
    namespace: {
      summary: "namespace of containerd; pods use k8s.io",
      default: "k8s.io",
      check: matching(/^\w[\w.-]*$/, "is not a valid namespace"),
    },
    address: { summary: "socket of containerd (default: containerd's usual socket)" },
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
    await loadInto(target, file, context);
    context.note(`${target} has ${name}`);
  },
});

/**
 * Finds the installed cluster tool.
 * @throws CodedError NR-TASK-TOOL if there is none, NR-TASK-OPTION if there are several
 */
function targetFound({ env }: TaskContext<Option>): Target {
  const isInstalled = (target: Target) => findTool(TOOLS[target], env) !== null;
  const [first, ...others] = CLUSTERS.filter(isInstalled);
  if (first !== undefined && others.length > 0) {
    const message = `${[first, ...others].join(" and ")} are installed; task load-image needs to know which one to use`;
    throw new CodedError("NR-TASK-OPTION", message, { hint: `Choose one, such as to=${first}.` });
  }
  const target = first ?? (isInstalled("containerd") ? "containerd" : undefined);
  if (target !== undefined) return target;
  const tools = Object.values(TOOLS).join(", ");
  throw new CodedError("NR-TASK-TOOL", `task load-image needs one of ${tools}, but none is on the PATH`, {
    hint: "Install your cluster's tool, or add its folder to the PATH. A cluster on another machine needs a registry.",
  });
}

/** Refuses options that don't apply to this tool. @throws CodedError NR-TASK-OPTION */
function checkFits(target: Target, { options }: TaskContext<Option>): void {
  const misplaced = target === "containerd" ? "cluster" : "address";
  if (options[misplaced] === undefined) return;
  throw new CodedError("NR-TASK-OPTION", `task load-image can't use ${misplaced} for ${target}`, {
    hint: "The option cluster applies to kind, k3d and minikube; address applies only to containerd.",
  });
}

/** Returns the image as an archive file, since every cluster tool can load one. */
async function archiveOf({ options, folder, scratch, env, clock, progress }: TaskContext<Option>) {
  if (options.archive !== undefined) return { file: resolve(folder, options.archive), name: options.archive };
  // Imported lazily: every plan loads this task, but few run it.
  const { buildNodeImage, ownRecipe, programRecipe } = await import("../../host/docker/images/node-image.ts");
  const { saveImage } = await import("../../host/docker/images/image.ts");
  const { writeImageArchive } = await import("../../host/docker/images/write-archive.ts");
  const file = join(scratch, "image.tar");
  if (options.image === undefined) {
    const path = options.program === undefined ? null : resolve(folder, options.program);
    if (path !== null && findTool(path, env) === null) {
      throw new CodedError("NR-TASK-OPTION", `task load-image can't find the program ${path}`, {
        hint: "Set program= to the path of an executable file.",
      });
    }
    const recipe = path === null ? await ownRecipe(clock) : await programRecipe({ path }, clock);
    if (recipe) return { file, name: await writeImageArchive(file, recipe) };
  }
  const engine = await engineFor({ env, clock });
  const name = options.image ?? (await buildNodeImage(engine, { clock })).name;
  progress(`saving ${name}`);
  await saveImage(engine, name, file);
  return { file, name };
}

async function loadInto(target: Target, file: string, { $, options }: TaskContext<Option>): Promise<void> {
  const { cluster, namespace, address } = options;
  const flag = (name: string, value: string | undefined) => (value === undefined ? [] : [name, value]);
  const commands = {
    kind: () => $`kind load image-archive ${file} ${flag("--name", cluster)}`,
    k3d: () => $`k3d image import ${file} ${flag("--cluster", cluster)}`,
    minikube: () => $`minikube image load ${file} ${flag("--profile", cluster)}`,
    containerd: () =>
      $`ctr --connect-timeout 2s ${flag("--address", address)} --namespace ${namespace} images import ${file}`,
  };
  await commands[target]();
}
