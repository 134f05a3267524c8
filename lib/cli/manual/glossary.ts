/** Describes the names that the manual doesn't list. `explain` prints these entries, and the website has pages of them. */

import { ERROR_CODES, type ErrorCode } from "../../core/error-codes.ts";
import { ERROR_PAGES } from "../../core/error-pages.ts";
import { assetText } from "../../host/runtime/self.ts";
import { ENVIRONMENT } from "../../plan/environment.ts";
import { ORIGINAL_VARIABLES } from "../../plan/original-variables.ts";
import { EXIT } from "../exit-codes.ts";
import { OTHER_VARIABLES } from "../other-variables.ts";
import { CHECK_TEXTS, type CheckText, SHARED_VIOLATIONS, type ViolationText } from "./check-texts.ts";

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
  const ofChecks = Object.entries<CheckText>(CHECK_TEXTS).flatMap(([check, { catches, misses, violations = [] }]) => {
    const more = `checks#${check}`;
    const parts = violationEntries(violations, `the check ${check}`).map((entry) => ({ ...entry, more }));
    const names =
      parts.length > 0 ? [`Its rules and kinds of violation: ${listed(parts.map(({ name }) => name))}`] : [];
    const paragraphs = [catches.join(" "), "Its limits:", ...misses.map((text) => `- ${text}`), ...names];
    return [{ name: check, summary: "a check", paragraphs, more }, ...parts];
  });
  return [...ofChecks, ...violationEntries(SHARED_VIOLATIONS, "any check")];
}

function violationEntries(violations: readonly ViolationText[], owner: string): readonly Entry[] {
  const rules = [...new Set(violations.flatMap(({ rules = [] }) => rules))].map((name) => ({
    name,
    summary: `a rule of ${owner}`,
    paragraphs: violations
      .filter(({ rules }) => rules?.includes(name))
      .flatMap(({ kinds, meaning }) => [
        meaning,
        `A node that breaks this rule gets the violation ${listed(kinds, " or ")}.`,
      ]),
  }));
  const kinds = violations.flatMap(({ kinds, rules, meaning, isWarning, fields }) =>
    kinds.map((name) => ({
      name,
      summary: `${isWarning ? "a warning" : "a violation"} of ${owner}`,
      paragraphs: [
        rules ? `A node broke the rule ${listed(rules, " or ")}: ${meaning}` : meaning,
        ...(fields ? [`A known bug can match these fields: ${fields}.`] : []),
      ],
    })),
  );
  return [...rules, ...kinds];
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
