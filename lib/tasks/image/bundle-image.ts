import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { type BuiltImage, buildImage, buildImageOn } from "../../host/docker/images/image.ts";
import { filesAt, librariesOf, type RootFile, rootFiles } from "../../host/docker/images/root-files.ts";
import { linuxProgram } from "../../host/programs/elf.ts";
import type { TaskContext } from "../../model/task.ts";
import { metaIn, TAR_FOLDER } from "../../nodes/nomos/bundle-meta.ts";
import { IN_IMAGES, KZG_FILE } from "../../nodes/nomos/places.ts";
import type { Option } from "./options.ts";

const { programs: PROGRAMS, circuits: CIRCUITS, kzgFile: KZG } = IN_IMAGES;
/** Folder in which real nodes keep their recovery data. */
const RECOVERY = "/recovery";

/** Docker's architecture names by their Linux names. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: "amd64", aarch64: "arm64" };

/**
 * Builds an image of real nodes with their circuits and KZG parameters.
 *
 * @throws CodedError NR-TASK-OPTION, NR-TASK-BUNDLE, NR-TASK-INPUT, NR-HOST-ARCHIVE, NR-DOCKER-*
 */
export async function buildBundleImage(engine: Engine, context: TaskContext<Option>): Promise<BuiltImage> {
  const { options, scratch, clock, note, progress, forced: force } = context;
  const absolute = (written: string | undefined) => (written === undefined ? null : resolve(context.folder, written));
  const tar = absolute(options.tar);
  if (tar === null) {
    throw new CodedError("NR-TASK-OPTION", "task build-image needs a bundle with real nodes", {
      hint: "Use tar=FILE or set NOMOS_BINARIES_TAR. nomos-run task build-bundle creates a bundle.",
    });
  }
  const packages = (options.packages as string).split(",");
  const base = options.base as string;
  progress(`unpacking ${tar}`);
  const folder = join(scratch, TAR_FOLDER);
  await context.unpack(tar, folder, { strip: 1 });
  await metaIn(folder, tar); // Throws if the archive isn't a bundle.
  const programs = packages.map((each) => ({ file: join(folder, each), path: `${PROGRAMS}/${each}` }));
  for (const name of packages) await checkProgram(engine, join(folder, name), `${name} in ${tar}`);
  const circuits = await filesAt(absolute(options.circuits) ?? join(folder, "circuits"), CIRCUITS);
  if (circuits.length === 0) {
    throw new CodedError("NR-TASK-INPUT", `${absolute(options.circuits) ?? tar} contains no circuits`, {
      hint: "Download them with nomos-run task setup-circuits, then use circuits=FOLDER.",
    });
  }
  const kzg = await kzgOf(absolute(options.kzg), circuits);
  const own: RootFile[] = [
    ...programs.map(({ file, path }) => ({ path, mode: 0o755, content: { file } })),
    ...circuits.filter(({ path }) => path !== `${CIRCUITS}/${KZG_FILE}`),
    { path: KZG, mode: 0o644, content: { file: kzg } },
  ];
  const recipe = {
    name: options.tag ?? (options["testnet-image"] as string),
    command: [`${PROGRAMS}/${packages[0]}`],
    env: { NOMOS_CIRCUITS: CIRCUITS, NOMOS_KZGRS_PARAMS_PATH: KZG },
    folders: [RECOVERY],
    force,
  };
  if (base !== "scratch") {
    progress(`adding the programs to ${base}`);
    return await buildImageOn(engine, base, { ...recipe, files: own });
  }
  progress("finding the C libraries that the programs need");
  const started: string[] = [];
  for (const { path, content } of own) {
    const file = typeof content === "string" ? "" : content.file;
    const program = await linuxProgram(file);
    if (!program) continue;
    if (ARCHITECTURES[program.processor] === engine.architecture) started.push(file);
    else note(`${path} is for ${program.processor}: nodes can't start it on ${engine.architecture}`);
  }
  const libraries = await librariesOf(started, clock);
  return await buildImage(engine, { ...recipe, files: rootFiles([...own, ...libraries]) });
}

async function checkProgram({ architecture }: Engine, file: string, what: string): Promise<void> {
  if (!existsSync(file))
    throw noBundle(`${what} is missing`, "Set packages= to the programs that the bundle contains.");
  const program = await linuxProgram(file);
  if (!program) throw noBundle(`${what} is not a Linux program`, "Build the bundle on Linux.");
  if (ARCHITECTURES[program.processor] === architecture) return;
  throw noBundle(
    `${what} is for ${program.processor}, but the engine's machine is ${architecture}`,
    "Use a bundle that was built for that CPU.",
  );
}

/** Finds the KZG parameter file: at the given path, inside the given folder, or among the circuits. */
async function kzgOf(kzg: string | null, circuits: readonly RootFile[]): Promise<string> {
  if (kzg !== null) {
    const file = (await stat(kzg).catch(() => null))?.isDirectory() ? join(kzg, KZG_FILE) : kzg;
    if ((await stat(file).catch(() => null))?.isFile()) return file;
    throw new CodedError("NR-TASK-INPUT", `the KZG parameter file ${file} doesn't exist`);
  }
  const content = circuits.find(({ path }) => path === `${CIRCUITS}/${KZG_FILE}`)?.content;
  if (content !== undefined && typeof content !== "string") return content.file;
  throw new CodedError("NR-TASK-INPUT", `the circuits have no KZG parameters: ${KZG_FILE} is missing`, {
    hint: "nomos-run task setup-circuits downloads both, or use kzg=FILE.",
  });
}

function noBundle(message: string, hint: string): CodedError {
  return new CodedError("NR-TASK-BUNDLE", message, { hint });
}
