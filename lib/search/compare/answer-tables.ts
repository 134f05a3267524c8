/** Turns sampled answers into tables: one for each request, and one for the items of each list. */

import { bytesToHex } from "../../core/bytes.ts";
import type { SeenBlock } from "../../model/feed.ts";
import { isSuccess, itemsOf, MAX_DEPTH, requestName, type Scalar, type Snapshot } from "./answers.ts";

/** Long lists repeat their items in every snapshot. An item gets at most this many rows. */
const MAX_REPEATS = 6;
const MIN_BYTES = 32;

/** The run's facts about the ids in answers. */
export interface KnownIds {
  block(id: string): Pick<SeenBlock, "height" | "slot" | "txs"> | undefined;
  /** Returns a transaction's place in the order in which the run sent them. */
  turnOf(tx: string): number | undefined;
}

export interface Row {
  readonly snapshot: Snapshot;
  /** The values by their path. A list has the fields `length`, `first`, `last` and `sum`. */
  readonly fields: ReadonlyMap<string, Scalar>;
}

export interface Table {
  /** The request's name, or the route if the rows are items. */
  readonly name: string;
  readonly hasItems: boolean;
  readonly rows: Row[];
}

export class AnswerTables {
  readonly tables = new Map<string, Table>();
  /** The items of each sampled list, by the list's subject. A block or a transaction is represented by its id. */
  readonly lists = new Map<string, Scalar[][]>();
  /** The names of the fields in which each text has occurred. */
  readonly namesOf = new Map<string, Set<string>>();
  readonly #repeats = new Map<string, number>();
  readonly #known: KnownIds;

  constructor(snapshots: readonly Snapshot[], known: KnownIds) {
    this.#known = known;
    for (const snapshot of snapshots) {
      for (const answer of snapshot.answers.filter(({ status }) => status !== null)) {
        const name = requestName(answer);
        this.#addRow(snapshot, name, isSuccess(answer) ? answer.route : name, answer.body, []);
      }
    }
  }

  #addRow(snapshot: Snapshot, name: string, route: string, whole: unknown, root: readonly string[]): void {
    const fields = new Map<string, Scalar>();
    const walk = (part: unknown, path: readonly string[]): void => {
      if (path.length > MAX_DEPTH) return;
      const set = (value: Scalar, ...more: string[]) => fields.set([...path, ...more].join("."), value);
      if (typeof part !== "object" || part === null) {
        if (typeof part === "string") this.#noteName(part, path);
        return void set(part as Scalar);
      }
      if (isBytes(part)) return walk(bytesToHex(Uint8Array.from(part)), path);
      const items = itemsOf(part);
      if (!items) {
        for (const [key, member] of Object.entries(part)) walk(member, [...path, key]);
        return;
      }
      set(items.length, "length");
      if (items.length > 0 && items.every((item) => typeof item === "number")) set(sumOf(items), "sum");
      const ids = Array.isArray(part) ? items.map((item) => this.#idOf(item)) : Object.keys(part);
      // The keys of a map have no order.
      for (const key of Array.isArray(part) ? [] : Object.keys(part))
        this.#addItem(snapshot, route, key, [...path, "key"]);
      if (Array.isArray(part) && ids.length > 0) {
        set(ids[0] ?? null, "first");
        if (ids.length > 1) set(ids.at(-1) ?? null, "last");
        const subject = `${name} ${path.join(".")}`.trim();
        if (!this.lists.get(subject)?.push(ids)) this.lists.set(subject, [ids]);
      }
      for (const item of items) this.#addItem(snapshot, route, item, [...path, "*"]);
    };
    walk(whole, root);
    const key = `${name} ${root.join(".")}`;
    const table = this.tables.get(key) ?? { name, hasItems: root.length > 0, rows: [] };
    this.tables.set(key, table);
    table.rows.push({ snapshot, fields });
  }

  /** Pools the items of all requests to a route, so that a wrong field in them changes only one fact. */
  #addItem(snapshot: Snapshot, route: string, item: unknown, path: readonly string[]): void {
    const key = `${snapshot.node} ${route} ${path.join(".")} ${JSON.stringify(item)}`;
    const repeats = this.#repeats.get(key) ?? 0;
    this.#repeats.set(key, repeats + 1);
    if (repeats < MAX_REPEATS) this.#addRow(snapshot, route, route, item, path);
  }

  #noteName(text: string, path: readonly string[]): void {
    const name = path.findLast((key) => key !== "*" && key !== "key");
    if (name) this.namesOf.set(text, (this.namesOf.get(text) ?? new Set<string>()).add(name));
  }

  /** Returns the first known id in an item, or else its first value. */
  #idOf(item: unknown): Scalar {
    const isKnown = (value: Scalar) =>
      typeof value === "string" && (this.#known.block(value) ?? this.#known.turnOf(value)) !== undefined;
    for (const value of scalarsIn(item)) if (isKnown(value)) return value;
    return scalarsIn(item).next().value ?? null;
  }
}

function* scalarsIn(part: unknown, depth = 0): Generator<Scalar, undefined> {
  if (typeof part !== "object" || part === null) yield part as Scalar;
  else if (depth < MAX_DEPTH) for (const member of Object.values(part)) yield* scalarsIn(member, depth + 1);
}

/** Some nodes write keys and proofs as lists of numbers. */
function isBytes(part: object): part is number[] {
  return Array.isArray(part) && part.length >= MIN_BYTES && part.every((item) => item === (item & 0xff));
}

const sumOf = (numbers: readonly number[]) => numbers.reduce((sum, one) => sum + one, 0);
