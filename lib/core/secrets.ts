import { CodedError } from "./errors.ts";
import { DISTINCT_LENGTH, ordinaryHider } from "./ordinary-secrets.ts";
import { inParts, inTexts, PIECE, withoutUrlPasswords } from "./redaction.ts";
import { type Form, formsOf, SecretMatcher } from "./secret-matcher.ts";
import {
  isCommonplace,
  isOrdinary,
  mayBePassphrase,
  maySuggestSecret,
  secretParts,
  secretVariables,
  type Variables,
} from "./secret-variables.ts";
import { type NamedSecret, STRING, secretsInCode, secretsOfSetting, settingsIn } from "./written-secrets.ts";

/** `[secret:NAME]`, with the encoding if there is one, and with a length if the text was cut: `[secret:NAME:url:20]`. */
export const PLACEHOLDER = /\[secret:(\w+)(?::([a-z]\w*))?(?::(\d+))?\]/g;

/** Short hexadecimal values occur by chance within the ids of blocks and transactions. */
const SHORT_HEX = /^[\da-f]{1,11}$/;

/** One way to write the secret of a variable. */
interface LabelledForm extends Form {
  /** The variable and the encoding, as a placeholder has them. */
  readonly label: string;
}

/** A shorter password, such as `postgres`, may also be a name in the code, which must still run. */
const PHRASE_LENGTH = 12;

/**
 * The secrets of an environment and of its scenarios, and the filter for everything that is stored or printed. Each
 * secret is replaced by a placeholder that names its variable, so that a recorded plan can be completed again wherever
 * the variable is set.
 */
export class Secrets {
  /** The variables that count as secrets, with their values. */
  readonly variables: Readonly<Record<string, string>>;
  /** The texts that are distinct enough to be masked in any file. */
  readonly forms: readonly LabelledForm[];
  readonly #env: Variables;
  readonly #matcher: SecretMatcher<LabelledForm>;
  readonly #hideOrdinary: <T>(value: T) => T;

  /** @param more further secrets, whatever their names. A name that another value has gets a number: `KEY_2`. */
  constructor(env: Variables, more: Iterable<NamedSecret> = []) {
    this.#env = env;
    const variables = { ...secretVariables(env) };
    for (const [name, value] of more) {
      if (env[name] !== value && Object.values(variables).includes(value)) continue;
      let free = name;
      for (let n = 2; (variables[free] || env[free] || value) !== value; n++) free = `${name}_${n}`;
      variables[free] = value;
    }
    this.variables = variables;
    // Sorted, so that a value in two variables always gets the same placeholder. A whole value comes before a part.
    const forms = Object.keys(variables)
      .sort()
      .flatMap((name) => labelledForms(name, variables[name] ?? ""))
      .sort((a, b) => Number(a.label.includes(":")) - Number(b.label.includes(":")));
    const { ordinary = [], distinct = [] } = Object.groupBy(forms, ({ text }) =>
      isOrdinary(text) ? "ordinary" : "distinct",
    );
    const words = ordinary.filter(({ text }) => text.length >= DISTINCT_LENGTH && !isCommonplace(text));
    this.forms = [...distinct, ...words];
    this.#matcher = new SecretMatcher(distinct, PLACEHOLDER);
    this.#hideOrdinary = ordinaryHider(ordinary, PLACEHOLDER);
  }

  get isEmpty(): boolean {
    return Object.keys(this.variables).length === 0;
  }

