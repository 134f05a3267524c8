import { createReadStream, createWriteStream } from "node:fs";
import { stat } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { unpackTar } from "../../files/archive.ts";
import { temporaryFolder } from "../../files/temporary-folder.ts";
import { placeFor, stateFiles } from "../../snapshots/state-files.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { IMAGE_HOME } from "../images/root-files.ts";
import { folderEntry, parentFolders, type TarEntry, tarOf } from "../images/tar-stream.ts";

/** The stored data of a node whose container isn't running. */
export interface ContainerState {
  readonly engine: Engine;
  readonly name: string;
  /** Paths of the state, relative to the node's folder. */
  readonly state: readonly string[];
  /** The user that must own the files. */
  readonly uid: number;
}

/** Copies the state into a folder on this machine. */
export async function fetchState({ engine, name, state }: ContainerState, folder: string): Promise<void> {
  using temporary = temporaryFolder(".archive-", dirname(folder));
  const file = join(temporary.path, "state.tar");
  for (const path of state) {
    const isThere = await engine.does(`copy the state out of ${name}`, async (docker) => {
      const archive = await ifThere(docker.getContainer(name).getArchive({ path: posix.join(IMAGE_HOME, path) }));
      if (archive) await pipeline(archive, createWriteStream(file));
      return archive !== null;
    });
    if (isThere) await unpackTar(file, dirname(await placeFor(folder, path)), { writer: "run" });
  }
}

/** Copies the state from a folder on this machine. */
export async function putState({ engine, name, state, uid }: ContainerState, folder: string): Promise<void> {
  const files = await stateFiles(folder, state);
  const home = IMAGE_HOME.slice(1);
  async function* entries(): AsyncGenerator<TarEntry> {
    // Add an entry for each folder, or Docker would create the missing ones with root as their owner.
    for (const path of new Set(["", ...files.flatMap(parentFolders)])) {
      yield folderEntry(`${posix.join(home, path)}/`, 0o755, uid);
    }
    for (const file of files) {
      const source = join(folder, file);
      const { size } = await stat(source);
      yield { path: posix.join(home, file), mode: 0o644, owner: uid, size, bytes: createReadStream(source) };
    }
  }
  await engine.does(`copy the state into ${name}`, (docker) =>
    docker.getContainer(name).putArchive(Readable.from(tarOf(entries())), { path: "/" }),
  );
}
