import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { runOnce } from "../../host/docker/containers/run-once.ts";
import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { neededImage } from "../../host/docker/images/image.ts";
import { IMAGE_HOME } from "../../host/docker/images/root-files.ts";
import { projectOf, runLabels } from "../../host/docker/runs/labels.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { withoutProfile } from "../../host/line-counts/counting-program.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { askTool, type ToolAnswer } from "../../host/programs/ask-tool.ts";
import { programIdentity } from "../../host/programs/running-program.ts";
import type { RenderedFile, RunInImage } from "../../model/node/node-program.ts";

/** The timeout for one call. It is long because the program loads its proving keys first. */
export const ANSWER_MS = 20_000;

/**
 * Runs the node's program in a folder with these files, and returns its output. The environment is empty, because many
 * variables would change the result.
 */
export type AskProgram = (args: readonly string[], files?: readonly RenderedFile[]) => Promise<ToolAnswer>;

export type Variables = Readonly<Record<string, string | undefined>>;

/** An image with real nodes, and the run that uses it. */
export interface NodeImage {
  readonly name: string;
  readonly runId: string;
  /** Runs a program in the image. By default, the Docker Engine does that. */
  readonly run?: RunInImage | undefined;
}

/** Returns a function that runs the program at `path`: in the image if there is one, otherwise on this machine. */
export function askProgram(
  path: string,
  image: NodeImage | undefined,
  env: Variables,
  clock = systemClock,
): AskProgram {
  return async (args, files = []) => {
    if (!image) return await runLocally(path, args, files, clock);
    const run = image.run ?? dockerRunner(image.runId, env);
    const { code, said } = await run(image.name, path, args, files);
    return { code, stdout: said, stderr: "" };
  };
}

/** Returns the SHA-256 of a program, or the id of its image. */
export async function checksumOf(
  path: string,
  image: NodeImage | undefined,
  env: Variables,
): Promise<{ sha256?: string; scriptPath?: string }> {
  if (!image) return await programIdentity(path);
  const run = image.run ?? dockerRunner(image.runId, env);
  const { imageId } = await run(image.name, path, ["--version"], []);
  const sha256 = imageId?.match(/[\da-f]{64}$/)?.[0];
  return sha256 === undefined ? {} : { sha256 };
}

async function runLocally(path: string, args: readonly string[], files: readonly RenderedFile[], clock: Clock) {
  using scratch = temporaryFolder("nomos-run-ask-");
  const folder = scratch.path;
  for (const file of files) await writeFile(join(folder, file.path), file.content, { mode: file.mode });
  const env = withoutProfile(path);
  return await askTool(path, args, { env, clock, timeoutMs: ANSWER_MS, folder, isScratch: true });
}

/** A counter that makes container names unique. */
let containers = 0;

export function dockerRunner(runId: string, env: Variables): RunInImage {
  return async (image, path, args, files) => {
    const engine = await connectEngine(engineAddress(env), systemClock);
    const { Id: imageId } = await neededImage(engine, image);
    const settings = {
      name: `${projectOf(runId)}_ask_${containers++}`,
      Labels: runLabels(runId),
      Image: image,
      Entrypoint: [path],
      Cmd: [...args],
      WorkingDir: IMAGE_HOME,
      HostConfig: { NetworkMode: "none" },
    };
    return { ...(await runOnce(engine, settings, { clock: systemClock, files })), imageId };
  };
}
