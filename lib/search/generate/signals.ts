/**
 * A signal is a coverage feature that a trial has reached, such as a kind of log message. A search keeps each trial
 * with a signal that no earlier trial had. Each signal begins with its source, so that sources can't collide.
 */

import type { RunEvent } from "../../model/events/events.ts";
import { entryIn, stemOf } from "../../model/evidence/log-groups.ts";
import { asTextLine } from "../../model/logs/log-json.ts";
import { plainLine } from "../../model/logs/log-text.ts";
import type { Coverage } from "./coverage.ts";

/** The limit on signals per log module, so that ever-changing lines don't make every trial look new. */
const MAX_OF_MODULE = 50;
const STEM_CHARACTERS = 60;

/** Returns a signal for each kind of message in the nodes' logs, at any level. */
export function logSignals(logs: Iterable<Iterable<string>>): readonly string[] {
  const byModule = new Map<string, Set<string>>();
  for (const log of logs) {
    for (const line of log) {
      const entry = entryIn(asTextLine(plainLine(line)));
      if (!entry) continue;
      const stems = byModule.get(entry.module) ?? new Set();
      if (stems.size < MAX_OF_MODULE) stems.add(stemOf(entry.template).slice(0, STEM_CHARACTERS));
      byModule.set(entry.module, stems);
    }
  }
  return [...byModule].flatMap(([module, stems]) => [...stems].map((stem) => `log ${module} ${stem}`));
}

/** Returns a signal for each state that a run has reached, and for each way in which a node has answered. */
export function stateSignals(coverage: Coverage, events: readonly RunEvent[]): readonly string[] {
  const { states, sometimes } = coverage;
  const signals = [
    ...[...states, ...Object.keys(sometimes).filter((name) => sometimes[name])].map((state) => `state ${state}`),
    ...reachedBy(coverage),
    ...events.flatMap(signalOf),
  ];
  return [...new Set(signals)];
}

function signalOf(event: RunEvent): string | [] {
  if (event.type === "request.answered") return `answer ${event.route} ${event.status}`;
  if (event.type !== "action.ended" || event.action["kind"] === undefined) return [];
  return ["action", event.action["kind"], event.action["flaw"] ?? [], event.outcome].flat().join(" ");
}

/** Returns the names of the operations, rules and faults that a trial has covered. */
function reachedBy({ operations, rules, faults }: Pick<Coverage, "operations" | "rules" | "faults">): string[] {
  const reached = (all: Coverage["rules"]) => Object.keys(all).filter((name) => all[name]);
  return [
    ...reached(operations).map((kind) => `operation ${kind}`),
    ...reached(rules).map((rule) => `rule ${rule}`),
    ...new Set(faults.map((kind) => `fault ${kind}`)),
  ];
}
