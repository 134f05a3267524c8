import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { defineConfig } from "vitepress";
import { markdown } from "./markdown.ts";
import { GLOSSARY, PAGES, ROOT, servedAs, sidebar } from "./pages.ts";
import { defineSearchTerms, search } from "./search.ts";

const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as { version: string };

defineSearchTerms();

export default defineConfig({
  title: "nomos-run",
  description: "A task runner for testing Nomos (Logos blockchain) networks",
  srcDir: ROOT,
  srcExclude: [...readdirSync(ROOT), ...readdirSync(join(ROOT, "site")).map((name) => `site/${name}`)]
    .filter((name) => !["docs", "site", GLOSSARY, ...PAGES].includes(name))
    .flatMap((name) => [name, `${name}/**`]),
  outDir: join(ROOT, "dist/site"),
  cacheDir: join(ROOT, "site/node_modules/.cache"),
  rewrites: servedAs,
  // Keeps the sidebar's data out of each page.
  metaChunk: true,
  // Without an icon, browsers ask for /favicon.ico.
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown,
  themeConfig: {
    nav: [
      { text: "Guides", link: "/docs/tutorial", activeMatch: "^/docs/[^/]+$" },
      { text: "Reference", link: "/docs/reference/api", activeMatch: "^/docs/reference/" },
      { text: version, link: "/CHANGELOG" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: "local", options: search },
  },
  vite: {
    // The search index is one large file, which loads only when someone searches.
    build: { chunkSizeWarningLimit: 2_000 },
    plugins: [
      {
        // Each page becomes a module that imports Vue, but the pages lie outside this package.
        name: "vue-of-the-site",
        enforce: "pre",
        resolveId(id, importer) {
          const isFromPage = /^vue(\/|$)/.test(id) && importer?.includes(".md");
          return isFromPage ? this.resolve(id, join(ROOT, "site/package.json")) : null;
        },
      },
    ],
  },
});
