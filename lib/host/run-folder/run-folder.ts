import { rmSync, writeFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { writeFileAtomically } from "../files/atomic-files.ts";
import { attempt } from "../files/attempt.ts";
import { orWriteError, writeError } from "../files/disk-errors.ts";
import { makeFolder, OWNER_ONLY } from "../files/paths.ts";
import { checkLatest, pointLatest } from "./latest.ts";
import { composeRunId, SUFFIX_COUNT } from "./run-id.ts";

/** The folder with a run's evidence. */
export interface RunFolder {
  readonly runId: string;
  /** The folder's absolute path. */
  readonly path: string;
  /** The folder for the nodes' logs, which has already been created. */
  readonly logs: string;
  /**
   * Writes a document into the folder, completely or not at all.
   * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
   */
  writeJson(name: string, value: unknown): Promise<void>;
}

/**
 * Creates a run's id from the time in UTC and 30 random bits: `20261123-143352123-k3f9x2`. Ids sort by time and are
 * valid as DNS labels, container names and file names.
 */
export function newRunId(wallMs: number): string {
  const [random = 0] = crypto.getRandomValues(new Uint32Array(1));
  return composeRunId({ wallMs, suffix: random % SUFFIX_COUNT });
}

/**
 * Creates `ROOT/runs/<id>/` and points `ROOT/latest` at it. Asks `nextId` for another id if the folder exists.
 * @param root the folder given by `--out`, `.nomos-run` by default; created if it doesn't exist
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function createRunFolder(options: { root: string; nextId: () => string }): Promise<RunFolder> {
  const root = resolve(options.root);
  const runs = join(root, "runs");
  checkLatest(root);
  await orWriteError(makeFolder(runs), runs);
  for (;;) {
    const runId = options.nextId();
    const path = join(runs, runId);
    const logs = join(path, "logs");
    try {
      await mkdir(path, { mode: OWNER_ONLY });
      await mkdir(logs);
    } catch (error) {
      if (systemCode(error) === "EEXIST") continue;
      throw writeError(path, error);
    }
    await pointLatest(root, runId);
    const writeJson = (name: string, value: unknown) =>
      writeFileAtomically(join(path, name), `${JSON.stringify(value, null, 2)}\n`);
    return { runId, path, logs, writeJson };
  }
}

/** Enough space for a run's report, even one with long findings. */
const RESERVED_BYTES = 256 * 1024;

/**
 * Reserves space on a folder's disk, so that the run can still write its report after its nodes have filled the disk.
 * @returns a function that frees the space
 */
export function reserveSpace(folder: string): () => void {
  const path = join(folder, ".reserved");
  // If the disk is already full, the next write reports it.
  attempt(() => writeFileSync(path, Buffer.alloc(RESERVED_BYTES)));
  return () => rmSync(path, { force: true });
}
