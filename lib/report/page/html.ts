import { createHash } from "node:crypto";
import { CodedError } from "../../core/errors.ts";
import { builtFile } from "../../host/runtime/self.ts";
import type { PageData } from "./data.ts";
import { Html, html } from "./markup.ts";
import { STYLE } from "./style.ts";

/** The parts of a page that is one file. */
interface Page {
  readonly title: string;
  /** The body must show the verdict without the script, because CI servers often block scripts in artifacts. */
  readonly body: Html;
  /** The only script that may run. */
  readonly script?: string;
  /** Data for the script, embedded as JSON in the element `#data`. */
  readonly data?: object;
  /** True if the script may ask the page's server for updates. */
  readonly isLive?: boolean | undefined;
}

/** Returns a complete HTML document, with the style sheet of all pages. Its content security policy forbids requests. */
export function htmlDocument({ title, body, script, data, isLive }: Page): string {
  const digest = script && createHash("sha256").update(script).digest("base64");
  const allowed = `${digest ? `script-src 'sha256-${digest}'` : ""}${isLive ? "; connect-src 'self'" : ""}`;
  const json = data && JSON.stringify(data).replaceAll("<", "\\u003c");
  return html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:; ${new Html(allowed)}">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${new Html(STYLE)}</style>
${body}
${json && new Html(`<script type="application/json" id="data">${json}</script>\n`)}${script && new Html(`<script>${script}</script>\n`)}</html>
`.source;
}

/** Returns the report as a self-contained HTML page. @throws CodedError NR-HOST-PAGE */
export function pageHtml(data: PageData): string {
  const verdicts = data.runs.map(({ verdict, name, why }) => html`<h1>${verdict} ${name}</h1><p>${why}</p>`);
  return htmlDocument({
    title: data.runs.map(({ name, verdict }) => `${name}: ${verdict}`).join(" | "),
    body: html`<main>${verdicts}<p>The rest of this report needs JavaScript. Save the file, and open it from your disk.</p></main>`,
    script: pageScript(),
    data,
    isLive: data.isLive,
  });
}

function pageScript(): string {
  const file = builtFile("report-page.js");
  if (file) return new TextDecoder().decode(file);
  throw new CodedError("NR-HOST-PAGE", "the script for the HTML report has not been built", {
    hint: "Run node build.mjs to build it.",
  });
}
