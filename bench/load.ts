/**
 * Compares the transaction generator with programs that only send, against a sink in another process that answers like
 * a node. It measures the transactions per second of four senders: the generator signing each transaction as it sends
 * it (`inline`), the generator with transactions signed ahead by a worker (`ahead`; the worker sleeps meanwhile), a
 * bare undici loop with prepared bodies, and autocannon. It also measures how late the generator starts transactions at
 * a fixed rate. A bare timer loop runs at the same time, so both see the same load on the machine.
 *
 * Rates are measured twice. With everything on one core (`taskset`) they show the work per transaction, whatever the
 * machine. With all cores, the sink's work doesn't use the sender's core, but signing does. The limits apply to the
 * first.
 *
 * Prints one JSON object. Fails if, on one core, the generator reaches less than half of the bare loop's rate, or nine
 * tenths of it with transactions signed ahead. Also fails if its 99th percentile of lateness is over twice the timer
 * loop's, or if it loses count of its starts.
 *
 * usage: node bench/load.ts [--rounds 3] [--open-loop-seconds 60] [--rate 1000]
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { ROUTES } from "../lib/model/chain/http/routes.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    "open-loop-seconds": { type: "string", default: "60" },
    rate: { type: "string", default: "1000" },
  },
});
const IN_FLIGHT = "64";
const PROGRAMS = fileURLToPath(new URL("./load-programs.ts", import.meta.url));
const SENDERS = ["bare", "inline", "ahead"] as const;
/**
 * Number of turns per round. In a turn, each sender sends for `TURN_MS`, which is short enough not to run out of
 * presigned transactions.
 */
const TURNS = 10;
const TURN_MS = 150;

/** Starts a program, pinned to `core` unless that is null. */
function start(core: number | null, script: string, args: readonly string[]) {
  const command = [process.execPath, script, ...args];
  const [program, ...rest] = core === null ? command : ["taskset", "-c", String(core), ...command];
  return spawn(program as string, rest, { stdio: ["pipe", "pipe", "inherit"] });
}

type Program = ReturnType<typeof start>;

/** Waits for a program to exit and parses its output as JSON. */
async function answerOf(program: Program): Promise<unknown> {
  const [said] = await Promise.all([text(program.stdout), once(program, "exit")]);
  if (program.exitCode !== 0) throw new Error(`${program.spawnargs.join(" ")} exited with code ${program.exitCode}`);
  return JSON.parse(said) as unknown;
}

async function nextLine(program: Program): Promise<string> {
  const over = new AbortController();
  const data = once(program.stdout, "data", { signal: over.signal });
  const gone = once(program, "exit", { signal: over.signal }).then(() => {
    throw new Error(`${program.spawnargs.join(" ")} exited unexpectedly`);
  });
  try {
    const [line] = (await Promise.race([data, gone])) as [Buffer];
    return String(line).trim();
  } finally {
    over.abort();
    await Promise.allSettled([data, gone]);
  }
}

async function end(program: Program): Promise<void> {
  if (program.exitCode !== null) return;
  program.stdin.end();
  await once(program, "exit");
}

/** Starts a sink server and passes its port to `work`. */
async function withSink<T>(core: number | null, work: (port: string) => Promise<T>): Promise<T> {
  const sink = start(core, PROGRAMS, ["sink"]);
  try {
    return await work(await nextLine(sink));
  } finally {
    await end(sink);
  }
}

/**
 * Measures each sender's exchanges per second, and the generator's rates relative to the bare loop. The senders take
 * turns within a second or two, because the speed of a shared machine changes from second to second.
 */
async function rates(core: number | null) {
  const turns: Record<(typeof SENDERS)[number], number>[] = [];
  const cannons: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    await withSink(core, async (port) => {
      const senders: Program[] = [];
      try {
        // Start the senders one at a time; each reports that it is ready once it has warmed up.
        for (const sender of SENDERS) {
          const program = start(core, PROGRAMS, [sender, "--port", port]);
          senders.push(program);
          await nextLine(program);
        }
        for (let turn = 0; turn < TURNS; turn++) turns.push(await oneTurn(senders));
      } finally {
        await Promise.all(senders.map(end));
      }
      cannons.push(await cannon(core, port));
    });
  }
  const middle = (of: (turn: (typeof turns)[number]) => number) => median(turns.map(of));
  return {
    perSecond: {
      ...Object.fromEntries(SENDERS.map((sender) => [sender, Math.round(middle((turn) => turn[sender]))])),
      autocannon: Math.round(median(cannons)),
    },
    ofBare: { inline: middle(({ inline, bare }) => inline / bare), ahead: middle(({ ahead, bare }) => ahead / bare) },
  };
}

async function oneTurn(senders: readonly Program[]): Promise<Record<(typeof SENDERS)[number], number>> {
  const found: [string, number][] = [];
  for (const [i, program] of senders.entries()) {
    program.stdin.write(`${TURN_MS}\n`);
    found.push([SENDERS[i] as string, Number(await nextLine(program))]);
  }
  return Object.fromEntries(found) as Record<(typeof SENDERS)[number], number>;
}

/** Measures autocannon with a single body. */
async function cannon(core: number | null, port: string): Promise<number> {
  const body = String(await answerOf(start(null, PROGRAMS, ["body"])));
  const flags = ["-j", "-m", "POST", "-H", "content-type=application/json", "-c", IN_FLIGHT, "-d", "3"];
  const url = `http://127.0.0.1:${port}${ROUTES.submit.path}`;
  const program = fileURLToPath(import.meta.resolve("autocannon"));
  const { requests } = (await answerOf(start(core, program, [...flags, "-n", "-b", body, url]))) as {
    readonly requests: { readonly average: number };
  };
  return requests.average;
}

/** Runs the workload at a fixed rate, and a bare timer loop at the same time. */
async function openLoop() {
  const seconds = ["--seconds", values["open-loop-seconds"], "--rate", values.rate];
  return await withSink(null, async (port) => {
    const timer = start(null, PROGRAMS, ["timer", ...seconds]);
    const generator = start(null, PROGRAMS, ["open", "--port", port, ...seconds]);
    await nextLine(timer);
    await nextLine(generator);
    timer.stdin.end("begin");
    const [open, timerLags] = await Promise.all([answerOf(generator), answerOf(timer)]);
    const { lags, ...counts } = open as Record<"planned" | "sent" | "missed", number> & { readonly lags: number[] };
    return { ...counts, lag: percentiles(lags), timerLag: percentiles(timerLags as number[]) };
  });
}

function median(list: readonly number[]): number {
  return list.toSorted((a, b) => a - b)[Math.floor(list.length / 2)] ?? Number.NaN;
}

function percentiles(list: readonly number[]): Record<"p50" | "p99" | "p999" | "max", number> {
  const sorted = list.toSorted((a, b) => a - b);
  const at = (share: number) =>
    Number((sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0).toFixed(2));
  return { p50: at(0.5), p99: at(0.99), p999: at(0.999), max: at(1) };
}

const open = await openLoop();
const oneCore = await rates(0);
const allCores = await rates(null);
const promises = {
  inlineIsHalfOfBare: oneCore.ofBare.inline >= 0.5,
  aheadIsNineTenthsOfBare: oneCore.ofBare.ahead >= 0.9,
  lagAtMostTwiceTheTimers: open.lag.p99 <= 2 * open.timerLag.p99,
  everyStartCounted: open.planned > 0 && open.sent + open.missed === open.planned,
};
process.stdout.write(`${JSON.stringify({ oneCore, allCores, openLoop: open, promises }, null, 2)}\n`);
if (Object.values(promises).includes(false)) process.exitCode = 1;
