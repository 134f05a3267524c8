import { type Form, formsOf, SecretMatcher } from "./secret-matcher.ts";

/**
 * Matches the user and password in a URL. Lengths are bounded, so that a long text without URLs is scanned in linear
 * time.
 */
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
 * Returns a function that removes these keys from JSON values. It finds a key as text in any encoding, or as numbers.
 * It also removes passwords from URLs. A value without secrets is returned unchanged.
 */
export function redactor(keys: readonly Uint8Array[]): <T>(value: T) => T {
  if (keys.length === 0) return withoutPasswords;
  const redactTexts = textRedactor(keys);
  const quoted = JSON.stringify(REDACTED);
  const inJson = new SecretMatcher(
    keys.flatMap((key) => [
      { text: key.join(), instead: quoted, notBeside: /\d/ },
      { text: JSON.stringify(Object.fromEntries(key.entries())).slice(1, -1), instead: `"0":${quoted}` },
      // Also search the JSON text for the key's encodings, because objects such as URLs become strings only when
      // serialised.
      ...redactedForms(key).flatMap((form) => (form.text === key.join() ? [] : [{ ...form, instead: REDACTED }])),
    ]),
  );
  return <T>(value: T): T => {
    const clean = redactTexts(value);
    const before = JSON.stringify(clean);
    if (before === undefined) return clean;
    const after = inJson.replace(before, ({ form }) => form.instead);
    return after === before ? clean : (JSON.parse(after) as T);
  };
}

/** Returns a function that redacts secrets in any string, in all their encodings, and also line by line. */
export function textRedactor(secrets: readonly (string | Uint8Array)[]): <T>(value: T) => T {
  const lines = secrets.flatMap((secret) => (typeof secret === "string" ? secret.split(/\r?\n/) : []));
  const parts = new Set([...secrets, ...lines.filter(({ length }) => length >= MIN_PIECE)]);
  const matcher = new SecretMatcher([...parts].flatMap(redactedForms));
  return (value) => inTexts(value, (text) => withoutUrlPasswords(matcher.replace(text, () => REDACTED)));
}

/** Secrets shorter than this match only as whole words, because they often occur inside other words by chance. */
const SHORT = 4;
/** The encodings that contain only a piece of a secret. A piece shorter than `MIN_PIECE` isn't redacted. */
export const PIECE = /^(bare|line\d+|base64_\d)$/;
const MIN_PIECE = 8;

function redactedForms(secret: string | Uint8Array): readonly Form[] {
  const notBeside = secret.length < SHORT ? /\w/ : undefined;
  return [...formsOf(secret)]
    .filter(([encoding, text]) => text.trim() !== "" && (text.length >= MIN_PIECE || !PIECE.test(encoding)))
    .filter(([encoding]) => secret.length >= SHORT || !/^(base64|hex|numbers)/.test(encoding))
    .map(([, text]) => ({ text, notBeside }));
}

function withoutPasswords<T>(value: T): T {
  return inTexts(value, withoutUrlPasswords);
}

/** Applies `change` to every string in a value. Returns the same object if nothing changes, which is the usual case. */
export function inTexts<T>(value: T, change: (text: string) => string): T {
  if (typeof value === "string") return change(value) as T;
  if (typeof value !== "object" || value === null) return value;
  return inParts(value, (part) => inTexts(part, change), change);
}

/** Changes the items of a list, or the values and keys of an object. Returns the same object if nothing changes. */
export function inParts<T extends object>(
  value: T,
  change: (part: unknown, key?: string) => unknown,
  changeKey: (key: string) => string,
): T {
  if (ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) {
    const parts = value.map((part) => change(part));
    return parts.every((part, i) => Object.is(part, value[i])) ? value : (parts as T);
  }
  const entries = Object.entries(value);
  let isChanged = false;
  for (const entry of entries) {
    const [key, part] = entry;
    entry[0] = changeKey(key);
    entry[1] = change(part, key);
    isChanged ||= entry[0] !== key || !Object.is(entry[1], part);
  }
  return isChanged ? (Object.fromEntries(entries) as T) : value;
}
