/**
 * Finds what always holds for each field of the sampled answers, as Daikon does for variables. It knows no field's
 * meaning. A fact must be the same in every run of a healthy build, so it never quotes what chance decides.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import type { Fact } from "../observed.ts";
import { AnswerTables, type KnownIds, type Row, type Table } from "./answer-tables.ts";
import { FIELD_SEPARATOR, type Scalar, type Snapshot } from "./answers.ts";

const MIN_ROWS = 4;
/** A field with up to this many values has them listed. With more, chance can't explain a steady offset or course. */
const FEW_VALUES = 4;
/** A relation may fail once for this many different values, because a node's services learn of a block in turn. */
const VALUES_PER_EXCEPTION = 12;
/** An order needs this many different pairs of neighbours, and this share of them must keep it. */
const MIN_PAIRS = 12;
const ORDERED_SHARE = 0.9;
/** A list is unordered below this share. In between, chance would decide, so it gets no fact. */
const UNORDERED_SHARE = 0.7;
/** Only a number from this size on has a steady count of digits, and never equals a reference by chance. */
const LARGE = 1e9;
const SHOWN_CHARACTERS = 60;

/** The values of one field, or of something that it may be related to, in the rows that have the field. */
type Column = readonly (Scalar | undefined)[];
type Candidates = readonly (readonly [name: string, column: Column])[];
type NearCandidates = (field: string) => Candidates;

export function relationsIn(snapshots: readonly Snapshot[], known: KnownIds): Fact[] {
  const { tables, lists, namesOf } = new AnswerTables(snapshots, known);
  const facts: Fact[] = [];
  const add = (topic: Fact["topic"], subject: string, value: string | undefined) => {
    if (value !== undefined) facts.push({ topic, subject: subject.trim(), value });
  };
  const requests = [...tables.values()].filter(({ hasItems }) => !hasItems);
  for (const table of tables.values()) {
    // Most fields of a table are in the same rows, and reading all their columns for each field takes seconds.
    const nearByRows = new Map<string, NearCandidates>();
    const places = new Map(table.rows.map((row, i) => [row, i]));
    const nearOf = (rows: readonly Row[]) =>
      getOrMake(nearByRows, rows.map((row) => places.get(row)).join(), () => nearCandidates(rows, known));
    for (const field of fieldsOf(table.rows)) {
      const subject = `${table.name} ${field}`;
      const all = table.rows.filter(({ fields }) => fields.has(field));
      if (all.length >= MIN_ROWS) add("value", subject, listedValues(all, field, known));
      const rows = all.filter(({ fields }) => fields.get(field) !== null);
      if (rows.length === 0 && all.length >= MIN_ROWS) add("relation", subject, "is null");
      if (rows.length < MIN_ROWS) continue;
      const values = columnOf(rows, field);
      const isConstant = byNode(rows, field).every(([, own]) => new Set(own).size === 1);
      const relation = isConstant
        ? constantRelation(rows, values)
        : (relationTo(nearOf(rows)(field), values, known) ??
          equalityTo(table.hasItems ? [] : otherAnswers(rows, table, requests), values) ??
          kindOfIds(values, field, known, namesOf) ??
          courseOf(rows, field, table));
      add("relation", subject, relation);
      if (isConstant) add("relation", `${subject} across nodes`, agreementOf(rows, field));
    }
  }
  for (const [subject, samples] of lists) add("relation", `${subject} order`, orderOf(samples, known));
  return facts;
}

const fieldsOf = (rows: readonly Row[]) => [...new Set(rows.flatMap(({ fields }) => [...fields.keys()]))].sort();
const columnOf = (rows: readonly Row[], field: string): Column => rows.map(({ fields }) => fields.get(field));
const blockOf = (value: Scalar | undefined, known: KnownIds) =>
  typeof value === "string" ? known.block(value) : undefined;

