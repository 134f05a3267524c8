import { CodedError } from "./errors.ts";
import { inTexts } from "./redaction.ts";
import { type Form, formsOf, SecretMatcher } from "./secret-matcher.ts";
import { isOrdinary, maySuggestSecret, secretVariables } from "./secret-variables.ts";

/** `[secret:NAME]`, with the encoding if there is one, and with a length if the text was cut: `[secret:NAME:url:20]`. */
export const PLACEHOLDER = /\[secret:(\w+)(?::([a-z]\w*))?(?::(\d+))?\]/g;

/** Short hexadecimal values occur by chance within the ids of blocks and transactions. */
const SHORT_HEX = /^[\da-f]{1,11}$/;

/** One way to write the secret of a variable. */
interface LabelledForm extends Form {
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
  readonly forms: readonly LabelledForm[];
  readonly #env: Readonly<Record<string, string | undefined>>;
  readonly #matcher: SecretMatcher<LabelledForm>;

  constructor(env: Readonly<Record<string, string | undefined>>) {
    this.#env = env;
    this.variables = secretVariables(env);
    // Sorted, so that a value in two variables always gets the same placeholder.
    const names = Object.keys(this.variables).sort();
    this.forms = names.flatMap((name) =>
      [...formsOf(env[name] ?? "")]
        .filter(([, text]) => !isOrdinary(text))
        .map(([encoding, text]) => ({
          text,
          label: encoding === "" ? name : `${name}:${encoding}`,
          notBeside: SHORT_HEX.test(text) ? /[\da-f]/ : undefined,
        })),
    );
    this.#matcher = new SecretMatcher(this.forms, PLACEHOLDER);
  }

  get isEmpty(): boolean {
    return this.forms.length === 0;
  }

  /** Replaces the secrets in all strings of a value. Returns the same value if it has none. */
  readonly hide = <T>(value: T): T => (this.isEmpty ? value : inTexts(value, (text) => this.#hidden(text)));

  /**
   * Replaces the placeholders in all strings of a value by their secrets.
   * @param subject the value in words, such as `the run's plan`
   * @throws CodedError NR-PLAN-ENVIRONMENT if a variable is not set
   */
  reveal<T>(value: T, subject: string): T {
    // A run folder is untrusted input, so its placeholders may read only variables whose names suggest a secret.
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
    return this.#matcher.replace(
      text,
      ({ form, cutAfter }) => `[secret:${form.label}${cutAfter ? `:${cutAfter}` : ""}]`,
    );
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

/** Returns a value without its secrets, so that it may be stored or printed. */
export type Hide = Secrets["hide"];
