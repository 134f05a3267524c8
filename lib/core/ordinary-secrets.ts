/**
 * Hides secrets such as `sunshine`, `4821` or `passed`. A run's own keys, names and verdicts may be the same text, and
 * a stored run must still be read and judged. So these secrets are replaced only in sentences and in the user's data.
 */
import { inParts } from "./redaction.ts";
import { literalPattern } from "./secret-matcher.ts";
import { isCommonplace, maySuggestSecret } from "./secret-variables.ts";

interface OrdinarySecret {
  readonly text: string;
  /** The variable and the encoding, as a placeholder has them. */
  readonly label: string;
}

/** Matches a name, an id or a path. Programs compare such values, and people read all others. */
const IDENTIFIER = /^(?!.*:\/\/)[\w.@/:#+-]*$|^\/[^=?]*$/;
/** The fields whose value is a sentence or a quotation, even if it is a single word. */
const TEXT_FIELD =
  /^(|text|message|why|summary|hint|title|reason|what|quoted|said|seen|asked|expected|body|values?|fields|findings|lines?|must|mustNot|pattern|source)$/;
/** The fields whose content nomos-run only passes on. */
const DATA_FIELD = /^(nodeEnv|configPatch(es)?|deploymentPatch|podTemplate|data)$/;

/** From this length on, a word counts even after a single letter, as in `-psunshine`. */
export const DISTINCT_LENGTH = 6;

function patternOf({ text, label }: OrdinarySecret): string {
  const exact = literalPattern(text);
  if (isCommonplace(text)) {
    const name = `(?:${label.split(":")[0]}|[Pp]assword|[Tt]oken|[Ss]ecret)`;
    return String.raw`(?<=${name}\\?["']? ?[=:] ?\\?["']?)${exact}(?![\w-]|\.\w)|(?<=://[\w.-]{0,100}:)${exact}(?=@)`;
  }
  if (/^[\d.-]+$/.test(text)) return String.raw`(?<![\w.])${exact}(?!\w|[.-]\d)`;
  if (text.length >= DISTINCT_LENGTH) return `(?<![A-Za-z]{2})${exact}(?![a-z])`;
  return String.raw`(?<![A-Za-z\d])${exact}(?![A-Za-z\d])`;
}

/**
 * Returns a function that replaces these secrets in a text or a JSON value.
 * @param skipped matches text that stays as it is, whatever it contains
 */
export function ordinaryHider(secrets: readonly OrdinarySecret[], skipped: RegExp): <T>(value: T) => T {
  if (secrets.length === 0) return (value) => value;
  const longestFirst = secrets.toSorted((a, b) => b.text.length - a.text.length);
  const pattern = new RegExp([skipped.source, ...longestFirst.map(patternOf)].join("|"), "g");
  const labelOf = (text: string) => secrets.find((secret) => secret.text === text)?.label;
  const inSentence = (text: string) =>
    text.replace(pattern, (found) => (labelOf(found) ? `[secret:${labelOf(found)}]` : found));
  const inName = (text: string) => (IDENTIFIER.test(text) ? text : inSentence(text));
  const visit = (value: unknown, field: string, isData: boolean): unknown => {
    if (isData && (typeof value === "string" || typeof value === "number")) {
      const own = secrets.filter(({ text }) => text === String(value));
      const { label } = own.find((secret) => secret.label === field) ?? own[0] ?? {};
      // A value such as 1 is the secret only under a secret's name.
      if (label && (!isCommonplace(String(value)) || maySuggestSecret(field)))
        return `[secret:${label}${typeof value === "number" ? ":number" : ""}]`;
    }
    if (typeof value === "string") return isData || TEXT_FIELD.test(field) ? inSentence(value) : inName(value);
    if (typeof value !== "object" || value === null) return value;
    const hasOwnOptions = "task" in value || ("custom" in value && value.custom === true);
    const inPart = (part: unknown, key = field) =>
      visit(part, key, isData || DATA_FIELD.test(key) || (key === "options" && hasOwnOptions));
    return inParts(value, inPart, inName);
  };
  return <T>(value: T) => visit(value, "", false) as T;
}
