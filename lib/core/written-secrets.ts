/** Finds the secrets that a user has written out, in code or in data, and not taken from a variable. */
import { inWords, isCommonplace, isNoSecret, isSecretKey, secretParts, secretVariables } from "./secret-variables.ts";

/** A secret, with the name of a variable that could hold it. */
export type NamedSecret = readonly [name: string, value: string];

/** Matches a string literal. Its second group is the content. */
export const STRING = /(["'`])((?:\\.|(?!\1)[^\\\n]){1,4000})\1/g;
/** Matches a string that is assigned to a name, as in `token: "..."`, `API_KEY = '...'` and `env.TOKEN ?? "..."`. */
export const ASSIGNED =
  /\b([\w-]{1,100})(["'\]]{0,2}\s{0,20}(?::|=|: string =|\?\?|\|\||(?<=--[\w-]+["']),)\s{0,20})(["'`])((?:\\.|(?!\3)[^\\\n]){1,4000})\3/g;

/** On a blockchain, `token` may also name a currency. */
const CURRENCY = /^[A-Z]{3,5}$/;

export function secretsInCode(code: string): readonly NamedSecret[] {
  const assigned = [...code.matchAll(ASSIGNED)].flatMap(([, name = "", , , value = ""]) =>
    !isSecretKey(name) || isCommonplace(value) || value.includes("${") ? [] : secretsOfSetting(name, value),
  );
  const strings = [...code.matchAll(STRING)].map(([, , text = ""]) => text.replaceAll("\\n", "\n"));
  return [...assigned, ...strings.flatMap((text) => secretsOfSetting("", text))];
}

/** Returns the secrets in a value, whose name may say that all of it is one. */
export function secretsOfSetting(name: string, value: string): readonly NamedSecret[] {
  const variable = inWords(name)
    .toUpperCase()
    .replace(/\W+/g, "_")
    .replace(/^[\d_]+/, "");
  const parts = secretParts(value);
  const isWhole =
    name === variable
      ? name in secretVariables({ [name]: value })
      : isSecretKey(name) && !isCommonplace(value) && !CURRENCY.test(value);
  if (isWhole && !isNoSecret(value)) return [[variable, value]];
  return parts.map((part) => [`${variable || "WRITTEN"}_SECRET`, part]);
}

/** Lists the texts in a value, each with the key that it stands under. */
export function settingsIn(value: unknown, key = ""): readonly (readonly [key: string, text: string])[] {
  if (typeof value === "string") return [[key, value]];
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return [];
  if (Array.isArray(value)) return value.flatMap((part) => settingsIn(part, key));
  return Object.entries(value).flatMap(([name, part]) => settingsIn(part, name));
}
