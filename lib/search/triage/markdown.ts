/** Writes the Markdown of findings. It escapes text from nodes, and adds a checksum that reveals edits by the user. */
import { digestOf } from "../../core/canonical-json.ts";

/** Joins the parts of a page, and appends its checksum. */
export function sealed(parts: readonly string[]): string {
  const text = `${parts.join("\n\n")}\n\n`;
  return text + sealOf(text);
}

function sealOf(text: string): string {
  const digest = digestOf(text).slice(-16);
  return `<!-- nomos-run updates this page until you edit it: ${digest} -->\n`;
}

/** Returns true if a page is exactly as a search wrote it. */
export function isUnedited(page: string): boolean {
  const text = page.slice(0, -sealOf("").length);
  return page === text + sealOf(text);
}

function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ");
}

/** Escapes text for a heading, list or table. It also keeps issue trackers from turning it into links or mentions. */
export function prose(text: string): string {
  return oneLine(text).replace(
    /(\S*(?:@|:\/\/|www\.|#\d)\S*)|[\\`*[\]<>|~&$#]|(?<![a-z\d])_|_(?![a-z\d])/gi,
    (found, word) => (word ? code(found.replaceAll("|", "\\|")) : `\\${found}`),
  );
}

function fenceFor(text: string, least: number): string {
  return "`".repeat((text.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length + 1), least));
}

export function code(text: string): string {
  const fence = fenceFor(text, 1);
  const pad = fence.length > 1 ? " " : "";
  return fence + pad + oneLine(text) + pad + fence;
}

export function block(text: string, language = "text"): string {
  const fence = fenceFor(text, 3);
  return `${fence}${language}\n${text.replace(/[^\P{Cc}\n\t]/gu, " ").trimEnd()}\n${fence}`;
}

export function link(text: string, path: string): string {
  return `[${prose(text)}](${encodeURIComponent(path).replaceAll("%2F", "/").replace(/[()]/g, "\\$&")})`;
}
