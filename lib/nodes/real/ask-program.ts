import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { runOnce } from "../../host/docker/containers/run-once.ts";
import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { neededImage } from "../../host/docker/images/image.ts";
import { IMAGE_HOME } from "../../host/docker/images/root-files.ts";
import { projectOf, runLabels } from "../../host/docker/runs/labels.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { askTool, type ToolAnswer } from "../../host/programs/ask-tool.ts";
import type { RenderedFile, RunInImage } from "../../model/node-kind.ts";

/** Most time for one answer, in ms. A program loads its proving keys first. */
export const ANSWER_MS = 20_000;

/**
 * Starts the node's program with these arguments and files in its folder, and returns what it answers. Its environment is
 * empty, since many variables would change the answer.
 */
export type AskProgram = (args: readonly string[], files?: readonly RenderedFile[]) => Promise<ToolAnswer>;

/** Asks a program of this machine. */
export function onThisMachine(path: string, clock: Clock): AskProgram {
  return async (args, files = []) => {
    const folder = await mkdtemp(join(tmpdir(), "nomos-run-ask-"));
    try {
      for (const file of files) await writeFile(join(folder, file.path), file.content);
      return await askTool(path, args, { env: {}, clock, timeoutMs: ANSWER_MS, folder });
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  };
}

/** An image with real nodes, and the run that uses it. */
export interface NodeImage {
  readonly name: string;
  readonly runId: string;
  /** Replaces the Docker Engine. */
  readonly run?: RunInImage | undefined;
}

/** Asks the program in an image of the Docker Engine that the environment names. */
export function inImage(
  { name: image, runId, run }: NodeImage,
  path: string,
  env: Readonly<Record<string, string | undefined>>,
): AskProgram {
  return async (args, files = []) => {
    if (run) return await run(image, path, args, files).then(({ code, said }) => ({ code, stdout: said, stderr: "" }));
    const engine = await connectEngine(engineAddress(env), systemClock);
    await neededImage(engine, image);
    const settings = {
      name: `${projectOf(runId)}_ask_${asked++}`,
      Labels: runLabels(runId),
      Image: image,
      Entrypoint: [path],
      Cmd: [...args],
      WorkingDir: IMAGE_HOME,
      HostConfig: { NetworkMode: "none" },
    };
    const { code, said } = await runOnce(engine, settings, { clock: systemClock, files });
    return { code, stdout: said, stderr: "" };
  };
}

let asked = 0;
