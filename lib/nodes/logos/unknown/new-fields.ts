/**
 * Follows a build whose deployment file has gained or renamed a few fields. The build names such a field in its refusal,
 * and its executable contains the text of its own deployment file, which shows the field's place and value.
 */

import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { CodedError } from "../../../core/errors.ts";
import type { Json } from "../../../model/json.ts";
import { isObject, merge } from "../../merge.ts";
import type { Definition } from "../files/definition.ts";
import { DEPLOYMENT_FILE } from "../files/files.ts";
import { entriesOf, parseYaml, withValues, writeYaml } from "./document.ts";

type Mapping = { readonly [key: string]: Json };

export interface NewField {
  readonly key: string;
  /** The value in the build's own file. */
  readonly value: Json;
  /** The field belongs into each mapping that has all these keys. */
  readonly beside: readonly string[];
  /** The field's earlier name. The value that the run gives to that name then replaces the build's. */
  readonly was?: string;
}

/** A build with more differences has a new format, in which the same names may mean other things. */
const MOST_FIELDS = 8;

/**
 * Finds the fields with which a program accepts a deployment file. Returns null if there are none. It never drops a
 * field, because the build might then ignore a value that the scenario sets.
 * @param refusalOf returns the program's refusal of the files with these fields, or null
 */
export async function findNewFields(
  executable: string,
  deployment: string,
  refusalOf: (fields: readonly NewField[]) => Promise<string | null>,
): Promise<readonly NewField[] | null> {
  let bytes: Buffer | undefined;
  let fields: NewField[] = [];
  // A new field of the header would change the id of the genesis, which the run computes.
  const document = withValues(parseYaml(deployment, "the deployment file"), { header: null });
  const ours = entriesOf([document]).flatMap(([, one]) => (isObject(one) ? [one] : []));
  for (let round = 0; round <= MOST_FIELDS; round++) {
    const refusal = await refusalOf(fields);
    if (refusal === null) return fields;
    const [, missing, unknown] =
      /missing field `(\w+)`|(?:unknown field `|Unrecognized fields.*?[".])(\w+)[`"]/.exec(refusal) ?? [];
    if (missing === undefined && unknown === undefined) return null;
    const text = (bytes ??= await readFile(executable));
    const field = missing ? addedField(missing, ours, text) : renamedField(unknown ?? "", ours, text);
    // A field that has moved got the build's value in its new place, instead of the run's.
    if (!field || fields.some(({ key }) => key === field.was)) return null;
    // A renamed field first shows as a missing one.
    fields = [...fields.filter(({ key, was }) => was || !field.was || key !== field.key), field];
  }
  return null;
}

function addedField(key: string, ours: readonly Mapping[], executable: Buffer): NewField | undefined {
  const pair = closestPair(
    ours.filter((one) => !(key in one)),
    mappingsWith(key, executable),
  );
  return pair && { key, value: pair.theirs[key] ?? null, beside: pair.shared };
}

/**
 * A name counts as changed only if its mapping has lost no other key, and has gained one with the same value. A field
 * with another value may have another unit or meaning.
 */
function renamedField(was: string, ours: readonly Mapping[], executable: Buffer): NewField | undefined {
  const holders = ours.filter((one) => was in one);
  const theirs = [...new Set(holders.flatMap(Object.keys))].flatMap((key) => mappingsWith(key, executable));
  const pair = closestPair(
    holders,
    theirs.filter((one) => !(was in one)),
  );
  if (!pair || Object.keys(pair.ours).length !== pair.shared.length + 1) return undefined;
  const [key, ...others] = Object.keys(pair.theirs).filter((one) => !(one in pair.ours));
  if (key === undefined || others.length > 0) return undefined;
  const value = pair.theirs[key] ?? null;
  return isDeepStrictEqual(value, pair.ours[was]) ? { key, value, beside: pair.shared, was } : undefined;
}

/** Returns the two mappings that share the most keys. */
function closestPair(ours: readonly Mapping[], theirs: readonly Mapping[]) {
  return ours
    .flatMap((one) =>
      theirs.map((other) => ({ ours: one, theirs: other, shared: Object.keys(one).filter((key) => key in other) })),
    )
    .filter(({ shared }) => shared.length > 0)
    .sort((a, b) => b.shared.length - a.shared.length)[0];
}

/** More bytes than a deployment file has on either side of a key. */
const REACH = 65_536;

/** Returns each YAML mapping with this key among the texts of an executable. */
function mappingsWith(key: string, executable: Buffer): Mapping[] {
  const found: Mapping[] = [];
  for (let at = executable.indexOf(`${key}:`); at >= 0; at = executable.indexOf(`${key}:`, at + 1)) {
    const before = executable.toString("latin1", Math.max(0, at - REACH), at).split("\n");
    const indent = before.pop() ?? "";
    if (!/^ *(- )?$/.test(indent)) continue;
    const after = executable.toString("latin1", at, at + REACH).split("\n");
    const inside = new RegExp(`^( *(#.*)?$| {${indent.length}}([ -]|\\w+:( |$)))`);
    const all = [...before, ...after.with(0, indent + after[0])];
    const start = all.findLastIndex((line, index) => index <= before.length && !inside.test(line));
    const end = all.findIndex((line, index) => index > before.length && !inside.test(line));
    // The first key of a list's item stands on the line of its dash.
    const first = all[start]?.replace(/^( *)- /, "$1  ") ?? "";
    const lines = [inside.test(first) ? first : "", ...all.slice(start + 1, end < 0 ? undefined : end)];
    try {
      const mapping = parseYaml(lines.join("\n"), "a text of the executable");
      if (isObject(mapping) && key in mapping) found.push(mapping);
    } catch (thrown) {
      // Most texts of an executable aren't YAML.
      if (!(thrown instanceof CodedError)) throw thrown;
    }
  }
  return found;
}

/** Returns a definition whose deployment file has these fields. */
export function withNewFields({ dialect, define }: Definition, fields: readonly NewField[]): Definition {
  const amend = (value: Json): Json => {
    if (Array.isArray(value)) return value.map(amend);
    if (!isObject(value)) return value;
    const mapping = Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, amend(inner)]));
    for (const { key, value: theirs, beside, was = key } of fields) {
      if (!beside.every((other) => other in value)) continue;
      // The plan's patch may set the field under its new name.
      const amended = merge(was === key ? theirs : (mapping[was] ?? theirs), mapping[key]);
      delete mapping[was];
      mapping[key] = amended;
    }
    return mapping;
  };
  return {
    dialect,
    async define(plan, binding) {
      const chain = await define(plan, binding);
      const content = writeYaml(amend(parseYaml(chain.deployment, "the deployment file")));
      const filesOf = (node: string, patch?: Json) =>
        chain.filesOf(node, patch).map((file) => (file.path === DEPLOYMENT_FILE ? { ...file, content } : file));
      return { ...chain, deployment: content, filesOf };
    },
  };
}

/** Names the files that an untried build accepts. */
export function describeFiles(release: string, fields: readonly NewField[] = []): string {
  const each = fields.map(({ key, value, was }) => (was ? `${key} for ${was}` : `${key}: ${JSON.stringify(value)}`));
  return `the files of ${release}${each.length > 0 ? ` (with ${each.join(", ")})` : ""}`;
}
