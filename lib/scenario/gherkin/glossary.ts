import { inspect } from "node:util";
import {
  CucumberExpression,
  CucumberExpressionGenerator,
  ParameterType,
  ParameterTypeRegistry,
} from "@cucumber/cucumber-expressions";
import { closest, distance } from "fastest-levenshtein";
import { CodedError, errorText } from "../../core/errors.ts";
import type { Problem } from "../../plan/problem.ts";
import { isPlainObject } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { wrongUse } from "../../workloads/steps/failure.ts";
import type { FeatureTable, PhraseDefinition, Phrases } from "./own-phrases.ts";
import { PLACEHOLDER, type Sentence } from "./parse.ts";
import { checkExact, type Phrase } from "./phrase.ts";
import { CHAIN_PHRASES } from "./phrases/chain.ts";
import { CYCLE_PHRASES } from "./phrases/cycles.ts";
import { DIAGNOSTIC_PHRASES } from "./phrases/diagnostics.ts";
import { ERA_PHRASES } from "./phrases/eras.ts";
import { FEE_PHRASES } from "./phrases/fees.ts";
import { FUNDING_PHRASES } from "./phrases/funding.ts";
import { MINING_PHRASES } from "./phrases/mining.ts";
import { NODE_PHRASES } from "./phrases/nodes.ts";
import { PAYMENT_PHRASES } from "./phrases/payments.ts";
import { PROVIDER_PHRASES } from "./phrases/providers.ts";
import { SETTING_PHRASES } from "./phrases/settings.ts";
import { TIMED_RUN_PHRASES } from "./phrases/timed-run.ts";
import { TRANSACTION_PHRASES } from "./phrases/transactions.ts";
import { UNSUPPORTED_PHRASES } from "./phrases/unsupported.ts";
import { WALLET_PHRASES } from "./phrases/wallets.ts";
import { type Given, wrongSentence } from "./sentence.ts";

/** The step definitions (phrases) for the node's own feature files, by subject. */
export const PHRASES: Readonly<Record<string, readonly Phrase[]>> = {
  Settings: SETTING_PHRASES,
  Nodes: NODE_PHRASES,
  Chains: CHAIN_PHRASES,
  Wallets: WALLET_PHRASES,
  Payments: [...PAYMENT_PHRASES, ...CYCLE_PHRASES],
  Transactions: TRANSACTION_PHRASES,
  "Funding by a node": FUNDING_PHRASES,
  Fees: FEE_PHRASES,
  Blend: PROVIDER_PHRASES,
  Mining: MINING_PHRASES,
  Eras: ERA_PHRASES,
  Diagnostics: DIAGNOSTIC_PHRASES,
  "Timed runs": TIMED_RUN_PHRASES,
  "Phrases that skip their scenario": UNSUPPORTED_PHRASES,
};

/** The parameters that are names in quotes. They match as `{string}` does, and are checked before the run. */
const NAMES = ["node", "wallet", "recipient", "transaction", "alias"];
const QUOTED = [/"(?:[^"\\]|\\.)*"/, /'(?:[^'\\]|\\.)*'/];
/** A Gherkin keyword has at most this many words in any language. */
const KEYWORD_WORDS = 3;
/** A Gherkin step counts as a typo of a known phrase if it differs in at most this share of the phrase's letters. */
const TYPO_SHARE = 0.2;

export interface Match {
  readonly phrase: Phrase;
  readonly given: readonly Given[];
}

/** Finds the step definition (phrase) for a Gherkin step. The user's own definitions come before the built-in ones. */
export class Glossary {
  readonly #registry = new ParameterTypeRegistry();
  readonly #groups: readonly (readonly { phrase: Phrase; expression: CucumberExpression }[])[];
  readonly #home: string;

