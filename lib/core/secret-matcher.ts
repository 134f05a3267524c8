/** The ways to write a secret, and the search for them. Everything that hides secrets uses these. */
import { isOrdinary } from "./secret-variables.ts";

/** A secret is recognised by this many of its first characters. A shorter piece of one stays visible. */
const HEAD = 12;
/** Matches the mark after a shortened text. The third alternative is the ellipsis in UTF-8, read byte by byte. */
const CUT_MARK = /^(\.\.\.|…|\u00e2\u0080\u00a6|$)/;
/** The start of a URL, which is no secret unless it has a password. */
const ORIGIN = /^\w+:\/\/[^/@]*\//;

/** Returns the ways to write a secret, by the name of their encoding. Stored placeholders have these names. */
export function formsOf(secret: string | Uint8Array): ReadonlyMap<string, string> {
  if (typeof secret !== "string") return new Map(byteForms(Buffer.from(secret)));
  const whole = secret.toWellFormed();
  const inJson = (text: string) => JSON.stringify(text).slice(1, -1);
  const url = encodeURIComponent(whole);
  return new Map([
    ["", secret],
    ["json", inJson(secret)],
    ["json2", inJson(inJson(secret))],
    ["url", url],
    ["url2", encodeURIComponent(url)],
    ["url_lower", url.replace(/%../g, (code) => code.toLowerCase())],
    ["uri", encodeURI(whole)],
    ["form", new URLSearchParams({ v: whole }).toString().slice("v=".length)],
    ["query", whole.replace(/[^!-~]|["#<>']/gu, percentEncoded)],
    ["path", whole.replace(/[^!-~]|["#<>?^`{}]/gu, percentEncoded)],
    ["login", whole.replace(/[^!-~]|["#<>?^`{}/:;=@[\\\]|]/gu, percentEncoded)],
    // `console.log` escapes a text within an object like this. It escapes a quote only if the text has all three kinds.
    ["inspected", inJson(secret).replaceAll('\\"', '"')],
    ["inspected2", inJson(secret).replaceAll('\\"', '"').replaceAll("'", "\\'")],
    ["shell", secret.replaceAll("'", "'\\''")],
    ["yaml", secret.replaceAll("'", "''")],
    ["compose", inJson(secret).replaceAll("$", "$$$$")],
    ["xml", secret.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;")],
    ...byteForms(Buffer.from(whole)),
    ["bare", secret.replace(/^(0x|Bearer |Basic )/, "")],
    ...secret.split("\n").map((line, i) => [`line${i + 1}`, line.trim()] as const),
  ]);
}

function byteForms(bytes: Buffer): readonly (readonly [string, string])[] {
  // Returns the base64 characters that depend only on the secret when it is part of longer data, such as a Basic login.
  const within = (before: number) =>
    Buffer.concat([Buffer.alloc(before), bytes])
      .toString("base64")
      .slice(Math.ceil((before * 8) / 6), Math.floor(((before + bytes.length) * 8) / 6));
  return [
    ["base64", bytes.toString("base64")],
    ["base64url", bytes.toString("base64url")],
    ...[0, 1, 2].map((before) => [`base64_${before}`, within(before)] as const),
    ["base64_unpadded", bytes.toString("base64").replace(/=+$/, "")],
    ["hex", bytes.toString("hex")],
    ["hex_upper", bytes.toString("hex").toUpperCase()],
    ["numbers", bytes.join()],
    ["numbers_spaced", bytes.join(", ")],
  ];
}

function percentEncoded(character: string): string {
  return Buffer.from(character).toString("hex").toUpperCase().replace(/../g, "%$&");
}

/** A text to look for. */
export interface Form {
  readonly text: string;
  /** The text doesn't count if such a character comes right before or after it. */
  readonly notBeside?: RegExp | undefined;
}

export interface Match<F extends Form> {
  readonly form: F;
  readonly start: number;
  readonly end: number;
  /** If the text was cut in the middle of the form, the number of the form's characters that remain. */
  readonly cutAfter?: number;
}

/** Finds secrets in texts, also where a line was wrapped or a text was cut short. */
export class SecretMatcher<F extends Form> {
  readonly #forms: readonly F[];
  /** Finds the start of any form. */
  readonly #heads: RegExp;

  /** @param skipped matches text that stays as it is, whatever it contains */
  constructor(forms: readonly F[], skipped?: RegExp) {
    this.#forms = forms;
    const heads = new Set(forms.map(({ text }) => headPattern(text)));
    this.#heads = new RegExp([...(skipped ? [`(${skipped.source})`] : []), ...heads].join("|"), "g");
  }

  /** Returns the matches in order. They don't overlap. */
  find(text: string): readonly Match<F>[] {
    if (this.#forms.length === 0) return [];
    const heads = this.#heads;
    const matches: Match<F>[] = [];
    heads.lastIndex = 0;
    for (let head = heads.exec(text); head; head = heads.exec(text)) {
      const { index, 1: skipped } = head;
      if (skipped !== undefined) continue;
      // The longest match wins, because one secret may begin with another.
      const [found] = this.#forms
        .flatMap((form) => matchAt(text, index, form) ?? [])
        .sort((a, b) => b.end - a.end || Number("cutAfter" in a) - Number("cutAfter" in b));
      heads.lastIndex = found?.end ?? index + 1;
      if (found) matches.push(found);
    }
    return matches;
  }

  replace(text: string, instead: (match: Match<F>) => string): string {
    let replaced = "";
    let copied = 0;
    for (const match of this.find(text)) {
      replaced += text.slice(copied, match.start) + instead(match);
      copied = match.end;
    }
    return replaced + text.slice(copied);
  }
}

/** Returns the source of a regular expression that matches exactly this text. */
export function literalPattern(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}

function headPattern(form: string): string {
  return literalPattern(form.slice(0, HEAD)).replace(/ (?=\S)/g, "\\s+");
}

/**
 * Matches one encoding of a secret at a position. A prefix also matches if the text was truncated there. A space in the
 * secret matches a line wrap.
 */
function matchAt<F extends Form>(text: string, start: number, form: F): Match<F> | null {
  let end = start;
  let length = 0;
  for (; length < form.text.length; length++) {
    if (text[end] === form.text[length]) end++;
    else if (form.text[length] === " " && text[end] === "\n") for (end++; text[end] === " "; ) end++;
    else break;
  }
  if (form.notBeside?.test(text.charAt(start - 1) + text.charAt(end))) return null;
  if (length === form.text.length) return { form, start, end };
  const isLong = length >= HEAD + (ORIGIN.exec(form.text)?.[0].length ?? 0);
  if (!isLong || !CUT_MARK.test(text.slice(end, end + 3)) || isOrdinary(form.text.slice(0, length))) return null;
  return { form, start, end, cutAfter: length };
}
