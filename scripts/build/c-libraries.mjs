import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { basename, join } from "node:path";

/**
 * @typedef {object} System
 * @property {string} name
 * @property {string} triplet names the folders of its C libraries
 * @property {string} packages Debian's packages with those libraries, for other processors
 */

/** @type {System[]} */
const SYSTEMS = [
  { name: "linux-x64", triplet: "x86_64-linux-gnu", packages: "libc6-amd64-cross libstdc++6-amd64-cross" },
  { name: "linux-arm64", triplet: "aarch64-linux-gnu", packages: "libc6-arm64-cross libstdc++6-arm64-cross" },
];

/**
 * Returns the C libraries that a program needs, including its loader, and their licences.
 * @param {{file: string, target: {name: string}}} options
 * @returns {import("../../lib/host/docker/images/root-files.ts").RootFile[]}
 */
export function librariesOf({ file, target }) {
  const system = SYSTEMS.find(({ name }) => name === target.name);
  if (!system) throw new Error(`no C libraries are known for ${target.name}`);
  const loader = /program interpreter: (\S+?)\]/.exec(readelf("-l", file))?.[1];
  if (loader === undefined) throw new Error(`${file} names no loader`);
  const waiting = [basename(loader), ...neededBy(file)];
  const files = new Map();
  for (const name of waiting) {
    if (files.has(name)) continue;
    const library = locate(name, system);
    files.set(name, {
      path: name === basename(loader) ? loader : join("/lib", system.triplet, name),
      mode: 0o755,
      content: { file: library },
    });
    waiting.push(...neededBy(library));
  }
  return [...files.values(), ...licencesOf([...files.values()])].toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** @param {string} file */
function neededBy(file) {
  return [...readelf("-d", file).matchAll(/\(NEEDED\).*\[(.+)\]/g)].map(([, name = ""]) => name);
}

/**
 * @param {string} what
 * @param {string} file
 */
function readelf(what, file) {
  return execFileSync("readelf", ["-W", what, file], { encoding: "utf8", env: { ...process.env, LC_ALL: "C" } });
}

/**
 * @param {string} name
 * @param {System} system
 */
function locate(name, { name: target, triplet, packages }) {
  // Search Debian's folder for native libraries, then its folder for cross-compiling and emulation.
  const folders = [`/lib/${triplet}`, `/usr/${triplet}/lib`];
  const path = folders.map((folder) => join(folder, name)).find((candidate) => existsSync(candidate));
  if (path) return path;
  throw new Error(`${name} for ${target} isn't installed here; Debian has it in ${packages}`);
}

/**
 * Returns the copyright files of the Debian packages that contain these files, and that of the certificates in every
 * image.
 * @param {{content: {file: string}}[]} files
 */
function licencesOf(files) {
  const packages = new Set(files.map(({ content }) => packageOf(content.file)));
  if (existsSync("/usr/share/doc/ca-certificates")) packages.add("ca-certificates");
  return [...packages]
    .toSorted((a, b) => (a < b ? -1 : 1))
    .map((name) => {
      const file = realpathSync(`/usr/share/doc/${name}/copyright`);
      return { path: `/usr/share/doc/${name}/copyright`, mode: 0o644, content: readFileSync(file, "utf8") };
    });
}

/** @param {string} file */
function packageOf(file) {
  // Packages from before the merge of /lib into /usr are registered under the old path, others under the new one.
  const path = realpathSync(file);
  for (const candidate of [path, path.replace(/^\/usr/, "")]) {
    try {
      const found = execFileSync("dpkg", ["-S", candidate], { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] });
      return found.slice(0, found.indexOf(":"));
    } catch (error) {
      if (/** @type {{status?: number}} */ (error).status !== 1) throw error;
    }
  }
  throw new Error(`no Debian package contains ${file}, so its licence is unknown`);
}
