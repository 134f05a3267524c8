/** Lengths are bounded, so that a long text without URLs is scanned in linear time. */
const HTTP_USER = /(?<=\bhttps?:\/\/)[^\s/?#"'<>]{1,1000}@/gi;
const PASSWORD = /(?<=:\/\/)[^\s/?#"'<>@:]{0,200}:[^\s/?#"'<>]{1,1000}@/g;
/** Secrets in the query of a URL: `?access_token=`, `&apiKey=`. */
const QUERY_SECRET =
  /(?<=:\/\/[^\s"'<>]{1,1000}[?&](?:[\w-]{0,40}[_-])?(?:token|secret|password|passwd|api[_-]?key|access[_-]?key)=)[^\s&#"'<>]+/gi;
const INSTEAD = "***@";

/** Removes users, passwords and tokens from the URLs in a text. The user in `ssh://me@host` stays. */
export function withoutUrlPasswords(text: string): string {
  if (!text.includes("://")) return text;
  const open = text.includes("=") ? text.replace(QUERY_SECRET, "***") : text;
  return open.includes("@") ? open.replace(HTTP_USER, INSTEAD).replace(PASSWORD, INSTEAD) : open;
}

const REDACTED = "[redacted]";

/**
 * Returns a function that removes these secrets from JSON values, whether written in hexadecimal, base64, base64url or
 * as numbers. It also removes passwords from URLs. A value without secrets is returned unchanged.
 */
export function redactor(secrets: readonly Uint8Array[]): <T>(value: T) => T {
  const forms = secrets.flatMap((secret) => {
    const bytes = Buffer.from(secret);
    const list = JSON.stringify([...secret]).slice(1, -1);
    const record = JSON.stringify(Object.fromEntries(secret.entries())).slice(1, -1);
    return [
      [bytes.toString("hex"), REDACTED],
      [bytes.toString("hex").toUpperCase(), REDACTED],
      [bytes.toString("base64").replace(/=+$/, ""), REDACTED],
      [bytes.toString("base64url"), REDACTED],
      [list, JSON.stringify(REDACTED)],
      [record, `"0":${JSON.stringify(REDACTED)}`],
    ] as const;
  });
  if (forms.length === 0) return withoutPasswords;
  return <T>(value: T): T => {
    const clean = withoutPasswords(value);
    const before = JSON.stringify(clean);
    if (before === undefined) return clean;
    const after = forms.reduce((text, [form, instead]) => text.replaceAll(form, instead), before);
    return after === before ? clean : (JSON.parse(after) as T);
  };
}

/** Secrets shorter than this match only as whole words, because they often occur inside other words by chance. */
const SHORT = 4;

/**
 * Returns a function that redacts secrets in any string, even if they are URL-encoded, in base64 or split into lines.
 */
export function textRedactor(secrets: readonly string[]): <T>(value: T) => T {
  const parts = secrets.flatMap((secret) => [secret, ...secret.split(/\r?\n/).filter((line) => line.length >= 8)]);
  const forms = parts.flatMap((part) => {
    const bytes = Buffer.from(part);
    const coded = part.length < SHORT ? [] : [bytes.toString("base64").replace(/=+$/, ""), bytes.toString("base64url")];
    return [part, encodeURIComponent(part.toWellFormed()), JSON.stringify(part).slice(1, -1), ...coded];
  });
  const patterns = [...new Set(forms)]
    .filter((form) => form.trim() !== "")
    // Match the longest secret first, because one secret may contain another.
    .sort((a, b) => b.length - a.length)
    .map((form) => {
      const exact = form.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");
      return form.length < SHORT ? `(?<!\\w)${exact}(?!\\w)` : exact;
    });
  if (patterns.length === 0) return withoutPasswords;
  const any = new RegExp(patterns.join("|"), "g");
  return (value) => inTexts(value, (text) => withoutUrlPasswords(text.replace(any, REDACTED)));
}

function withoutPasswords<T>(value: T): T {
  return inTexts(value, withoutUrlPasswords);
}

/** Applies `change` to every string in a value. Returns the same object if nothing changes, which is the usual case. */
export function inTexts<T>(value: T, change: (text: string) => string): T {
  if (typeof value === "string") return change(value) as T;
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) {
    const parts = value.map((part) => inTexts(part, change));
    return parts.every((part, i) => Object.is(part, value[i])) ? value : (parts as T);
  }
  const entries = Object.entries(value);
  let isChanged = false;
  for (const entry of entries) {
    const [key, part] = entry;
    entry[0] = change(key);
    entry[1] = inTexts(part, change);
    isChanged ||= entry[0] !== key || !Object.is(entry[1], part);
  }
  return isChanged ? (Object.fromEntries(entries) as T) : value;
}
