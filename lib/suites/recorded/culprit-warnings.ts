import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import * as v from "valibot";
import { faultsOf } from "../../expectations/diagnosis/blame.ts";
import type { Culprit } from "../../expectations/diagnosis/culprits.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import { commonestWarnings, type Logged, type Suspect, type Warning } from "../../expectations/diagnosis/warnings.ts";
import { attempt, jsonOrNull } from "../../host/files/attempt.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";
import { logNames } from "../../host/run-folder/node-logs.ts";
import { readRegular } from "../../host/run-folder/regular-file.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { timeOfLine } from "../../model/logs/log-text.ts";

/** The logs are searched for warnings about at most this many of the nodes that are blamed for a failure. */
const MAX_SUSPECTS = 2;

/** Searches a run's logs for the first unusual and the most frequent warning about each node that is most to blame. */
export function culpritWarnings(
  folder: string,
  culprits: readonly Culprit[],
  history: History,
  events: readonly RunEvent[],
): readonly Warning[] {
  const addresses = addressesIn(folder);
  const suspects = [...Map.groupBy(culprits, ({ node }) => node)]
    .flatMap(([node, [first]]): Suspect[] =>
      node === null || !first
        ? []
        : [
            {
              node,
              aliases: addresses(node),
              during: faultsOf(first, history)[0]?.inForce ?? null,
              since: first.firstAt,
            },
          ],
    )
    .slice(0, MAX_SUSPECTS);
  if (suspects.length === 0) return [];
  return commonestWarnings(complaintsIn(folder, events), suspects, history.nodes.length);
}

/** Yields the lines of a run's logs that may be warnings or errors. */
export function* complaintsIn(folder: string, events: readonly RunEvent[]): Generator<Logged> {
  const wallTime = events.find((event) => event.type === "run.started")?.wallTime;
  // A simulated run has no wall time, and its logs count from the Unix epoch.
  const startedAt = wallTime ? Date.parse(wallTime) : 0;
  for (const node of logNames(folder)) {
    for (const line of logLines(join(folder, "logs", `${node}.log`))) {
      // Filter cheaply first, because most lines aren't warnings and parsing them is slow.
      if (!/WARN|ERROR|FATAL/.test(line)) continue;
      const text = stripVTControlCharacters(line);
      yield { node, text, t: (timeOfLine(text) ?? startedAt) - startedAt };
    }
  }
}

const Binding = v.object({ nodes: v.array(v.object({ name: v.string(), host: v.string() })) });

/** Real nodes know their peers by address. An address names a node only if no other node has it. */
function addressesIn(folder: string): (node: string) => readonly string[] {
  const binding = v.safeParse(Binding, jsonOrNull(attempt(() => readRegular(join(folder, "binding.json"))) ?? ""));
  const byHost = Map.groupBy(binding.success ? binding.output.nodes : [], ({ host }) => host);
  return (node) => [...byHost].flatMap(([host, all]) => (all.length === 1 && all[0]?.name === node ? [host] : []));
}