  /** Adds the variables that this code names and that may be secrets, and the secrets that it spells out. */
  withCode(texts: readonly string[]): Secrets {
    const names = wordsOf(texts);
    const taken = secretVariables(this.#env, (name) => names.has(name));
    return this.with([...Object.entries(taken), ...texts.flatMap(secretsInCode)]);
  }

  /** Adds the variables whose values this data holds and that may be secrets, and the secrets that it spells out. */
  withData(data: unknown): Secrets {
    const settings = settingsIn(data);
    // A seed is public, and a stored run can't be judged without it.
    const holds = (value: string) => settings.some(([key, text]) => key !== "seed" && text.includes(value));
    // A program gets these texts as its variables and arguments.
    const passedOn = new Set(settings.flatMap(([key, text]) => (key === key.toUpperCase() ? text : [])));
    const phrases = Object.entries(this.#env).flatMap(([name, value = ""]): NamedSecret[] =>
      passedOn.has(value) && mayBePassphrase(name, value) ? [[name, value]] : [],
    );
    const known = this.with([...Object.entries(secretVariables(this.#env, (_, value) => holds(value))), ...phrases]);
    return known.with(settings.flatMap(([key, text]) => secretsOfSetting(key, known.#hideDistinct(text))));
  }

  /** Returns the secret variables of the environment that this code names. */
  namedIn(texts: readonly string[]): string[] {
    const names = wordsOf(texts);
    return Object.keys(this.variables)
      .filter((name) => names.has(name) && this.#env[name] === this.variables[name])
      .sort();
  }

  /** Adds the variables that the placeholders of a stored value name, so that they are hidden again. */
  withNamedBy(stored: unknown): Secrets {
    const named = hiddenVariables(stored).map((name): NamedSecret => [name, this.#valueOf(name)]);
    return this.with(named.filter(([, value]) => value !== ""));
  }

  /** Adds secrets. Returns the same object if it has them all. */
  with(more: readonly NamedSecret[]): Secrets {
    const known = new Set(Object.values(this.variables));
    if (more.every(([, value]) => known.has(value))) return this;
    return new Secrets(this.#env, [...Object.entries(this.variables), ...more]);
  }

  /** Replaces the secrets in a text or a JSON value, and the passwords of URLs. Returns the same value if it has none. */
  readonly hide = <T>(value: T): T => this.#hideOrdinary(inTexts(value, (text) => this.hideInDocument(text)));

  /** Like `hide`, for a text that a program will parse. Ordinary secrets stay, because they may be part of its syntax. */
  hideInDocument(text: string): string {
    return withoutUrlPasswords(this.#hideDistinct(text));
  }

  /** Like `hide`, for a user's file and the secrets that it spells out. A URL's login stays if it is only a template. */
  hideInFile(name: string, text: string): string {
    const known = this.withData({ [name]: text.trim() });
    return known.#hideOrdinary(known.#hideDistinct(text));
  }

  /** Like `hideInFile`, for code. An ordinary secret counts only in strings, and a short one only if this code calls it a secret. */
  hideInCode(code: string): string {
    const words = Object.entries(this.variables).filter(
      ([, value]) => isOrdinary(value) && value.length >= PHRASE_LENGTH && !isCommonplace(value),
    );
    const written = new Secrets({}, [...words, ...secretsInCode(code)]);
    const distinct = this.withCode([code]).#hideDistinct(code);
    return written.isEmpty ? distinct : distinct.replace(STRING, (string) => written.#hideOrdinary(string));
  }

  #hideDistinct(text: string): string {
    return this.#matcher.replace(
      text,
      ({ form, cutAfter }) => `[secret:${form.label}${cutAfter ? `:${cutAfter}` : ""}]`,
    );
  }

  /**
   * Replaces the placeholders in all strings of a value by their secrets.
   * @param subject the value in words, such as `the run's plan`
   * @throws CodedError NR-PLAN-ENVIRONMENT if a variable is not set
   */
  reveal<T>(value: T, subject: string): T {
    const names = hiddenVariables(value);
    if (names.length === 0) return value;
    this.require(names, subject);
    const secretOf = (_: string, name: string, encoding = "", length?: string) =>
      (encodingsOf(this.#valueOf(name)).get(encoding) ?? "").slice(
        0,
        length === undefined ? undefined : Number(length),
      );
    const inText = (text: string) => text.replace(PLACEHOLDER, secretOf);
    const visit = (part: unknown): unknown => {
      if (typeof part !== "string") return typeof part === "object" && part ? inParts(part, visit, inText) : part;
      const [, number] = /^\[secret:(\w+):number\]$/.exec(part) ?? [];
      return number === undefined ? inText(part) : Number(this.#valueOf(number));
    };
    return visit(value) as T;
  }

  /** @throws CodedError NR-PLAN-ENVIRONMENT if one of these secrets is not set */
  require(names: readonly string[], subject: string): void {
    const missing = names.filter((name) => this.#valueOf(name) === "");
    if (missing.length === 0) return;
    const needs =
      missing.length === 1 ? `variable ${missing[0]}, which is` : `variables ${missing.join(", ")}, which are`;
    throw new CodedError("NR-PLAN-ENVIRONMENT", `${subject} needs the ${needs} not set`, {
      hint: `Secrets are never recorded. Set ${missing.join(" and ")} as in the original run.`,
    });
  }

  /** A run folder is untrusted input, so its placeholders may read only variables that would be hidden again. */
  #valueOf(name: string): string {
    const value = this.#env[name] ?? "";
    const isSecret = maySuggestSecret(name) || mayBePassphrase(name, value) || this.variables[name] === value;
    return isSecret || name in secretVariables({ [name]: value }, () => true) ? value : "";
  }
}

function wordsOf(texts: readonly string[]): ReadonlySet<string> {
  return new Set(texts.flatMap((text) => text.match(/\w+/g) ?? []));
}

/** Returns the ways to write a variable's value and each secret within it, by the name of their encoding. */
function encodingsOf(value: string): ReadonlyMap<string, string> {
  const parts = secretParts(value).flatMap((part, i) =>
    usefulForms(part).map(([encoding, text]) => [`part${i + 1}${encoding && `_${encoding}`}`, text] as const),
  );
  return new Map([...formsOf(value), ...parts]);
}

/** Leaves out the forms that occur by chance: short pieces, and what an ordinary secret turns into as numbers. */
function usefulForms(secret: string): readonly (readonly [encoding: string, text: string])[] {
  if (isCommonplace(secret)) return [["", secret]];
  return [...formsOf(secret)].filter(([encoding, text]) =>
    /^(numbers|hex)/.test(encoding)
      ? secret.length >= DISTINCT_LENGTH && !/^\d{1,11}$/.test(secret)
      : !PIECE.test(encoding) || !isOrdinary(text) || text === secret.trim(),
  );
}

function labelledForms(name: string, value: string): readonly LabelledForm[] {
  const useful = new Set(usefulForms(value).map(([encoding]) => encoding));
  const encodings = [...encodingsOf(value)].filter(([one]) => useful.has(one) || one.startsWith("part"));
  return encodings
    .filter(([, text], i) => encodings.findIndex(([, first]) => first === text) === i)
    .map(([encoding, text]) => ({
      text,
      label: encoding === "" ? name : `${name}:${encoding}`,
      notBeside: SHORT_HEX.test(text) ? /[\da-f]/ : undefined,
    }));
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
