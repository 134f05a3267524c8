import { blockOf, type History, latencyOf, type Scheduled } from "../expectations/diagnosis/history.ts";
import type { RunEvent } from "../model/events/events.ts";
import type { Metric } from "../model/verdict.ts";
import { printable } from "./printable.ts";

/** Rows of a run for a spreadsheet or a program. Times are in ms on the run's clock. */
export interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Metric[])[];
}

type Columns<Item> = Readonly<Record<string, (item: Item) => Metric | undefined>>;

function table<Item>(items: readonly Item[], columns: Columns<Item>): Table {
  const cells = Object.values(columns);
  return { columns: Object.keys(columns), rows: items.map((item) => cells.map((cell) => cell(item) ?? null)) };
}

/** Returns a column for each of the named fields. */
function fields<Name extends string>(...names: readonly Name[]): Columns<Readonly<Record<Name, Metric>>> {
  return Object.fromEntries(names.map((name) => [name, (item: Readonly<Record<Name, Metric>>) => item[name]]));
}

function scheduled(history: History): Columns<Scheduled> {
  return {
    ...fields("name", "id", "intended", "sentAt", "missed"),
    block: (one) => blockOf(one, history)?.id,
    includedAt: (one) => blockOf(one, history)?.seenAt,
    finalAt: (one) => blockOf(one, history)?.finalAt,
    latencyMs: (one) => latencyOf(one, history),
  };
}

/** The tables that `export` offers. */
export const TABLES: Readonly<Record<string, (history: History, events: readonly RunEvent[]) => Table>> = {
  blocks: ({ blocks }) =>
    table(
      blocks,
      fields("id", "parent", "height", "slot", "leader", "seenAt", "seenBy", "isCanonical", "finalAt", "transactions"),
    ),
  transactions: (history) =>
    table(history.transactions, {
      ...scheduled(history),
      acceptedAt: ({ acceptances }) => acceptances[0]?.t,
      acceptedBy: ({ acceptances }) => acceptances[0]?.node,
      lastRefusal: ({ refusals }) => refusals.at(-1)?.reason,
      invalid: ({ invalid }) => invalid,
    }),
  blobs: (history) =>
    table(history.blobs, {
      ...scheduled(history),
      ...fields("dispersedAt", "failed"),
      readBack: ({ read }) => read?.ok,
    }),
  faults: ({ faults }) =>
    table(faults, {
      ...fields("name", "kind", "target", "intended", "state", "seen"),
      inForceFrom: ({ inForce }) => inForce?.from,
      inForceUntil: ({ inForce }) => inForce?.to,
    }),
  samples: (_history, events) => ({
    columns: ["t", "node", "name", "value"],
    rows: events.flatMap((event) =>
      Object.entries(samplesOf(event)).map((sample) => [event.t, ("node" in event && event.node) || null, ...sample]),
    ),
  }),
};

function samplesOf(event: RunEvent): Readonly<Record<string, Metric>> {
  switch (event.type) {
    case "chain.view":
      return { height: event.height, finalHeight: event.libHeight };
    case "node.usage":
      return { cpuSeconds: event.cpuSeconds, residentBytes: event.residentBytes, privateBytes: event.privateBytes };
    case "node.mempool":
      return { pending: event.pending };
    case "node.metrics":
      return event.values;
    case "metric.recorded":
      return { [event.name]: event.value };
    default:
      return {};
  }
}

/** Renders a table as CSV (RFC 4180). */
export function csvOf({ columns, rows }: Table): string {
  return [columns, ...rows].map((row) => `${row.map(csvCell).join(",")}\r\n`).join("");
}

function csvCell(value: Metric): string {
  if (typeof value !== "string") return String(value ?? "");
  // A spreadsheet would evaluate text that starts with one of these characters as a formula.
  const text = printable(value).replace(/^(?=\s*[=+@-])/, "'");
  return /[",;\t]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Returns each row as an object. */
export function recordsOf({ columns, rows }: Table): readonly object[] {
  return rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i]])));
}
