import { createHash } from "node:crypto";
import { CodedError } from "../../core/errors.ts";
import { builtFile } from "../../host/runtime/self.ts";
import { printable } from "../printable.ts";
import type { PageData } from "./data.ts";
import { STYLE } from "./style.ts";

export function escapeHtml(text: string): string {
  return printable(text).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/**
 * Returns a complete HTML document. Its content security policy forbids all requests and scripts.
 * @param allowed exceptions to that policy
 */
export function htmlDocument(title: string, body: string, allowed = ""): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:; ${allowed}">
<link rel="icon" href="data:,">
<title>${escapeHtml(title)}</title>
<style>${STYLE}</style>
${body}
</html>
`;
}

/** Returns the report as a self-contained HTML page. @throws CodedError NR-HOST-PAGE */
export function pageHtml(data: PageData): string {
  const script = pageScript();
  const digest = createHash("sha256").update(script).digest("base64");
  // CI servers often block scripts in the artifacts that they show, so the verdicts are also in plain HTML.
  const verdicts = data.runs.map(
    ({ verdict, name, why }) => `<h1>${verdict} ${escapeHtml(name)}</h1><p>${escapeHtml(why)}</p>`,
  );
  const body = `<main>${verdicts.join("")}<p>The rest of this report needs JavaScript. Save the file, and open it from your disk.</p></main>
<script type="application/json" id="data">${JSON.stringify(data).replaceAll("<", "\\u003c")}</script>
<script>${script}</script>`;
  const title = data.runs.map(({ name, verdict }) => `${name}: ${verdict}`).join(" | ");
  return htmlDocument(title, body, `script-src 'sha256-${digest}'${data.isLive ? "; connect-src 'self'" : ""}`);
}

function pageScript(): string {
  const file = builtFile("report-page.js");
  if (file) return new TextDecoder().decode(file);
  throw new CodedError("NR-HOST-PAGE", "the script for the HTML report has not been built", {
    hint: "Run node build.mjs to build it.",
  });
}
