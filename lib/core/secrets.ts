import { CodedError } from "./errors.ts";
import { inTexts } from "./redaction.ts";
import { isOrdinary, maySuggestSecret, secretVariables } from "./secret-variables.ts";

/** `[secret:NAME]`, with the encoding if there is one, and with a length if the text was cut: `[secret:NAME:url:20]`. */
const PLACEHOLDER = /\[secret:(\w+)(?::([a-z]\w*))?(?::(\d+))?\]/g;

/** A secret is recognised by this many of its first characters. A shorter piece of one stays visible. */
const HEAD = 12;
/** Follows a text that was shortened. */
const CUT_MARK = /^(\.\.\.|…|$)/;
/** The start of a URL, which is no secret unless it has a password. */
const ORIGIN = /^\w+:\/\/[^/@]*\//;

/** One way to write a secret. */
interface Form {
  readonly text: string;
  /** The variable and the encoding, as a placeholder has them. */
  readonly label: string;
}

/**
 * The secrets of an environment. Each is replaced by a placeholder that names its variable, so that a recorded plan can
 * be completed again wherever the variable is set.
 */
export class Secrets {
  /** The variables that count as secrets, with their values. */
  readonly variables: Readonly<Record<string, string>>;
  readonly #env: Readonly<Record<string, string | undefined>>;
  readonly #forms: readonly Form[];
  /** Finds the start of any form. It also matches placeholders, so that nothing within them is replaced again. */
  readonly #heads: RegExp;

  constructor(env: Readonly<Record<string, string | undefined>>) {
    this.#env = env;
    this.variables = secretVariables(env);
    // Sorted, so that a value in two variables always gets the same placeholder.
    const names = Object.keys(this.variables).sort();
    this.#forms = names.flatMap((name) =>
      [...formsOf(env[name] ?? "")]
        .filter(([, text]) => !isOrdinary(text))
        .map(([encoding, text]) => ({ text, label: encoding === "" ? name : `${name}:${encoding}` })),
    );
    const heads = new Set(this.#forms.map(({ text }) => headPattern(text)));
    this.#heads = new RegExp([PLACEHOLDER.source, ...heads].join("|"), "g");
  }

  get isEmpty(): boolean {
    return this.#forms.length === 0;
  }

  /** Replaces the secrets in all strings of a value. Returns the same value if it has none. */
  readonly hide = <T>(value: T): T => (this.isEmpty ? value : inTexts(value, (text) => this.#hidden(text)));

  /**
   * Replaces the placeholders in all strings of a value by their secrets.
   * @param subject the value in words, such as `the run's plan`
   * @throws CodedError NR-PLAN-ENVIRONMENT if a variable is not set
   */
  reveal<T>(value: T, subject: string): T {
    // A run folder may come from anybody, so it can't ask for just any variable.
    const valueOf = (name: string) => (maySuggestSecret(name) && this.#env[name]) || "";
    const missing = hiddenVariables(value).filter((name) => valueOf(name) === "");
    if (missing.length > 0) {
      const needs =
        missing.length === 1 ? `variable ${missing[0]}, which is` : `variables ${missing.join(", ")}, which are`;
      throw new CodedError("NR-PLAN-ENVIRONMENT", `${subject} needs the ${needs} not set`, {
        hint: `Secrets are never recorded. Set ${missing.join(" and ")} as in the original run.`,
      });
    }
    const secretOf = (_: string, name: string, encoding = "", length?: string) =>
      (formsOf(valueOf(name)).get(encoding) ?? "").slice(0, length === undefined ? undefined : Number(length));
    return inTexts(value, (text) => text.replace(PLACEHOLDER, secretOf));
  }

  #hidden(text: string): string {
    const heads = this.#heads;
    let hidden = "";
    let copied = 0;
    heads.lastIndex = 0;
    for (let head = heads.exec(text); head; head = heads.exec(text)) {
      const { index, 1: placeholderOf } = head;
      if (placeholderOf !== undefined) continue;
      // The longest match wins, because one secret may begin with another.
      const [found] = this.#forms
        .flatMap((form) => matchAt(text, index, form) ?? [])
        .sort((a, b) => b.end - a.end || Number(a.isCut) - Number(b.isCut));
      heads.lastIndex = found?.end ?? index + 1;
      if (!found) continue;
      hidden += `${text.slice(copied, index)}[secret:${found.label}]`;
      copied = found.end;
    }
    return hidden + text.slice(copied);
  }
}

/** Returns the variables that the placeholders in a value name. */
export function hiddenVariables(value: unknown): readonly string[] {
  const names = new Set<string>();
  inTexts(value, (text) => {
    if (text.includes("[secret:")) for (const [, name = ""] of text.matchAll(PLACEHOLDER)) names.add(name);
    return text;
  });
  return [...names].sort();
}

/** Returns the ways to write a secret, by the name of their encoding. */
function formsOf(secret: string): ReadonlyMap<string, string> {
  const whole = secret.toWellFormed();
  const bytes = Buffer.from(whole);
  const inJson = (text: string) => JSON.stringify(text).slice(1, -1);
  const url = encodeURIComponent(whole);
  // Within longer data, as in a Basic login, only the characters that depend on no other byte are always the same.
  const within = (before: number) =>
    Buffer.concat([Buffer.alloc(before), bytes])
      .toString("base64")
      .slice(Math.ceil((before * 8) / 6), Math.floor(((before + bytes.length) * 8) / 6));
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
    ["shell", secret.replaceAll("'", "'\\''")],
    ["xml", secret.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;")],
    ["base64", bytes.toString("base64")],
    ["base64url", bytes.toString("base64url")],
    ...[0, 1, 2].map((before) => [`base64_${before}`, within(before)] as const),
    ["hex", bytes.toString("hex")],
    ["bare", secret.replace(/^(0x|Bearer |Basic )/, "")],
    ...secret.split("\n").map((line, i) => [`line${i + 1}`, line.trim()] as const),
  ]);
}

function percentEncoded(character: string): string {
  return Buffer.from(character).toString("hex").toUpperCase().replace(/../g, "%$&");
}

function headPattern(form: string): string {
  const exact = form.slice(0, HEAD).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  // Short hexadecimal values occur by chance within the ids of blocks and transactions.
  if (form.length < HEAD && /^[\da-f]+$/.test(form)) return `(?<![\\da-f])${exact}(?![\\da-f])`;
  return exact.replace(/ (?=\S)/g, "\\s+");
}

/** Matches a form at a position: all of it, or its start if the text was cut there. A space matches a wrapped line. */
function matchAt(text: string, start: number, form: Form): { end: number; label: string; isCut: boolean } | null {
  let end = start;
  let length = 0;
  for (; length < form.text.length; length++) {
    if (text[end] === form.text[length]) end++;
    else if (form.text[length] === " " && text[end] === "\n") for (end++; text[end] === " "; ) end++;
    else break;
  }
  if (length === form.text.length) return { end, label: form.label, isCut: false };
  const isLong = length >= HEAD + (ORIGIN.exec(form.text)?.[0].length ?? 0);
  if (!isLong || !CUT_MARK.test(text.slice(end, end + 3)) || isOrdinary(form.text.slice(0, length))) return null;
  return { end, label: `${form.label}:${length}`, isCut: true };
}
