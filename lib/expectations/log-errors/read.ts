import { getOrMake } from "../../core/get-or-make.ts";
import { addToGroup, complaintIn, type LineGroup, linesIn } from "../../evidence/log-groups.ts";
import { fingerprint } from "../../evidence/text.ts";
import type { EventData } from "../../model/events.ts";
import { isCutNote } from "../../model/log-limit.ts";
import { type Panic, panicIn, plainLine, shortened, timeOfLine } from "../../model/log-text.ts";
import type { UsualError } from "../../model/node-program.ts";
import type { RunContext } from "../../model/run-context.ts";

/** The most unusual groups of a run, and the most different panics of a node, that are recorded. */
const MOST_GROUPS = 100;
const MOST_PANICS = 5;
/** Most lines are no errors, and this test is much cheaper than reading them. */
const MAY_MATTER = /ERROR|FATAL|panic/;

type Panicked = EventData<"log.panicked">;

/** Reads the log of every node, and records its panics and the groups of its errors. */
export function readErrors({ cluster, events, nodeKind, plan, wallAtStart }: RunContext): void {
  if (!cluster.log) return;
  // The logs of nodes that this run didn't start go back further than the run.
  const errors = new Errors(nodeKind.usualErrors ?? [], wallAtStart, cluster.starts ? Number.NEGATIVE_INFINITY : 0);
  for (const { name } of plan.topology.nodes) {
    for (const panic of errors.read(name, cluster.log(name))) events.emit("log.panicked", panic);
  }
  events.emit("log.read", errors.summary());
}

/** The errors in the logs of several nodes. */
class Errors {
  readonly #usual: readonly UsualError[];
  readonly #wallAtStart: number;
  readonly #since: number;
  readonly #usualGroups = new Map<string, LineGroup>();
  readonly #otherGroups = new Map<string, LineGroup>();
  readonly #cut: string[] = [];
  #logs = 0;
  #lines = 0;
  #errors = 0;

  constructor(usual: readonly UsualError[], wallAtStart: number, since: number) {
    this.#usual = usual;
    this.#wallAtStart = wallAtStart;
    this.#since = since;
  }

  /** Adds a node's errors to the groups, and returns its panics. */
  read(node: string, log: Iterable<string>): readonly Panicked[] {
    const panics = new Map<string, Panicked>();
    let lines = 0;
    let dated = "";
    for (const [written, next] of withNext(log)) {
      if (lines++ === 0 && isCutNote(written)) this.#cut.push(node);
      if (/^\d{4}-/.test(written)) dated = written;
      if (!MAY_MATTER.test(written)) continue;
      const line = plainLine(written);
      const at = this.#timeOf(line);
      const t = at ?? this.#timeOf(dated) ?? 0;
      if (t < this.#since) continue;
      const panic = panicIn(line, plainLine(next));
      if (panic) notePanic(panics, { node, ...panic, ...(at !== null && { at }) });
      else this.#noteError(line, node, t);
    }
    this.#lines += lines;
    if (lines > 0) this.#logs++;
    return [...panics.values()];
  }

  summary(): EventData<"log.read"> {
    const others = [...this.#otherGroups.values()].sort((a, b) => linesIn(a) - linesIn(b) || a.firstAt - b.firstAt);
    const groups = [
      ...others.slice(0, MOST_GROUPS).map(recorded),
      ...[...this.#usualGroups].map(([usual, group]) => ({ ...recorded(group), usual })),
    ];
    return { logs: this.#logs, lines: this.#lines, errors: this.#errors, groups, cut: this.#cut };
  }

  #noteError(line: string, node: string, t: number): void {
    const complaint = complaintIn(line);
    if (!complaint?.isError) return;
    this.#errors++;
    const usual = this.#usual.find(({ pattern }) => pattern.test(complaint.message));
    if (usual) addToGroup(this.#usualGroups, complaint, { node, t }, usual.name);
    else addToGroup(this.#otherGroups, complaint, { node, t }, `${complaint.module} ${complaint.template}`);
  }

  #timeOf(line: string): number | null {
    const time = timeOfLine(line);
    return time === null ? null : Math.round(time - this.#wallAtStart);
  }
}

function notePanic(panics: Map<string, Panicked>, panic: Panic & Omit<Panicked, "count">): void {
  const key = `${panic.location} ${fingerprint(panic.message)}`;
  if (!panics.has(key) && panics.size >= MOST_PANICS) return;
  const noted = getOrMake(panics, key, (): Panicked => ({ ...panic, count: 0 }));
  noted.count++;
  if (panic.at !== undefined) noted.lastAt = panic.at;
}

function recorded({ first, firstAt, counts }: LineGroup): EventData<"log.read">["groups"][number] {
  const { module, message, template } = first;
  return {
    module,
    template: shortened(template),
    message: shortened(message),
    at: firstAt,
    counts: Object.fromEntries(counts),
  };
}

/** Yields each line with the one after it, which is empty at the end. */
function* withNext(lines: Iterable<string>): Generator<readonly [string, string]> {
  let before: string | undefined;
  for (const line of lines) {
    if (before !== undefined) yield [before, line];
    before = line;
  }
  if (before !== undefined) yield [before, ""];
}