function byNode(rows: readonly Row[], field: string): (readonly [node: string, values: Column])[] {
  const groups = [...Map.groupBy(rows, ({ snapshot }) => snapshot.node)];
  return groups.map(([node, own]) => [node, columnOf(own, field)] as const).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Lists the values of a field that has few, and each of them often. */
function listedValues(rows: readonly Row[], field: string, known: KnownIds): string | undefined {
  const counts = Map.groupBy(columnOf(rows, field), (value) => value);
  if (counts.size > FEW_VALUES) return undefined;
  if ([...counts].some(([value, same]) => same.length < MIN_ROWS || blockOf(value, known))) return undefined;
  const listed = (values: Column) => [...new Set(values.map(shown))].sort().join(FIELD_SEPARATOR);
  const nodes = byNode(rows, field).map(([node, values]) => ({ node, text: listed(values) }));
  const isPerNode = nodes.length === counts.size && new Set(nodes.map(({ text }) => text)).size > 1;
  return isPerNode ? nodes.map(({ node, text }) => `${text} on ${node}`).join("; ") : listed([...counts.keys()]);
}

/** Shortens ids, and hides hosts, because each run has its own. */
function shown(value: Scalar | undefined): string {
  if (typeof value !== "string") return String(value);
  const plain = value.replaceAll(/\d+(\.\d+){3}/g, "HOST").replaceAll(/(\w{12})\w{28,}/g, "$1…");
  return JSON.stringify(plain.slice(0, SHOWN_CHARACTERS));
}

function references(rows: readonly Row[]): Candidates {
  const snapshots = [...new Set(rows.map(({ snapshot }) => snapshot))];
  const names = new Set(snapshots.flatMap((snapshot) => Object.keys(snapshot.references)));
  return [...names].map((name) => [name, rows.map(({ snapshot }) => snapshot.references[name])]);
}

/** A constant that chance decides, such as the slot of a message, can still be compared between the nodes. */
function agreementOf(rows: readonly Row[], field: string): string | undefined {
  if (byNode(rows, field).length < 2) return undefined;
  return new Set(columnOf(rows, field)).size === 1 ? "is the same" : "differs";
}

/** A large constant, such as the time of the genesis, may be another in each run. */
function constantRelation(rows: readonly Row[], values: Column): string {
  const isLarge = values.every((value) => typeof value === "number" && value >= LARGE);
  return (isLarge && equalityTo(references(rows), values)) || "is constant";
}

/** Returns the references, the other fields of the same rows, and the properties of the blocks that those name. */
function nearCandidates(rows: readonly Row[], known: KnownIds): NearCandidates {
  const given = references(rows);
  const fields = fieldsOf(rows).map((name) => [name, columnOf(rows, name)] as const);
  const ofBlocks = fields.map(([name, column]): Candidates => {
    if (!column.some((id) => blockOf(id, known))) return [];
    const blocks = column.map((id) => blockOf(id, known));
    return [
      [`the slot of ${name}`, blocks.map((block) => block?.slot)],
      [`the height of ${name}`, blocks.map((block) => block?.height)],
      [`the number of transactions in ${name}`, blocks.map((block) => block?.txs.length)],
      [`the first transaction in ${name}`, blocks.map((block) => block?.txs[0])],
      [`the last transaction in ${name}`, blocks.map((block) => block?.txs.at(-1))],
    ];
  });
  return (field) => {
    const own = fields.findIndex(([name]) => name === field);
    return [...given, ...ofBlocks.toSpliced(own, 1).flat(), ...fields.toSpliced(own, 1)];
  };
}

/** Returns the fields of the other answers in the same snapshots. */
function otherAnswers(rows: readonly Row[], own: Table, requests: readonly Table[]): Candidates {
  return requests.flatMap((table) => {
    if (table === own) return [];
    const at = new Map(table.rows.map(({ snapshot, fields }) => [snapshot, fields]));
    const beside = rows.map(({ snapshot }) => at.get(snapshot));
    return fieldsOf(table.rows).map(
      (field) => [`${table.name} ${field}`.trim(), beside.map((one) => one?.get(field))] as const,
    );
  });
}

/** Returns a function that tells whether a test holds for the values, but for the few exceptions that they may have. */
function alwaysIn(values: Column): (holds: (i: number) => boolean) => boolean {
  const allowed = Math.floor(new Set(values).size / VALUES_PER_EXCEPTION);
  return (holds) => {
    let exceptions = 0;
    return values.every((_, i) => holds(i) || ++exceptions <= allowed);
  };
}

function equalityTo(candidates: Candidates, values: Column): string | undefined {
  const always = alwaysIn(values);
  const [name] = candidates.find(([, column]) => always((i) => column[i] === values[i])) ?? [];
  return name && `equals ${name}`;
}

/** Finds a candidate that the values equal, or else the one from which they have the smallest steady distance. */
function relationTo(candidates: Candidates, values: Column, known: KnownIds): string | undefined {
  const equality = equalityTo(candidates, values);
  if (equality || new Set(values).size <= FEW_VALUES) return equality;
  const areBlocks = values.some((value) => blockOf(value, known));
  const measure = (value: Scalar | undefined) =>
    areBlocks ? (blockOf(value, known)?.height ?? NaN) : typeof value === "number" ? value : NaN;
  const always = alwaysIn(values);
  const steady = (combine: (mine: number, theirs: number) => number) =>
    candidates.flatMap(([name, column]) => {
      const at = (i: number) => combine(measure(values[i]), measure(column[i]));
      // One of the two rows may be an exception.
      const by = [at(0), at(values.length - 1)].find((one) => Number.isFinite(one) && always((i) => at(i) === one));
      return by === undefined ? [] : { name, by };
    });
  const [offset] = steady((mine, theirs) => mine - theirs).sort((a, b) => Math.abs(a.by) - Math.abs(b.by));
  if (offset) return `is ${Math.abs(offset.by)} ${offset.by < 0 ? "below" : "above"} ${offset.name}`;
  const [factor] = steady((mine, theirs) => mine / theirs);
  return factor && `is ${factor.by} times ${factor.name}`;
}

/** Tells what texts stand for: blocks, transactions, or the values of a field with another name. */
function kindOfIds(values: Column, field: string, known: KnownIds, namesOf: AnswerTables["namesOf"]) {
  if (!values.every((value) => typeof value === "string")) return undefined;
  const always = alwaysIn(values);
  if (always((i) => known.block(values[i] ?? "") !== undefined)) return "is a block";
  if (always((i) => known.turnOf(values[i] ?? "") !== undefined)) return "is a transaction";
  // What else is at the end of a list is a matter of chance. The facts about its items tell more.
  if (/(^|\.)(first|last)$/.test(field)) return undefined;
  const names = new Set(values.flatMap((value) => [...(namesOf.get(value) ?? [])]));
  const [other] = [...names]
    .filter(
      (name) => !field.split(".").includes(name) && always((i) => namesOf.get(values[i] ?? "")?.has(name) === true),
    )
    .sort();
  return other && `occurs as ${other} too`;
}

function courseOf(rows: readonly Row[], field: string, { hasItems }: Table): string {
  const numbers = columnOf(rows, field).filter((value) => typeof value === "number");
  if (hasItems || numbers.length < rows.length || new Set(numbers).size <= FEW_VALUES) return "varies";
  const steps = byNode(rows, field).flatMap(([, own]) =>
    own.slice(1).map((value, i) => Number(value) - Number(own[i])),
  );
  const course = steps.every((step) => step >= 0) ? "rises" : steps.every((step) => step <= 0) ? "falls" : "varies";
  const median = numbers.sort((a, b) => a - b)[numbers.length >> 1] ?? 0;
  return median < LARGE ? course : `${course}, near 1e${Math.round(Math.log10(median))}`;
}

/** Orders blocks by their height, transactions by when they were sent, and other values by themselves. */
function orderOf(lists: readonly (readonly Scalar[])[], known: KnownIds): string | undefined {
  const steps = new Map<string, number>();
  const rank = (id: Scalar) =>
    typeof id === "string" ? (known.block(id)?.height ?? known.turnOf(id) ?? id) : Number(id);
  for (const list of lists) {
    for (const [i, id] of list.slice(1).entries()) {
      const [from, to] = [rank(list[i] ?? null), rank(id)];
      if (typeof from !== typeof to) continue;
      const step = typeof from === "number" ? Number(to) - from : Number(to > from) - Number(to < from);
      steps.set(`${list[i]} ${id}`, step);
    }
  }
  if (steps.size < MIN_PAIRS) return undefined;
  const all = [...steps.values()];
  const [rising, falling] = [all.filter((step) => step >= 0).length, all.filter((step) => step <= 0).length];
  const share = Math.max(rising, falling) / all.length;
  if (share < ORDERED_SHARE) return share < UNORDERED_SHARE ? "unordered" : undefined;
  const order = rising >= falling ? "ascending" : "descending";
  if (!lists.every((list) => list.every((id) => blockOf(id, known)))) return order;
  const flaws = [all.some((step) => Math.abs(step) > 1) && "gaps", all.includes(0) && "repeats"].filter(Boolean);
  return flaws.length === 0 ? order : `${order}, with ${flaws.join(" and ")}`;
}
