import { createReadStream, existsSync } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join, normalize } from "node:path";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { checkedDigest } from "../../files/file-digest.ts";
import { ifExists } from "../../files/paths.ts";
import { askTool } from "../../programs/ask-tool.ts";
import { linuxProgram } from "../../programs/elf.ts";
import { type TarEntry } from "./tar-stream.ts";

/** A file in an image. Its content is either copied from a local file or given as a string. */
export interface RootFile {
  /** Absolute path in the image. */
  readonly path: string;
  readonly mode: number;
  readonly content: { readonly file: string } | string;
}

/** An image file that is copied from this machine. */
export type CopiedFile = RootFile & { readonly content: { readonly file: string } };

/** The user id that nodes run as. It is unlikely to belong to a user on the host. */
export const IMAGE_USER = 65_532;
/** A node's working folder. */
export const IMAGE_HOME = "/node";

const LDD_MS = 10_000;
const CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt";

/**
 * Collects everything that a program for this machine's Linux needs in an otherwise empty image: the program, the C
 * libraries that `ldd` lists, the CA certificates and a user.
 * @param program path of the executable here and in the image
 * @param others more files for the image, which may be programs too
 * @throws CodedError NR-DOCKER-PROGRAM if this machine can't find out what the program needs
 */
export async function rootFilesOf(
  program: { readonly file: string; readonly path: string },
  clock: Clock,
  others: readonly CopiedFile[] = [],
): Promise<readonly RootFile[]> {
  const own = dirname(program.file);
  const processor = (await linuxProgram(program.file))?.processor;
  const programs = [program.file];
  for (const { content } of others) {
    if (processor && (await linuxProgram(content.file))?.processor === processor) programs.push(content.file);
  }
  // A program expects its bundled libraries in its own folder.
  const libraries = (await librariesOf(programs, clock)).map((library) =>
    dirname(library.path) === own ? { ...library, path: join(dirname(program.path), basename(library.path)) } : library,
  );
  return rootFiles([{ path: program.path, mode: 0o755, content: { file: program.file } }, ...others, ...libraries]);
}

/** Lists a file, or all files in a folder, with their paths below `place` in an image; none if it doesn't exist. */
export async function filesAt(source: string, place: string): Promise<CopiedFile[]> {
  const is = await ifExists(stat(source));
  if (is?.isFile()) return [{ path: place, mode: (is.mode & 0o111) > 0 ? 0o755 : 0o644, content: { file: source } }];
  const names = is?.isDirectory() ? await readdir(source) : [];
  const files = await Promise.all(names.map((name) => filesAt(join(source, name), `${place}/${name}`)));
  return files.flat().toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** Adds what every otherwise empty image needs: the CA certificates and a user. */
export function rootFiles(own: readonly RootFile[]): readonly RootFile[] {
  return [
    ...own,
    ...(existsSync(CERTIFICATES) ? [{ path: CERTIFICATES, mode: 0o644, content: { file: CERTIFICATES } }] : []),
    { path: "/etc/passwd", mode: 0o644, content: `nomos:x:${IMAGE_USER}:${IMAGE_USER}::${IMAGE_HOME}:/\n` },
    { path: "/etc/group", mode: 0o644, content: `nomos:x:${IMAGE_USER}:\n` },
  ];
}

/**
 * Lists the C libraries that `ldd` reports for programs of this machine's Linux, with their paths here.
 *
 * @throws CodedError NR-DOCKER-PROGRAM
 */
export async function librariesOf(programs: readonly string[], clock: Clock): Promise<readonly RootFile[]> {
  const named = await Promise.all(programs.map((file) => libraryPaths(file, clock)));
  const paths = [...new Set(named.flat().map(normalize))].toSorted();
  return paths.map((path) => ({ path, mode: 0o755, content: { file: path } }));
}

/** Returns one line per file with its path, mode and content, or its hash if it is copied, for the image's digest. */
export async function digestOf(files: readonly RootFile[]): Promise<readonly string[]> {
  return await Promise.all(
    files.map(async ({ path, mode, content }) => {
      const what = typeof content === "string" ? content : await fileDigest(content.file);
      return `${path} ${mode} ${what}`;
    }),
  );
}

/** Caches digests by inode and modification time, so that repeated deployments don't reread large executables. */
const known = new Map<string, Promise<string>>();

async function fileDigest(file: string): Promise<string> {
  const { dev, ino, size, mtimeNs, ctimeNs } = await stat(file, { bigint: true });
  const key = [file, dev, ino, size, mtimeNs, ctimeNs].join(" ");
  const digest = known.get(key) ?? checkedDigest(file, undefined);
  known.set(key, digest);
  digest.catch(() => known.delete(key)); // Don't cache a failure, so that the next call tries again.
  return await digest;
}

export async function contentOf({ content }: RootFile): Promise<Pick<TarEntry, "size" | "bytes">> {
  if (typeof content === "string") return { size: Buffer.byteLength(content), bytes: [Buffer.from(content)] };
  return { size: (await stat(content.file)).size, bytes: createReadStream(content.file) };
}

async function libraryPaths(file: string, clock: Clock): Promise<readonly string[]> {
  const program = await linuxProgram(file);
  if (program && !program.dynamic) return [];
  const answer = await askTool("ldd", [file], {
    env: { PATH: "/usr/bin:/bin", LC_ALL: "C" },
    clock,
    timeoutMs: LDD_MS,
  });
  const lines = answer?.code === 0 ? answer.stdout.split("\n") : [];
  const missing = lines.find((line) => line.includes("not found"));
  if (answer?.code !== 0 || missing !== undefined) {
    const why = missing?.trim() ?? (answer?.stderr.trim() || "ldd didn't finish");
    throw new CodedError("NR-DOCKER-PROGRAM", `can't find out which C libraries ${file} needs: ${why}`, {
      hint: "Build the image on a Linux machine, from a Linux executable for the same CPU.",
    });
  }
  // `libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x...)`, and the loader alone as `/lib64/ld-linux-x86-64.so.2 (0x...)`.
  return lines.flatMap((line) => /^\s*(?:.* => )?(\/.+) \(0x/.exec(line)?.[1] ?? []);
}
