import { readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import { packedTexts } from "./declarations.mjs";
import { filesBelow } from "./files.mjs";

/** The pages for users that lie outside `docs/`. */
export const TOP_PAGES = ["README.md", "CHANGELOG.md", "SECURITY.md"];

const FOLDERS = ["docs", "scenarios", "examples", "assets/schemas"];
/**
 * The folders that the built-in manual omits. The pages for contributors need a checkout. Hidden folders and
 * `node_modules` are left over from running the examples.
 */
const NOT_FOR_USERS = /^(\..*|node_modules|contributing)$/;

/**
 * Returns the files that `nomos-run docs` has, by path. Pictures are in base64.
 * @param {string} root the checkout
 */
export function manual(root) {
  const below = (/** @type {string} */ folder) =>
    filesBelow(join(root, folder), /\.(md|ts|mjs|sh|py|json|png)$/, NOT_FOR_USERS).map((path) => `${folder}/${path}`);
  const paths = [...TOP_PAGES, ...FOLDERS.flatMap(below)].filter((path) => !path.includes("/."));
  const contentOf = (/** @type {string} */ path) => {
    const content = readFileSync(join(root, path), path.endsWith(".png") ? "base64" : "utf8");
    return path.endsWith(".md") ? withoutDeadLinks(content, path, paths) : content;
  };
  return new Map(paths.toSorted((a, b) => (a < b ? -1 : 1)).map((path) => [path, contentOf(path)]));
}

/**
 * Turns each link to a file that only a checkout has into text that says so.
 * @param {string} text
 * @param {string} page its path
 * @param {readonly string[]} paths the files of the manual
 */
function withoutDeadLinks(text, page, paths) {
  return text.replace(/\[([^[\]]+)\]\((?![a-z]+:)([\w./-]+)(?:#[^)\s]*)?\)/g, (link, words, relative) => {
    const target = posix.join(posix.dirname(page), relative);
    const isCarried = paths.some((path) => `${path}/`.startsWith(`${target}/`));
    return isCarried ? link : `${words} (\`${target}\` in the source repository)`;
  });
}

/**
 * Packs those files into one in `folder`, and returns its path.
 * @param {string} root the checkout
 * @param {string} folder
 */
export function packManual(root, folder) {
  const path = join(folder, "manual.br");
  writeFileSync(path, packedTexts(manual(root)));
  return path;
}
