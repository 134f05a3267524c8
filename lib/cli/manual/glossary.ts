/** Describes the names that the manual doesn't list. `explain` prints these entries, and the website has pages of them. */

import { ERROR_CODES, type ErrorCode } from "../../core/error-codes.ts";
import { ERROR_PAGES } from "../../core/error-pages.ts";
import { SHARED_RULES } from "../../expectations/all-rules.ts";
import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { assetText } from "../../host/runtime/self.ts";
import type { Rules } from "../../model/rule.ts";
import { ENVIRONMENT } from "../../plan/environment.ts";
import { ORIGINAL_VARIABLES } from "../../plan/original-variables.ts";
import { EXIT } from "../exit-codes.ts";
import { OTHER_VARIABLES } from "../other-variables.ts";
import { CHECK_TEXTS } from "./check-texts.ts";

export interface Entry {
  readonly name: string;
  /** Further names that stand for the same thing. */
  readonly aliases?: readonly string[];
  /** One line that says what the name stands for. */
  readonly summary: string;
  /** Text in Markdown. A paragraph that begins with `- ` is an item of a list. */
  readonly paragraphs: readonly string[];
  /** The argument with which `docs` prints more. */
  readonly more?: string;
}

/** The topics, by the word with which `explain` lists each. One name may have several entries. */
export const GLOSSARY = {
  errors: { title: "Error codes", entries: errorEntries },
  checks: { title: "Checks, rules and violations", entries: checkEntries },
  events: { title: "Events and their fields", entries: eventEntries },
  variables: { title: "Environment variables", entries: variableEntries },
  misbehaviours: { title: "Misbehaviours of the embedded node", entries: misbehaviourEntries },
} as const satisfies Record<string, { title: string; entries(): readonly Entry[] }>;

export function allEntries(): readonly Entry[] {
  return Object.values(GLOSSARY).flatMap(({ entries }) => entries());
}

/** Leaves out the punctuation, quotes and brackets around a pasted name. */
export const bareName = (written: string) => /[\w-](.*\w)?/s.exec(written)?.[0] ?? written;

/** Returns the entries of a name in any case. An error code may lack its prefix. */
export function entriesNamed(written: string, entries: readonly Entry[]): readonly Entry[] {
  const wanted = bareName(written).toLowerCase();
  const isWanted = (name: string) => [wanted, `nr-${wanted}`].includes(name.toLowerCase());
  return entries.filter(({ name, aliases = [] }) => [name, ...aliases].some(isWanted));
}

function errorEntries(): readonly Entry[] {
  return (Object.keys(ERROR_CODES) as ErrorCode[]).map((code) => ({
    name: code,
    summary: `${ERROR_CODES[code].title} (exit code ${EXIT[ERROR_CODES[code].class]})`,
    paragraphs: [ERROR_PAGES[code] ?? "The error's message says where it happened and what to do."],
  }));
}

function checkEntries(): readonly Entry[] {
  const ofChecks = Object.entries(CHECK_TEXTS).flatMap(([check, { catches, misses }]) => {
    const more = `checks#${check}`;
    const { rules = {} } = BUILT_IN_EXPECTATIONS.get(check) ?? {};
    const parts = violationEntries(rules, `the check ${check}`).map((entry) => ({ ...entry, more }));
    const names =
      parts.length > 0 ? [`Its rules and kinds of violation: ${listed(parts.map(({ name }) => name))}`] : [];
    const paragraphs = [catches.join(" "), "Its limits:", ...misses.map((text) => `- ${text}`), ...names];
    return [{ name: check, summary: "a check", paragraphs, more }, ...parts];
  });
  return [...ofChecks, ...violationEntries(SHARED_RULES, "any check")];
}

function violationEntries(rules: Rules, owner: string): readonly Entry[] {
  const all = Object.entries(rules).map(([id, rule]) => ({ id, ...rule }));
  const ofChain = [...new Set(all.flatMap(({ partOf = [] }) => partOf))].map((name) => {
    const parts = all.filter(({ partOf }) => partOf?.includes(name));
    const paragraphs = [...Map.groupBy(parts, ({ explanation }) => explanation)].flatMap(([explanation, alike]) => {
      const ids = alike.map(({ id }) => id);
      return [explanation, `A node that breaks this rule gets the violation ${listed(ids, " or ")}.`];
    });
    return { name, summary: `a rule of ${owner}`, paragraphs };
  });
  const kinds = all.map(({ id, partOf, explanation, isWarning, fields }) => ({
    name: id,
    summary: `${isWarning ? "a warning" : "a violation"} of ${owner}`,
    paragraphs: [
      partOf ? `A node broke the rule ${listed(partOf, " or ")}: ${explanation}` : explanation,
      ...(fields ? [`A known bug can match these fields: ${fields}.`] : []),
    ],
  }));
  return [...ofChain, ...kinds];
}

function variableEntries(): readonly Entry[] {
  return [
    ...ENVIRONMENT.map(({ name, names, formerName, meaning, form }) => ({
      name,
      aliases: names,
      summary: meaning,
      paragraphs: [`Valid values: ${form}.`, ...(formerName ? [`Its former name \`${formerName}\` still works.`] : [])],
    })),
    ...OTHER_VARIABLES.map(({ name, meaning }) => ({ name, summary: meaning, paragraphs: [] })),
    ...ORIGINAL_VARIABLES.map(({ name, fate, advice }) => ({
      name,
      summary: `a variable of the Rust framework (${fate})`,
      paragraphs: [advice],
    })),
  ];
}

function eventEntries(): readonly Entry[] {
  return variantsOf("event", "type", ["v", "seq", "t"]).map(({ name, description, fields }) => ({
    name,
    summary: "an event",
    paragraphs: [description, ...fields],
    more: "assets/schemas/event.schema.json",
  }));
}

function misbehaviourEntries(): readonly Entry[] {
  return variantsOf("misbehaviour", "kind", []).map(({ name, description, fields }) => ({
    name,
    summary: "a misbehaviour of the embedded node",
    paragraphs: [description, ...fields],
    more: "checks#make-a-node-misbehave",
  }));
}

/** The part of a JSON schema that the glossary reads. */
interface Variant {
  readonly description: string;
  readonly required: readonly string[];
  readonly properties: Readonly<Record<string, { readonly const?: string; readonly description?: string }>>;
}

/**
 * Reads the variants of a schema, whose descriptions scripts/generate.ts has taken from the comments in the code.
 * @param key the field that names the variant
 * @param shared the fields that every variant has
 */
function variantsOf(schema: string, key: string, shared: readonly string[]) {
  const { oneOf } = JSON.parse(assetText(`schemas/${schema}.schema.json`)) as { oneOf: readonly Variant[] };
  return oneOf.map(({ description, required, properties }) => ({
    name: properties[key]?.const ?? "",
    description,
    fields: Object.entries(properties)
      .filter(([field]) => field !== key && !shared.includes(field))
      .map(([field, { description: text }]) => {
        return `- \`${field}\`${required.includes(field) ? "" : " (optional)"}${text ? `: ${text}` : ""}`;
      }),
  }));
}

function listed(names: readonly string[], separator = ", "): string {
  return names.map((name) => `\`${name}\``).join(separator);
}
