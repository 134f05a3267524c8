import { globSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import type { DefaultTheme } from "vitepress";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const REFERENCE = "docs/reference/README.md";
const PROJECT = ["CHANGELOG.md", "SECURITY.md", "CONTRIBUTING.md"];

/** The Markdown files of the site, relative to the repository. */
export const PAGES = ["README.md", ...PROJECT, ...globSync("docs/**/*.md", { cwd: ROOT }).toSorted()];

/** A repository shows a folder's README, and a web server shows its index. */
export const servedAs = (page: string) => page.replace(/README\.md$/, "index.md");

const textOf = (page: string) => readFileSync(posix.join(ROOT, page), "utf8");
const pagesIn = (folder: string) => PAGES.filter((page) => posix.dirname(page) === folder);

function itemOf(page: string): DefaultTheme.SidebarItem {
  const title = /^# (.*)$/m.exec(textOf(page))?.[1] ?? page;
  return { text: title.replaceAll("`", ""), link: `/${servedAs(page).replace(/(index)?\.md$/, "")}` };
}

/** Returns the rows of an index's tables, each with the pages of `folder` that it is the first to link to. */
function rowsOf(index: string, text: string, folder: string): { topic: string; pages: string[] }[] {
  const unlisted = new Set(pagesIn(folder).filter((page) => page !== index));
  const rows = [...text.matchAll(/^\| (.*?) \|.*$/gm)].map(([row, topic = ""]) => ({
    topic,
    pages: [...row.matchAll(/\]\(([^)#]+)\)/g)]
      .map(([, path = ""]) => posix.join(posix.dirname(index), path))
      .filter((page) => unlisted.delete(page)),
  }));
  return [...rows, { topic: "Other pages", pages: [...unlisted] }].filter(({ pages }) => pages.length > 0);
}

/** Derives the sidebar from the README's table of guides and from the reference's index, so that no third list is needed. */
export function sidebar(): DefaultTheme.SidebarMulti {
  const [, table = ""] = textOf("README.md").split(/^## Documentation$/m);
  const [first = [], ...guides] = rowsOf("README.md", table, "docs").map(({ pages }) => pages.map(itemOf));
  const topics = rowsOf(REFERENCE, textOf(REFERENCE), "docs/reference").map(({ topic, pages }) => ({
    text: topic,
    collapsed: true,
    items: pages.map(itemOf),
  }));
  const groups = (hidesGuides: boolean) => [
    { text: "Get started", items: [{ text: "Overview", link: "/" }, ...first] },
    { text: "Guides", collapsed: hidesGuides, items: guides.flat() },
    { ...itemOf(REFERENCE), collapsed: false, items: topics },
    { text: "Background", collapsed: true, items: pagesIn("docs/background").map(itemOf) },
    { text: "Project", collapsed: true, items: [...PROJECT, ...pagesIn("docs/contributing")].map(itemOf) },
  ];
  // The long list of guides would push the reader's page out of sight.
  return { "/": groups(false), "/docs/reference/": groups(true), "/docs/background/": groups(true) };
}
