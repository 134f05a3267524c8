/**
 * Compares a failing node's log with those of its peers. A cause can be logged long before its symptom, at any level.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import { shortIds } from "../../expectations/diagnosis/words.ts";
import { entryIn } from "../../model/evidence/log-groups.ts";
import { asTextLine } from "../../model/logs/log-json.ts";
import { panicIn, plainLine, timeOfLine } from "../../model/logs/log-text.ts";
import type { UsualError } from "../../model/node/node-program.ts";

/** The first of `count` lines that differ only in numbers and ids. `t` is on the run's clock. */
export interface Quote {
  readonly t: number;
  readonly text: string;
  readonly nodes: readonly string[];
  readonly count: number;
}

export interface LogClues {
  /** The lines that the node logs far more often than its healthy peers. */
  readonly own: readonly Quote[];
  /** The lines that all healthy peers log, but the node hasn't logged since its last start. */
  readonly missing: readonly Quote[];
  /** The lines whose numbers after the node's restart differ from those at a first start. */
  readonly changed: readonly Quote[];
  /** The other unusual warnings and errors, of any node. */
  readonly others: readonly Quote[];
}

interface Line {
  readonly t: number;
  /** The line's text, starting at its log level. */
  readonly text: string;
  readonly numbers: string;
}

/** The lines of one node that differ only in numbers and ids. */
interface Kind {
  readonly level: "error" | "warning" | "other";
  readonly isUsual: boolean;
  readonly first: Line;
  last: Line;
  /** The time of the second-to-last line. */
  earlierAt: number;
  count: number;
}

export interface Logs {
  readonly nodes: readonly string[];
  linesOf(node: string): Iterable<string>;
  /** The time of day at which the run began, in ms since 1970. */
  readonly startedAt: number;
  /** The start and end of the judged window. Before it, nodes are still connecting, and after it they stop. */
  readonly openedAt: number;
  readonly closedAt: number;
  readonly usualErrors: readonly UsualError[];
}

interface Suspect {
  readonly node: string | undefined;
  /** The other nodes that no failure blames. */
  readonly healthy: readonly string[];
  /** Lines after this time are ignored, because they can't be a cause. */
  readonly until: number;
  readonly restartedAt: number | undefined;
}

/** A node's warning is unusual if it logs it this many times as often as its peers do. */
const UNUSUAL = 3;
/** An error that healthy nodes log too must occur this often to be reported. */
const MANY = 10;
const MAX_QUOTES = 6;
const MAX_MISSING = 10;
const MAX_CHARACTERS = 500;
const KEY_CHARACTERS = 300;
/** The limit on distinct kinds of line, so that a log in which every line differs can't fill the memory. */
const MAX_KINDS = 5_000;

export function logClues(logs: Logs, { node, healthy, until, restartedAt }: Suspect): LogClues {
  const kinds = new Map(logs.nodes.map((name) => [name, kindsIn(logs, name, until)]));
  const mine = [...(kinds.get(node ?? "") ?? [])];
  const peers = node === undefined ? [] : healthy.flatMap((name) => kinds.get(name) ?? []);
  const usualCount = (key: string) => peers.reduce((sum, peer) => sum + (peer.get(key)?.count ?? 0), 0) / peers.length;
  const standsOut = ([key, { level, isUsual, count }]: [string, Kind]) =>
    peers.length > 0 &&
    (level === "other" ? usualCount(key) === 0 : count > UNUSUAL * usualCount(key) && (!isUsual || count >= MANY));
  const own = new Map(mine.filter(standsOut));
  const quote = ({ t, text }: Line, count = 1, by = node ?? ""): Quote => ({ t, text, nodes: [by], count });
  const since = restartedAt ?? -Infinity;
  const [firstOfPeer] = peers[0]?.values() ?? [];
  // Expect only the lines that a peer logged within the time that this node has been running.
  const isMissing = ([key, { level, first }]: [string, Kind]) =>
    level === "other" &&
    first.t - (firstOfPeer?.first.t ?? 0) <= until - since &&
    peers.every((peer) => peer.has(key)) &&
    (kinds.get(node ?? "")?.get(key)?.last.t ?? -Infinity) <= since;
  const isChanged = ([key, { last, earlierAt }]: [string, Kind]) =>
    earlierAt < since &&
    last.t >= since &&
    peers.some((peer) => peer.has(key)) &&
    peers.every((peer) => (peer.get(key)?.count ?? 0) <= 2 && peer.get(key)?.first.numbers !== last.numbers);
  return {
    own: gravest([...own.values()]).map(({ first, count }) => quote(first, count)),
    // Keep the last missing lines, because a peer's first lines are about the genesis, which a restarted node skips.
    missing: [...(peers[0] ?? [])]
      .filter(isMissing)
      .slice(-MAX_MISSING)
      .map(([, { first, count }]) =>
        quote(
          first,
          count,
          healthy.find((name) => kinds.has(name)),
        ),
      ),
    changed: mine
      .filter(isChanged)
      .map(([, { last }]) => quote(last))
      .sort((a, b) => a.t - b.t)
      .slice(0, MAX_QUOTES),
    others: sharedComplaints(kinds, own, logs.openedAt),
  };
}

