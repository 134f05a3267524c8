import { largest } from "../../core/statistics/extremes.ts";
import { sum } from "../../core/statistics/sum.ts";
import type { EventData } from "../../model/events/events.ts";
import type { FaultLife } from "../../model/evidence/folds/faults.ts";
import { atTime, counted, few, names } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";

export type Group = EventData<"log.read">["groups"][number];
export type FaultsAt = (t: number) => readonly FaultLife[];

export function countOf({ counts }: Group): number {
  return sum(Object.values(counts));
}

/** The message comes before the faults, whose list can be long, because a terminal cuts the end of a line. */
export function groupText(group: Group, active: FaultsAt): string {
  const { at, counts, message, usual } = group;
  const count = countOf(group);
  const nodes = Object.keys(counts);
  const when = `${count === 1 ? "" : "first "}${atTime(Math.max(0, at))}`;
  const faults = during(active(at)).trim();
  const what = counted(count, usual === undefined ? "error" : "usual error");
  return `${what} of ${nodes.length > 2 ? `${nodes.length} nodes` : names(nodes)}, ${when}: ${message}${faults && ` (${faults})`}`;
}

export function errorViolation(group: Group, active: FaultsAt): Violation {
  const { at, counts, module, template, message, lacksOwnTx, endsService } = group;
  const [node, ...others] = Object.keys(counts);
  const count = countOf(group);
  return {
    kind: "log-error",
    text: `${endsService ? "a service ended while its node ran on: " : ""}${groupText(group, active)}`,
    ...(others.length === 0 && { node }),
    atMs: at,
    count,
    fields: {
      module,
      template,
      message,
      count,
      nodes: others.length + 1,
      fault: active(at).at(-1)?.kind ?? null,
      ...(lacksOwnTx && { lacksOwnTx }),
      ...(endsService && { endsService }),
    },
  };
}

/** A usual error is reported if one node logs it at least `count` times, and `factor` times as often as any other. */
const STANDS_OUT = { count: 20, factor: 10 };

/** Returns a finding if one node logs a usual error far more often than the others, while no fault explains it. */
export function frequentViolation(group: Group, unusual: readonly Group[], nodes: number): Violation[] {
  const { usual, calmCounts = {}, module, message } = group;
  const [[node, count] = ["", 0], [, next] = ["", 0]] = Object.entries(calmCounts).sort(([, a], [, b]) => b - a);
  // This needs three nodes, because one of two nodes may simply make most of the blocks.
  if (nodes < 3 || count < STANDS_OUT.count || count < STANDS_OUT.factor * next) return [];
  // Don't report it if other nodes often log an unknown error from the same module: another build may word this error
  // differently.
  const reworded = unusual.filter((other) => other.module === module && !(node in other.counts));
  if (reworded.some(({ counts }) => count < STANDS_OUT.factor * largest(Object.values(counts)))) return [];
  const others = next === 0 ? "no other node did" : `no other node more than ${counted(next, "time")}`;
  const text = `${node} logged the usual error "${usual}" ${count} times while no fault was in force, and ${others}: ${message}`;
  return [{ kind: "frequent-error", text, node, count, fields: { usualError: usual ?? null, count } }];
}

export function panicViolation(
  { node, at, location, message, values, hasOtherMessages, count }: EventData<"log.panicked">,
  active: FaultsAt,
): Violation {
  const faults = at === undefined ? [] : active(at);
  const when = at === undefined ? "" : ` ${count === 1 ? "" : "first "}${atTime(Math.max(0, at))}${during(faults)}`;
  const where = location === undefined ? "" : ` in ${location}`;
  const more = `${values ? ` (${values})` : ""}${hasOtherMessages ? " (and other messages)" : ""}`;
  return {
    kind: "panic",
    text: `${node} panicked${count === 1 ? "" : ` ${count} times${when && ","}`}${when}${where}: ${message}${more}`,
    node,
    ...(at !== undefined && { atMs: at }),
    count,
    fields: { location: location ?? null, message, ...(values && { values }), fault: faults.at(-1)?.kind ?? null },
  };
}

function during(faults: readonly FaultLife[]): string {
  return faults.length === 0 ? "" : ` during ${few(faults.map(({ kind, target }) => `${kind} of ${target}`))}`;
}
