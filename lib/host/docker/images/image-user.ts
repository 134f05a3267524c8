import { posix } from "node:path";
import type Docker from "dockerode";
import { Parser, type ReadEntry } from "tar";
import { CodedError } from "../../../core/errors.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { runLabels } from "../runs/labels.ts";
import { neededImage } from "./image.ts";
import { IMAGE_HOME, IMAGE_USER } from "./root-files.ts";

/** The user that an image's programs run as. */
export interface ImageUser {
  /** The user id, which owns the node's files. */
  readonly uid: number;
  /** True if the user can write to the node's folder. Root always can; other users must own the folder in the image. */
  readonly hasHome: boolean;
}

/** The user of an image that this program builds. */
export const OWN_USER: ImageUser = { uid: IMAGE_USER, hasHome: true };

const ROOT: ImageUser = { uid: 0, hasHome: true };
/** A chain of more symlinks than this is treated as a loop. */
const MAX_LINKS = 8;
const USERS = "/etc/passwd";

/**
 * Finds the id of an image's user without running any of its programs.
 * @throws CodedError NR-DOCKER-IMAGE if the engine doesn't have the image, or the image doesn't have its user
 */
export async function imageUser(engine: Engine, image: string, runId: string): Promise<ImageUser> {
  const { Config } = await neededImage(engine, image);
  const [user = ""] = Config.User.split(":");
  if (["", "0", "root"].includes(user)) return ROOT;
  return await engine.does(`look up the user ${user} in ${image}`, async (docker) => {
    // This container is never started; we only read its files.
    const made = { Image: image, Entrypoint: ["none"], Labels: runLabels(runId), HostConfig: { NetworkMode: "none" } };
    const container = await docker.createContainer(made);
    try {
      const uid = /^\d+$/.test(user) ? Number(user) : uidOf(user, (await readPath(container, USERS))?.text ?? "");
      if (uid === null) throw unknownUser(image, user);
      if (uid === 0) return ROOT;
      return { uid, hasHome: (await readPath(container, IMAGE_HOME))?.uid === uid };
    } finally {
      await container.remove({ force: true });
    }
  });
}

/** Looks up a user's id in the text of `/etc/passwd`; null if the user isn't there. */
function uidOf(name: string, users: string): number | null {
  const line = users.split("\n").find((each) => each.startsWith(`${name}:`));
  const uid = line?.split(":")[2];
  return uid !== undefined && /^\d+$/.test(uid) ? Number(uid) : null;
}

/** Reads a file or folder in a container, following links; null if it doesn't exist. */
async function readPath(container: Docker.Container, path: string, links = 0): Promise<Entry | null> {
  const entry = await firstEntry(container, path);
  if (entry?.linkTarget === undefined) return entry;
  if (links === MAX_LINKS) return null;
  return await readPath(container, posix.resolve(posix.dirname(path), entry.linkTarget), links + 1);
}

interface Entry {
  readonly uid: number | undefined;
  /** The link's target, if the entry is a link. */
  readonly linkTarget?: string | undefined;
  readonly text: string;
}

/** Reads the first entry in the engine's archive of a path, which is the file or folder itself. */
async function firstEntry(container: Docker.Container, path: string): Promise<Entry | null> {
  const archive = await ifThere(container.getArchive({ path }));
  if (archive === null) return null;
  const first: { entry?: ReadEntry } = {};
  const bytes: Buffer[] = [];
  const parser = new Parser({
    onReadEntry(entry) {
      if (first.entry) entry.resume();
      else first.entry = entry.on("data", (part) => bytes.push(part));
    },
  });
  for await (const chunk of archive) {
    parser.write(chunk as Buffer);
    if (first.entry?.emittedEnd) break;
  }
  const { entry } = first;
  return entry ? { uid: entry.uid, linkTarget: entry.linkpath, text: Buffer.concat(bytes).toString() } : null;
}

function unknownUser(image: string, user: string): CodedError {
  return new CodedError("NR-DOCKER-IMAGE", `the image ${image} runs as the user ${user}, who is not in its ${USERS}`, {
    hint: "Add the user to the image, or use a numeric id such as USER 1000.",
  });
}