/** Selects the most severe lines: errors, then warnings, then others. Returns them in chronological order. */
function gravest<T extends Pick<Kind, "level" | "first">>(kinds: readonly T[]): T[] {
  const rank = ({ level }: T) => ["error", "warning", "other"].indexOf(level);
  const byTime = (a: T, b: T) => a.first.t - b.first.t;
  return kinds
    .toSorted((a, b) => rank(a) - rank(b) || byTime(a, b))
    .slice(0, MAX_QUOTES)
    .sort(byTime);
}

function sharedComplaints(
  kinds: ReadonlyMap<string, ReadonlyMap<string, Kind>>,
  own: ReadonlyMap<string, Kind>,
  openedAt: number,
): Quote[] {
  const all = new Map<string, (Kind & { node: string })[]>();
  for (const [node, ofNode] of kinds) {
    for (const [key, kind] of ofNode) {
      if (kind.level !== "other" && !kind.isUsual && !own.has(key))
        getOrMake(all, key, () => []).push({ ...kind, node });
    }
  }
  const joined = [...all.values()].map((same) => ({
    ...same.reduce((a, b) => (b.first.t < a.first.t ? b : a)),
    nodes: same.map(({ node }) => node),
    count: same.reduce((sum, { count }) => sum + count, 0),
  }));
  // Skip warnings that began before the judged window, because nodes repeat those regardless of what happens.
  const telling = joined.filter(({ level, first }) => level === "error" || first.t >= openedAt);
  return gravest(telling).map(({ first: { t, text }, nodes, count }) => ({ t, text, nodes, count }));
}

function kindsIn(logs: Logs, node: string, until: number): Map<string, Kind> {
  const kinds = new Map<string, Kind>();
  for (const { t, text } of timedLines(logs, node)) {
    if (t > until) break;
    const entry = entryIn(text);
    if (!entry || panicIn(text)) continue;
    const { level, module, message, template, pieces, from } = entry;
    const numbers = pieces.filter((piece) => /^\d+$/.test(piece)).join();
    const line = { t, text: cut(text.slice(from)), numbers };
    const key = `${module} ${template.slice(0, KEY_CHARACTERS)}`;
    const kind = kinds.get(key);
    if (kind) Object.assign(kind, { earlierAt: kind.last.t, last: line, count: kind.count + 1 });
    else if (kinds.size < MAX_KINDS) {
      const isUsual = logs.usualErrors.some(({ pattern }) => pattern.test(message));
      kinds.set(key, { level, isUsual, first: line, last: line, earlierAt: -Infinity, count: 1 });
    }
  }
  return kinds;
}

function cut(text: string): string {
  const short = shortIds(text);
  return short.length > MAX_CHARACTERS ? `${short.slice(0, MAX_CHARACTERS)}...` : short;
}

