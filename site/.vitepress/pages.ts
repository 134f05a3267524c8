import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import type { DefaultTheme } from "vitepress";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const PROJECT = ["CHANGELOG.md", "SECURITY.md", "CONTRIBUTING.md"];

/** The folder for the pages of error codes, violations, events and variables, which only the site has. */
export const GLOSSARY = "site/glossary";
execFileSync(process.execPath, ["scripts/glossary-pages.ts", GLOSSARY], { cwd: ROOT, stdio: "inherit" });

/** The Markdown files of the site, relative to the repository. */
export const PAGES = [
  "README.md",
  ...PROJECT,
  ...globSync(["docs/**/*.md", `${GLOSSARY}/*.md`], { cwd: ROOT }).toSorted(),
];

/** A repository shows a folder's README, and a web server shows its index. */
export const servedAs = (page: string) => page.replace(/README\.md$/, "index.md").replace(GLOSSARY, "docs/glossary");

const textOf = (page: string) => readFileSync(posix.join(ROOT, page), "utf8");
const pagesIn = (folder: string) => PAGES.filter((page) => posix.dirname(page) === folder);

function itemOf(page: string): DefaultTheme.SidebarItem {
  const title = /^# (.*)$/m.exec(textOf(page))?.[1] ?? page;
  return { text: title.replaceAll("`", ""), link: `/${servedAs(page).replace(/(index)?\.md$/, "")}` };
}

/** Derives the sidebar from the README's table of pages, so that no second list is needed. */
export function sidebar(): DefaultTheme.SidebarItem[] {
  const [, table = ""] = textOf("README.md").split(/^## Documentation$/m);
  const topics = [...table.matchAll(/^\| (.*?) \| \[.*$/gm)].map(([row, text = ""]) => ({
    text,
    pages: [...row.matchAll(/\]\(([^)#]+)\)/g)].map(([, page = ""]) => page),
  }));
  return [
    { text: "Overview", link: "/" },
    ...topics,
    { text: "Glossary", pages: pagesIn(GLOSSARY) },
    { text: "For contributors", pages: pagesIn("docs/contributing") },
  ].map((group, at) =>
    "pages" in group ? { text: group.text, collapsed: at > 2, items: group.pages.map(itemOf) } : group,
  );
}
