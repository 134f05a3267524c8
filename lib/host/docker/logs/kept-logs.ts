import { once } from "node:events";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { parseArgs } from "node:util";
import { pause } from "../../../core/wait.ts";
import { cutWarning } from "../../../model/logs/log-limit.ts";
import { systemClock } from "../../machine/system-clock.ts";
import { addressFromOptions, ENGINE_OPTIONS, type EngineAddress, engineArguments } from "../engine/address.ts";
import { connectEngine, type Engine } from "../engine/engine.ts";
import { isGone } from "../runs/things.ts";
import { NodeLog } from "./node-log.ts";
import { framesOf } from "./output.ts";

/** How long to wait after a container exits before checking whether it has restarted. */
const POLL_MS = 500;
/** Marks a gap in a log: the engine dropped lines before they were read. */
const LOST = "[nomos-run] lines are missing here: the engine no longer has them";

/** A container whose log is handed over to another process. */
export interface KeptLog {
  readonly node: string;
  readonly id: string;
  readonly logged: number;
}

/** Returns the arguments for the helper process that collects the logs of containers after their runner has exited. */
export function logsArguments(address: EngineAddress, folder: string, logs: readonly KeptLog[]): readonly string[] {
  const containers = logs.map(({ node, id, logged }) => `${node}=${id}:${logged}`);
  return ["keep-logs", ...engineArguments(address), "--folder", join(folder, "logs"), ...containers];
}

/**
 * Appends the output of containers to their logs until they are removed or `over` aborts. It continues after restarts
 * of the containers and the engine. On an abort it still writes all output up to that moment.
 */
export async function runKeptLogs(
  args: readonly string[],
  over: AbortSignal,
  say: (line: string) => void,
): Promise<void> {
  const options = { ...ENGINE_OPTIONS, folder: { type: "string", default: "" } } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const engine = await connectEngine(addressFromOptions(values), systemClock);
  const kept = await Promise.allSettled(
    positionals.map(async (written) => {
      const [, node = "", id = "", logged = "0"] = /^(.+)=([0-9a-f]+):(\d+)$/.exec(written) ?? [];
      const log = new NodeLog(join(values.folder, `${node}.log`), () => say(cutWarning(node)));
      await keep(engine, { node, id, logged: Number(logged) }, log, over);
    }),
  );
  // A log that can't be written doesn't stop the others.
  for (const each of kept) if (each.status === "rejected") throw each.reason;
}

async function keep(engine: Engine, { id, logged }: KeptLog, log: NodeLog, over: AbortSignal): Promise<void> {
  const found = await findPlace(engine, id, logged, await tailOf(log.path));
  log.on("error", () => undefined); // Ignore the error event, because `finished` below reports the same error.
  if (found === null) log.write(`${LOST}\n`);
  let place = found ?? BEGINNING;
  const take = async (signal?: AbortSignal) => {
    for await (const entry of entriesAfter(engine, id, place, signal)) {
      place = entry.place;
      if (!log.write(entry.bytes)) await once(log, "drain");
    }
  };
  while (!over.aborted && !log.errored && (await isThere(engine, id))) {
    await take(over).catch(() => undefined); // The engine may be restarting; the next round tries again.
    await pause(systemClock, POLL_MS, over);
  }
  if (!log.errored && (await isThere(engine, id))) await take().catch(() => undefined); // The container may have just been removed.
  log.end();
  await finished(log);
}

/** Returns true if the container exists. An unreachable engine counts as true, since it may be restarting. */
async function isThere(engine: Engine, id: string): Promise<boolean> {
  return !(await isGone(engine, { kind: "container", id }).catch(() => false));
}

async function tailOf(path: string): Promise<Buffer> {
  const { size } = await stat(path);
  const start = Math.max(0, size - TAIL_BYTES);
  return await buffer(createReadStream(path, { start, end: start + TAIL_BYTES - 1 }));
}

