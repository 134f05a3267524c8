import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import type { Engine } from "../engine/engine.ts";
import { type BuiltImage, buildImage } from "../images/image.ts";
import { archiveBeside, loadImage } from "../images/image-archive.ts";
import { processorOf, programFolder } from "../images/node-image.ts";
import { librariesOf, type RootFile } from "../images/root-files.ts";

/** Name of the image with iptables and tc; its tag is a digest of its contents. */
const TOOLS_IMAGE = "nomos-run-tools";

/**
 * Builds or finds the image of the tools that cause network faults. It is made from this machine's own programs. If
 * those can't run on the engine's machine, uses an image that the engine has, or else an archive beside this program.
 *
 * @throws CodedError NR-DOCKER-TOOLS, and other NR-DOCKER-*
 */
export async function toolsImage(engine: Engine, options: { readonly clock: Clock }): Promise<BuiltImage> {
  const own = await ownFiles(engine, options.clock);
  if ("files" in own) {
    const recipe = { files: own.files, command: ["/bin/sh"], env: TOOLS_ENVIRONMENT };
    return await buildImage(engine, { ...recipe, name: TOOLS_IMAGE });
  }
  const there = await loadedImage(engine);
  if (there) return there;
  const tar = join(programFolder(), `${TOOLS_IMAGE}-image-linux-${processorOf(engine.architecture)}.tar`);
  const beside = archiveBeside(tar);
  if (beside !== null) return await loadImage(engine, beside);
  const message = `the engine has no image ${TOOLS_IMAGE} with the tools for network faults, and it can't be built here: ${own.lacks}`;
  throw new CodedError("NR-DOCKER-TOOLS", message, {
    hint: `Load an image of that name with iptables and tc into the engine, or save its archive as ${tar}. On Linux, installing iptables and iproute2 is enough.`,
  });
}

async function ownFiles(engine: Engine, clock: Clock): Promise<ToolsFiles> {
  if (process.platform !== "linux") return { lacks: `this machine runs ${process.platform}` };
  const processor = processorOf(engine.architecture);
  if (process.arch !== processor) {
    return { lacks: `this machine's CPU is ${process.arch}, but the engine's is ${processor}` };
  }
  return await toolsFiles(clock);
}

/** Finds the engine's newest tools image. Any tag will do, since it depends on the machine that built the image. */
async function loadedImage(engine: Engine): Promise<BuiltImage | null> {
  const filters = { reference: [TOOLS_IMAGE] };
  const images = await engine.does("list the tools images", (docker) => docker.listImages({ filters }));
  const [newest] = images.toSorted((a, b) => b.Created - a.Created);
  const name = newest?.RepoTags?.find((tag) => tag.startsWith(`${TOOLS_IMAGE}:`));
  return newest && name !== undefined ? { name, id: newest.Id, skipped: true } : null;
}

/** These folders are searched directly, because not every user has the sbin folders in their PATH. */
const FOLDERS = ["/usr/sbin", "/sbin", "/usr/bin", "/bin"];
/** The iptables variants to copy if they are installed. Which one works with the kernel is detected later. */
const FILTERS = ["xtables-nft-multi", "xtables-legacy-multi"];
/** iptables extensions that our rules use. */
const EXTENSIONS = ["libxt_NFQUEUE.so", "libxt_standard.so", "libxt_statistic.so"];
const EXTENSIONS_FOLDER = "/usr/lib/xtables";

/** Settings that the programs need in an image without the usual folders. */
export const TOOLS_ENVIRONMENT = { XTABLES_LIBDIR: EXTENSIONS_FOLDER, XTABLES_LOCKFILE: "/tmp/xtables.lock" };

/** The files for the tools' image, or the reason why this machine can't provide them. */
type ToolsFiles = { readonly files: readonly RootFile[] } | { readonly lacks: string };

/**
 * Collects iptables, tc and a shell from this machine, with the libraries and extensions that they need.
 * @throws CodedError NR-DOCKER-PROGRAM if their libraries can't be determined
 */
export async function toolsFiles(clock: Clock): Promise<ToolsFiles> {
  const [shell, shaper] = [found("sh"), found("tc")];
  const filters = FILTERS.flatMap((name) => found(name) ?? []);
  if (shell === null) return { lacks: "this machine has no sh" };
  if (shaper === null) return { lacks: "this machine has no tc" };
  const [filter] = filters;
  if (filter === undefined) return { lacks: "this machine has no iptables" };
  const extensions = extensionsBeside(await librariesOf([filter], clock));
  if (extensions === null) return { lacks: "this machine has no iptables extensions" };
  // Extensions need libraries of their own; for example, statistic uses libm.
  const libraries = await librariesOf([shell, shaper, ...filters, ...extensions], clock);
  return {
    files: [
      program(shell, "/bin/sh"),
      ...[shaper, ...filters].map((file) => program(file, join("/usr/sbin", basename(file)))),
      ...extensions.map((file) => program(file, join(EXTENSIONS_FOLDER, basename(file)))),
      ...libraries,
    ],
  };
}

function program(file: string, path: string): RootFile {
  return { path, mode: 0o755, content: { file } };
}

function found(name: string): string | null {
  return FOLDERS.map((folder) => join(folder, name)).find((path) => existsSync(path)) ?? null;
}

/**
 * Finds the extensions next to libxtables. On some systems, ldd reports that library under /lib but the extensions
 * exist only under /usr/lib.
 */
function extensionsBeside(libraries: readonly RootFile[]): readonly string[] | null {
  const own = libraries.find(({ path }) => path.includes("/libxtables.so"));
  if (!own) return null;
  const beside = join(dirname(own.path), "xtables");
  const candidates = [beside, join("/usr", beside)].map((folder) => EXTENSIONS.map((name) => join(folder, name)));
  return candidates.find((paths) => paths.every((path) => existsSync(path))) ?? null;
}
