import { resolve } from "node:path";
import { CodedError, must } from "../../core/errors.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { KUBERNETES_DEFAULTS } from "../../model/backend/kubernetes.ts";
import { task } from "../../plan/task.ts";

/**
 * Pushes an image to a registry, as a run would. Exported networks need this task, and so do users whose runs may only
 * pull images.
 */
export const pushImageTask = task<"registry" | "program">("push-image", {
  description: "Push the image for pods to a registry, without a Docker Engine",
  options: {
    registry: { summary: "registry to push to, with an optional path", variable: "NOMOS_RUN_REGISTRY" },
    program: { summary: "path of a node binary to package as an image and push instead" },
  },
  steps: ({ options }) => [`push ${options.program ?? "the embedded node's image"}, unless the registry has it`],
  timeout: "60m",
  recipe: "1",
  async run({ options, folder, env, clock, signal, progress, note }) {
    if (options.registry === undefined) {
      throw new CodedError("NR-TASK-OPTION", "task push-image needs a registry", {
        hint: "Add registry=HOST/PATH, or set NOMOS_RUN_REGISTRY.",
      });
    }
    const path = options.program === undefined ? null : resolve(folder, options.program);
    if (path !== null && findTool(path, env) === null) {
      throw new CodedError("NR-TASK-OPTION", `task push-image can't find the program ${path}`, {
        hint: "Set program= to the path of an executable file.",
      });
    }
    // Imported lazily: every plan loads this task, but few run it.
    const { ImageRegistry } = await import("../../deployers/kubernetes/image-registry.ts");
    const { ownImage, packedProgram } = await import("../../deployers/kubernetes/node-images.ts");
    const settings = { ...KUBERNETES_DEFAULTS, registry: options.registry };
    const image = path === null ? await ownImage(settings, clock) : (await packedProgram(path, settings, clock)).image;
    const local = must(image.local, "the image's files");
    const registry = new ImageRegistry(options.registry, env, clock, signal);
    if (await registry.has(local)) return note(`the registry already has ${image.name}`);
    await registry.push(local, progress);
    note(`pushed ${image.name}`);
  },
});
