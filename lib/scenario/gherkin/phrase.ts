import type { StepNode } from "../../workloads/steps/nodes/step-node.ts";
import type { KnownTransaction } from "../../workloads/steps/wallets/transaction.ts";
import type { Cast } from "./cast.ts";
import { type Given, wrongSentence } from "./sentence.ts";
import type { Holder, Stage } from "./stage.ts";

/** The action that a Gherkin step performs during the run. */
export type Action = (stage: Stage) => Promise<unknown>;

/** A step definition, which handles all Gherkin steps that match its expression. */
export interface Phrase {
  /** The Cucumber expression that Gherkin steps are matched against. */
  readonly text: string;
  /** Set if this phrase is unsupported. The text completes "the scenario is skipped, because ...". */
  readonly skips?: string;
  /**
   * Records the nodes and wallets that a Gherkin step declares, before anything starts. Returns the step's action, if
   * it has one.
   * @throws CodedError NR-FEATURE-SENTENCE
   */
  read(cast: Cast, given: readonly Given[]): Action | undefined;
}

/** The values of a Gherkin step's parameters while the scenario is planned. */
interface Written {
  int: number;
  /** An amount of money, converted to the chain's smallest units. */
  amount: number;
  string: string;
  node: string;
  wallet: string;
  recipient: string;
  transaction: string;
  alias: string;
}

/** The values of a Gherkin step's parameters during the run. */
interface Found extends Omit<Written, "node" | "wallet" | "transaction"> {
  node: StepNode;
  wallet: Holder;
  transaction: KnownTransaction;
}

type Values<Text, Types> = Text extends `${string}{${infer Type}}${infer Rest}`
  ? [Types[Type & keyof Types], ...Values<Rest, Types>]
  : [];

/** Defines a Gherkin step that declares something, or whose action depends on what was declared before it. */
export function planning<const Text extends string>(
  text: Text,
  read: (cast: Cast, ...values: Values<Text, Written>) => Action | void,
): Phrase {
  return { text, read: (cast, given) => read(cast, ...(written(cast, given) as Values<Text, Written>)) ?? undefined };
}

/** Defines a Gherkin step that only acts on the network. */
export function acting<const Text extends string>(
  text: Text,
  act: (stage: Stage, ...values: Values<Text, Found>) => Promise<unknown>,
): Phrase {
  return {
    text,
    read(cast, given) {
      written(cast, given);
      return (stage) => act(stage, ...(given.map((one) => stage.find(one)) as Values<Text, Found>));
    },
  };
}

/** Marks step definitions that work only with `logos` nodes. */
export function onLogos(...phrases: readonly Phrase[]): Phrase[] {
  return phrases.map((phrase) => ({
    text: phrase.text,
    read(cast, given) {
      cast.needs.add("logos");
      return phrase.read(cast, given);
    },
  }));
}

/** Defines a Gherkin step that nomos-run doesn't support. Scenarios that use it are skipped. */
export function skipping(text: string, skips: string): Phrase {
  return { text, skips, read: () => undefined };
}

/** Reads a whole number that isn't negative. */
export function whole(what: string, value: string | number): number {
  if (/^\d+$/.test(String(value)) && Number.isSafeInteger(Number(value))) return Number(value);
  const hint = `Write digits only, up to ${Number.MAX_SAFE_INTEGER}.`;
  throw wrongSentence(`${what} must be a whole number from 0, not ${JSON.stringify(value)}`, hint);
}

/** Refuses a decimal number that JavaScript would round. */
export function checkExact(text: string): void {
  const digitsOf = (number: string) => number.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");
  const value = Number(text);
  // Compare whole numbers as BigInt, because JavaScript prints only the first digits of a large one.
  if (digitsOf(text) === digitsOf(String(/^[+-]?\d+$/.test(text) && Number.isInteger(value) ? BigInt(value) : value)))
    return;
  const hint = "Use fewer digits. Your own phrase gets the exact value with {biginteger} or {bigdecimal}.";
  throw wrongSentence(`${text} has too many digits and would be rounded`, hint);
}

function written(cast: Cast, given: readonly Given[]): unknown[] {
  return given.map(({ type, value, text }) => {
    if (typeof value !== "number") return value;
    const number = whole("each number of this sentence", text);
    return type === "amount" ? cast.units(number) : number;
  });
}