  /**
   * @param home the file that has the user's step definitions, or should have them
   * @throws CodedError NR-FEATURE-PHRASE
   */
  constructor(own: Phrases, home: string) {
    this.#home = home;
    for (const name of NAMES) {
      const unquoted = (text: string) => text.slice(1, -1).replace(/\\(["'])/g, "$1");
      this.#registry.defineParameterType(new ParameterType(name, QUOTED, String, unquoted, false, false));
    }
    this.#registry.defineParameterType(new ParameterType("amount", /-?\d+/, Number, Number, false, false));
    const compiled = (phrase: Phrase) => {
      try {
        return { phrase, expression: new CucumberExpression(phrase.text, this.#registry) };
      } catch (cause) {
        throw wrongPhrase(phrase.text, `is no Cucumber expression: ${errorText(cause)}`, home);
      }
    };
    const users = Object.entries(own).map(([text, definition]) => ownPhrase(text, definition, home));
    this.#groups = [users.map(compiled), Object.values(PHRASES).flat().map(compiled)];
  }

  /**
   * Returns the step definitions that match a Gherkin step. Several matches mean that the user's definitions are
   * ambiguous.
   */
  matches(text: string): readonly Match[] {
    for (const group of this.#groups) {
      const found = group.flatMap(({ phrase, expression }) => {
        const given = expression.match(text)?.map((argument) => ({
          type: argument.getParameterType().name ?? "",
          value: argument.getValue<unknown>(null),
          text: argument.group.value ?? "",
        }));
        return given ? [{ phrase, given }] : [];
      });
      if (found.length > 0) return found;
    }
    return [];
  }

  /** Returns the Cucumber expressions of all step definitions, by subject. */
  subjects(): Readonly<Record<string, readonly string[]>> {
    const own = (this.#groups[0] ?? []).map(({ phrase }) => phrase);
    const all = Object.entries({ ...(own.length > 0 && { "Your own": own }), ...PHRASES });
    return Object.fromEntries(all.map(([subject, phrases]) => [subject, phrases.map(({ text }) => text)]));
  }

  /** Returns true if a line is a known Gherkin step, with or without its keyword. */
  knowsLine(line: string): boolean {
    // Replace placeholders with a digit, which matches both a number and a quoted string.
    return [line, line.replace(PLACEHOLDER, "1")].flatMap(sentencesIn).some((text) => this.matches(text).length > 0);
  }

  /** Returns true if one of these lines differs from a known Gherkin step by only a few letters. */
  nearlyKnows(lines: readonly string[]): boolean {
    const phrases = this.#groups.flat().map(({ phrase }) => wordingOf(phrase.text));
    const isNear = (text: string, phrase: string) => {
      const most = TYPO_SHARE * phrase.length;
      return Math.abs(text.length - phrase.length) <= most && distance(text, phrase) <= most;
    };
    const sentences = lines.flatMap(sentencesIn).map(wordingOf);
    return sentences.some((text) => phrases.some((phrase) => isNear(text, phrase)));
  }

  /** Returns the hint for an unknown Gherkin step: the closest known phrase, and a step definition to paste. */
  adviceFor({ text, table, docString }: Sentence): Pick<Problem, "hint" | "toPaste"> {
    const [generated] = new CucumberExpressionGenerator(() => this.#registry.parameterTypes).generateExpressions(text);
    const source = generated?.source ?? text;
    const plain = (phrase: string) =>
      phrase.replace(new RegExp(`\\{(${NAMES.join("|")})\\}`, "g"), "{string}").replaceAll("{amount}", "{int}");
    const known = new Map(this.#groups.flat().map(({ phrase }) => [plain(phrase.text), phrase.text]));
    const values = (generated?.parameterInfos ?? []).map(({ name, count }) =>
      name === "string" ? `text${count}: string` : `${name}${count}: number`,
    );
    const last = [...(table ? ["table: FeatureTable"] : []), ...(docString === undefined ? [] : ["text: string"])];
    const nearest = known.get(closest(source, [...known.keys()]));
    return {
      hint: `The nearest phrase is: ${nearest}. To define a new one, add this to phrases in ${this.#home}:`,
      toPaste: [
        `${JSON.stringify(source)}: async (${["{ expect }: FeatureWorld", ...values, ...last].join(", ")}) => {`,
        '  throw new Error("write its steps here");',
        "},",
      ],
    };
  }
}

/**
 * Returns the possible step texts of a line: the whole line, and the line without a leading keyword of each possible
 * length.
 */
function sentencesIn(line: string): string[] {
  const words = line.trim().split(/\s+/);
  return words.slice(0, KEYWORD_WORDS + 1).map((_, i) => words.slice(i).join(" "));
}

/** Reduces a Gherkin step or a Cucumber expression to its fixed words. Each value or parameter becomes `_`. */
function wordingOf(text: string): string {
  return text.toLowerCase().replace(/["“][^"”]*["”]|'[^']*'|\{\w*\}|<[^>]*>|\b\d+\b/g, "_");
}

function ownPhrase(text: string, written: Phrases[string], home: string): Phrase {
  const definition: PhraseDefinition = typeof written === "function" ? { run: written } : written;
  const members = isPlainObject(definition) ? Object.entries(definition) : [];
  const isPart = ([key, value]: [string, unknown]) => ["plan", "run"].includes(key) && typeof value === "function";
  if (members.length === 0 || !members.every(isPart)) {
    throw wrongPhrase(
      text,
      `needs a function, or an object with the functions plan and run, not ${shown(written)}`,
      home,
    );
  }
  const { plan, run } = definition;
  return {
    text,
    read(cast, given) {
      for (const one of given) if (typeof one.value === "number") checkExact(one.text);
      const { table, docString } = cast.takeArgument();
      const last = [...(table ? [featureTable(table)] : []), ...(docString === undefined ? [] : [docString])];
      const values = [
        ...given.map(({ type, value }) => (type === "amount" ? cast.units(Number(value)) : value)),
        ...last,
      ] as never[];
      if (plan) {
        cast.build((scenario) => {
          const result = plan(scenario, ...values);
          const promised = result instanceof Promise ? stateOf(result) : undefined;
          checkWritten(text, promised?.replaceAll("'", "") ?? result, wrongSentence);
          // Accept an async function that has no `await`. Its promise can look pending, although it has done its work.
          const onlyReturns = plan.constructor.name === "AsyncFunction" && !/\bawait\b/.test(String(plan));
          if (promised === "<pending>" && !onlyReturns) {
            const message = "a phrase's plan function can't use await, because the scenario is built synchronously";
            throw wrongSentence(message, "Await the value at the top of the project file.");
          }
        });
      }
      if (!run) return undefined;
      return async (stage) => {
        const found = given.map((one) => (one.type === "wallet" ? stage.wallet(String(one.value)) : stage.find(one)));
        checkWritten(text, await run(stage.world, ...([...found, ...last] as never[])), wrongUse);
      };
    },
  };
}

/** Returns `<pending>`, or the promise's quoted value if that is one word. Only `inspect` shows it synchronously. */
function stateOf(promise: Promise<unknown>): string | undefined {
  return /^Promise \{\s*(<pending>|'\w+')/.exec(inspect(promise, { colors: false }))?.[1];
}

/** Rejects the results "pending" and "skipped", which in cucumber-js mean that a step has tested nothing. */
function checkWritten(text: string, result: unknown, error: typeof wrongUse): void {
  if (result !== "pending" && result !== "skipped") return;
  const hint =
    "Implement the phrase, or skip the scenarios that use it with { plan: (scenario) => scenario.skip(REASON) }.";
  throw error(`the phrase ${JSON.stringify(text)} returned "${result}", so its scenario can't pass`, hint);
}

function featureTable(table: readonly (readonly string[])[]): FeatureTable {
  const raw = () => table.map((row) => [...row]);
  const [header = []] = table;
  const rows = () => raw().slice(1);
  return {
    raw,
    rows,
    hashes() {
      const twice = header.find((key, i) => header.indexOf(key) < i);
      if (twice) throw wrongSentence(`two columns of the table are named ${twice}`, "Rename one, or use rows().");
      return rows().map((row) => Object.fromEntries(header.map((key, i) => [key, row[i] ?? ""])));
    },
  };
}

function wrongPhrase(text: string, what: string, at: string): CodedError {
  const hint = 'Write a phrase as "node {node} has {int} friends": async ({ expect }, node, count) => { ... }.';
  return new CodedError("NR-FEATURE-PHRASE", `the phrase ${JSON.stringify(text)} ${what}`, { at, hint });
}