/** Yields a node's log lines with their times. A line without a timestamp gets that of the previous line. */
function* timedLines({ linesOf, startedAt }: Logs, node: string): Generator<{ t: number; text: string }> {
  let t = 0;
  for (const line of linesOf(node)) {
    const text = asTextLine(plainLine(line));
    t = (timeOfLine(text) ?? startedAt + t) - startedAt;
    yield { t, text };
  }
}

const MAX_LAST_LINES = 8;
/** The limit on the lines of a panic report. Rust prints two lines for each stack frame. */
const MAX_REPORT_LINES = 400;

/** Returns a node's last lines up to a time. With `toPanic`, they end at its last panic, and come with the backtrace. */
export function lastWords(logs: Logs, node: string, until: number, toPanic: boolean) {
  const recent: string[] = [];
  let panic: { lines: string[]; report: string[] } | undefined;
  for (const { t, text } of timedLines(logs, node)) {
    if (t > until) break;
    // Rust's own report has the message in its second line.
    if (panic?.report.length === 1 && timeOfLine(text) === null) panic.lines.push(cut(text));
    if (panic && panic.report.length < MAX_REPORT_LINES) panic.report.push(text);
    recent.push(cut(text.replace(/ panic[_.]backtrace=".*/, "")));
    if (recent.length > MAX_LAST_LINES) recent.shift();
    if (toPanic && panicIn(text)) panic = { lines: [...recent], report: [text] };
  }
  return { logLines: panic?.lines ?? recent, ...(panic && { backtrace: backtraceIn(panic.report) }) };
}

/** Matches the plain lines with which a program, Rust's runtime or the C library give up. */
const GIVING_UP = /error|fatal|abort|fail|corrupt|overflow|invalid|double free|terminate called|what\(\)/i;
/** A node that exits because of an error does so within this time. */
const EXITING_MS = 5_000;

/**
 * Returns the message with which a node's process ended; undefined if its log ends with ordinary lines.
 * @param life the times of the process's start and exit
 * @param isOwnChoice false if a signal such as SIGSEGV killed the node, so that a logged error came only by chance
 */
export function lastMessage(logs: Logs, node: string, life: { from: number; to: number }, isOwnChoice: boolean) {
  let last: { plain?: string; error?: string } = {};
  for (const { t, text } of timedLines(logs, node)) {
    if (t > life.to) break;
    const entry = entryIn(text);
    if (entry?.level === "other" || (entry && t < life.from)) last = {};
    else if (!entry && GIVING_UP.test(text) && !STACK_LINE.test(text)) last.plain = text;
    else if (entry?.level === "error" && isOwnChoice && t >= life.to - EXITING_MS) {
      // Keep the first error, because later ones are usually its consequences.
      if (!logs.usualErrors.some(({ pattern }) => pattern.test(entry.message))) last.error ??= entry.message;
    }
  }
  return last.plain ?? last.error;
}

const STACK_LINE = /^\s+(?:\d+:|at) /;

/** Matches the stack frames of Rust's standard library and common frameworks, which say nothing about the node. */
const FOREIGN_FRAME =
  /^(?:<?&?(?:mut )?(?:std|core|alloc|tokio|futures\w*|tracing\w*|tower\w*|hyper\w*|axum\w*)::|<\w as |_|rust_|<unknown>|start_thread|clone3?$|main$)|_hook\b/;
const MAX_FRAMES = 14;

/** Reads a backtrace from a field of the panic's line, or else from the lines that follow it. */
function backtraceIn([first = "", ...later]: readonly string[]): string[] {
  const field = /\bpanic[_.]backtrace="([^"\\]*(?:\\.[^"\\]*)*)/.exec(first)?.[1];
  const lines = field?.split("\\n") ?? later.filter((line) => timeOfLine(line) === null);
  const frames = lines.flatMap((line, i) => {
    const name = /^\s*\d+: +(?:0x[\da-f]+ - )?(.*)/.exec(line)?.[1];
    const place = /^\s+at (.*)/.exec(lines[i + 1] ?? "")?.[1];
    return name === undefined || FOREIGN_FRAME.test(name) ? [] : cut(place ? `${name} at ${place}` : name);
  });
  return frames.slice(0, MAX_FRAMES);
}