/** The position in a container's log up to which it has been copied. */
interface LogPlace {
  /** Time of the last copied entry, in the engine's format; empty if nothing has been copied. */
  readonly time: string;
  /** Number of copied entries with that time. */
  readonly taken: number;
  /** How many bytes of the next entry are already in the file, which may end in the middle of a line. */
  readonly begun: number;
}

const BEGINNING: LogPlace = { time: "", taken: 0, begun: 0 };

/** An entry in a container's log: a line, or part of a long one. */
interface LogEntry {
  readonly time: string;
  readonly bytes: Buffer;
}

/** Number of bytes at the end of a file that are compared with the engine's log. */
const TAIL_BYTES = 4_096;

/**
 * Yields the log entries of a container after a position, each with the position that follows it. Ends after the last
 * entry. With a signal, waits for more until the container or the engine ends or the signal aborts.
 */
async function* entriesAfter(
  engine: Engine,
  id: string,
  from: LogPlace,
  signal?: AbortSignal,
): AsyncGenerator<{ readonly bytes: Buffer; readonly place: LogPlace }> {
  let { time, taken, begun } = from;
  let toSkip = taken;
  for await (const entry of entriesOf(engine, id, from, signal)) {
    if (entry.time === from.time && toSkip > 0) {
      toSkip -= 1;
      continue;
    }
    taken = entry.time === time ? taken + 1 : 1;
    time = entry.time;
    const known = Math.min(begun, entry.bytes.length);
    begun -= known;
    yield { bytes: entry.bytes.subarray(known), place: { time, taken, begun } };
  }
}

/**
 * Finds the position in a container's engine log that matches the end of our log file. Uses the byte count if the
 * engine still has the whole log, and otherwise the file's last bytes.
 * @param logged number of bytes of the container's output that are in the file
 * @param tail the last bytes of the file
 * @returns null if the engine no longer has that part of the log
 */
async function findPlace(engine: Engine, id: string, logged: number, tail: Buffer): Promise<LogPlace | null> {
  const afterLine = tail.lastIndexOf("\n") + 1;
  let total = 0;
  let recent: Buffer = Buffer.alloc(0);
  let counted: LogPlace | null = logged <= TAIL_BYTES ? { ...BEGINNING, begun: logged } : null;
  let matched: LogPlace | null = null;
  for await (const { bytes, place } of entriesAfter(engine, id, BEGINNING)) {
    total += bytes.length;
    recent = Buffer.concat([recent, bytes]).subarray(-TAIL_BYTES);
    const begun = logged - total;
    if (begun >= 0 && begun < tail.length) {
      counted = endsAlike(recent, tail.subarray(0, tail.length - begun)) ? { ...place, begun } : null;
    }
    const coversTail = recent.length >= afterLine && afterLine > 0;
    if (coversTail && endsAlike(recent, tail.subarray(0, afterLine)))
      matched = { ...place, begun: tail.length - afterLine };
  }
  return counted ?? matched;
}

function endsAlike(one: Buffer, other: Buffer): boolean {
  const length = Math.min(one.length, other.length);
  return one.subarray(one.length - length).equals(other.subarray(other.length - length));
}

async function* entriesOf(
  engine: Engine,
  id: string,
  { time }: LogPlace,
  signal: AbortSignal | undefined,
): AsyncGenerator<LogEntry> {
  const since =
    time === "" ? {} : { since: `${Math.floor(Date.parse(time) / 1_000)}.${/\.(\d+)/.exec(time)?.[1] ?? 0}` };
  const options = { stdout: true, stderr: true, timestamps: true, ...since };
  const output = await engine.does("read a node's log", async (docker) => {
    const container = docker.getContainer(id);
    if (!signal) return [await container.logs({ ...options, follow: false })];
    return (await container.logs({ ...options, follow: true, abortSignal: signal })) as Readable;
  });
  for await (const frames of framesOf(output)) {
    for (const frame of frames) {
      const end = frame.indexOf(" ");
      yield { time: frame.toString("latin1", 0, end), bytes: frame.subarray(end + 1) };
    }
  }
}
