/** The pages are written to be read in the repository. These rules give them the same meaning on the site. */

import { existsSync } from "node:fs";
import { posix } from "node:path";
import { slug } from "github-slugger";
import type { MarkdownOptions, MarkdownRenderer } from "vitepress";
import { PAGES, ROOT, servedAs } from "./pages.ts";

type Token = ReturnType<MarkdownRenderer["parse"]>[number];

/** The address under which the repository's files can be read. Without it, a link to source code becomes plain text. */
const SOURCE_URL = process.env.SITE_SOURCE_URL;

const SHELL_COMMAND = /^(\w+=\S+ )*(nomos-run|scripts\/\S+|node|npm|npx|git|cargo|curl|export|deno|docker|kubectl)\s/;

function rewriteLinks(tokens: readonly Token[], page: string): void {
  for (const [at, token] of tokens.entries()) {
    const href = token.type === "link_open" ? token.attrGet("href") : null;
    if (href === null || /^(\w+:|#)/.test(href)) continue;
    const [path = "", anchor = ""] = href.split(/(?=#)/);
    const target = posix.join(posix.dirname(page), path);
    if (!existsSync(posix.join(ROOT, target))) throw new Error(`${page} links to ${target}, which doesn't exist`);
    if (PAGES.includes(target)) token.attrSet("href", `/${servedAs(target)}${anchor}`);
    else if (SOURCE_URL) token.attrSet("href", `${SOURCE_URL}/${target}${anchor}`);
    else {
      Object.assign(token, { tag: "span", attrs: [["title", `${target} in the repository`]] });
      const end = tokens.slice(at).find(({ type }) => type === "link_close");
      if (end) end.tag = "span";
    }
  }
}

function languageOf(code: string, page: string): string {
  if (page === "docs/reference/api.md") return "ts";
  if (SHELL_COMMAND.test(code)) return "sh";
  return /^(\.\w+\(|await |const )/.test(code) ? "ts" : "text";
}

export const markdown: MarkdownOptions = {
  anchor: { slugify: (heading) => slug(heading) },
  // This extension would swallow the braces of a route such as /channel/{id}.
  attrs: { disable: true },
  config(renderer) {
    renderer.core.ruler.push("repository", ({ tokens, env }) => {
      for (const token of tokens) {
        // VitePress styles only fenced blocks.
        if (token.type === "code_block")
          Object.assign(token, { type: "fence", info: languageOf(token.content, env.relativePath) });
        const children = token.children ?? [];
        rewriteLinks(children, env.relativePath);
        // Vue would evaluate double braces in a code span.
        for (const child of children) if (child.type === "code_inline") child.attrSet("v-pre", "");
      }
    });
  },
};
