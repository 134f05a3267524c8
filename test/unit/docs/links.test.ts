import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import test from "node:test";
import { allEntries } from "../../../lib/cli/manual/glossary.ts";
import { pages } from "./extract.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** Returns the anchors that GitHub gives a page's headings. */
function anchorsOf(page: string): readonly string[] {
  const text = readFileSync(join(ROOT, page), "utf8").replaceAll(/^```.*?^```/gms, "");
  const anchors = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
  return anchors.map((anchor, i) => {
    const earlier = anchors.slice(0, i).filter((other) => other === anchor).length;
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

test("links between README and docs lead to files and headings that exist", () => {
  const broken = pages().flatMap((page) =>
    [...readFileSync(join(ROOT, page), "utf8").matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
      .filter(([, path = "", anchor]) => {
        const target = path === "" ? page : relative(ROOT, join(ROOT, dirname(page), path));
        return !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
      })
      .map(([link]) => `${page}: ${link}`),
  );
  assert.deepEqual(broken, []);
});

test("README links to every page, or to an index that does", () => {
  const isLinked = (page: string, index: string) =>
    page === index || readFileSync(join(ROOT, index), "utf8").includes(`](${relative(dirname(index), page)})`);
  const indexOf = (page: string) => (page.startsWith("docs/contributing/") ? "CONTRIBUTING.md" : "README.md");
  assert.deepEqual(
    pages().filter((page) => !isLinked(page, indexOf(page))),
    [],
  );
});

test("every page and section that a message, a hint or a comment names exists", () => {
  const files = globSync(["lib/**/*.ts", "{scenarios,examples,assets/pipelines}/**/*.{ts,mjs,py,sh,yml}"], {
    cwd: ROOT,
  });
  const texts = [
    ...files.filter((file) => !file.includes("node_modules")).map((file) => readFileSync(join(ROOT, file), "utf8")),
    ...allEntries().flatMap(({ more }) => (more?.includes("#") ? `nomos-run docs ${more}` : [])),
  ];
  const named = texts.flatMap((text) => [
    ...text.matchAll(/(?:docs\/([\w/-]+)\.md|nomos-run docs ([\w/-]+))(?:#([\w-]+))?/g),
  ]);
  assert.ok(named.length > 0);
  const broken = named.filter(([, path, name, anchor]) => {
    const page = `docs/${path ?? name}.md`;
    return !existsSync(join(ROOT, page)) || (anchor !== undefined && !anchorsOf(page).includes(anchor));
  });
  assert.deepEqual([...new Set(broken.map(([pointer]) => pointer))], []);
});
