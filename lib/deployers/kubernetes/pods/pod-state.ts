import { createReadStream, createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { must } from "../../../core/errors.ts";
import { placeFor, stateFiles } from "../../../host/snapshots/state-files.ts";
import { PIECE_BYTES } from "../../kubernetes/supervisor/protocol.ts";
import { insideFolder } from "../../managed/node-files.ts";
import type { SupervisedPod } from "./supervised-pod.ts";

/** Copies the state of a stopped node from its pod into a folder on this machine. */
export async function fetchState(
  pod: SupervisedPod,
  state: readonly string[],
  folder: string,
  signal: AbortSignal,
): Promise<void> {
  const supervisor = must(pod.supervisor, `the pod of ${pod.name}`);
  for (const path of state) {
    for (const name of await pod.call("list", { path })) {
      const file = join(path, name);
      insideFolder(folder, file);
      const target = await placeFor(folder, file);
      await pipeline(await supervisor.file(file, signal), createWriteStream(target));
    }
  }
}

/** Replaces the state in the pod of a stopped node. Its next start brings the other files again. */
export async function putState(pod: SupervisedPod, state: readonly string[], folder: string): Promise<void> {
  await pod.call("wipe", null);
  for (const path of await stateFiles(folder, state)) {
    let offset = 0;
    for await (const piece of createReadStream(join(folder, path), { highWaterMark: PIECE_BYTES })) {
      await pod.call("write", { path, offset, base64: (piece as Buffer).toString("base64") });
      offset += (piece as Buffer).length;
    }
    if (offset === 0) await pod.call("write", { path, offset, base64: "" });
  }
}
