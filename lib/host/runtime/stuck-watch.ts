import { Worker } from "node:worker_threads";
import { checkOpenFiles } from "../machine/open-files.ts";

/**
 * How many seconds the main thread may block after a signal: before the handler has run (`unheard`), and after it
 * (`heard`), for example while it writes a large report.
 */
const PATIENCE = { unheard: 5, heard: 30 };

/**
 * The code of the watchdog thread. It uses an internal module, because Node has no public way to give signals to a
 * thread. If that breaks, only the thread fails. It counts ticks instead of reading a clock, so that a suspended
 * process doesn't seem stuck.
 */
const WATCH = `
const { parentPort, workerData: { exits, lastWords, patience } } = require("node:worker_threads");
const { startListeningIfSignal } = require("internal/process/signal");
let left = Infinity;
let ticks;
parentPort.on("message", () => (left = patience.heard));
for (const [name, code] of exits) {
  startListeningIfSignal(name);
  process.on(name, () => {
    left = Math.min(left, patience.unheard);
    ticks ??= setInterval(() => (--left > 0 ? parentPort.postMessage(null) : end(code)), 1000);
  });
}
function end(code) {
  clearInterval(ticks);
  // Only this ends a main thread that waits in a system call.
  setTimeout(() => process.kill(process.pid, "SIGKILL"), 3000);
  process.on("uncaughtException", () => {});
  setTimeout(() => {
    // The inspector can interrupt a loop. Closing standard error hides Node's notice about a debugger.
    globalThis.session = new (require("node:inspector").Session)();
    session.connectToMainThread();
    const expression = 'process.getBuiltinModule("node:fs").closeSync(2); process.reallyExit(' + code + ")";
    session.post("Runtime.evaluate", { expression });
  });
  require("node:fs").writeSync(2, lastWords);
}`;

/**
 * Ends this process if it is stuck in synchronous code after a signal, whose handler then never runs. Returns a function
 * that ends the watch.
 * @param exits the signals, each with its exit code
 */
export function exitIfStuck(exits: readonly (readonly [string, number])[], lastWords: string): () => void {
  if (process.versions["deno"] !== undefined) return () => undefined;
  try {
    // The thread needs file descriptors too, and must leave enough for a small network.
    checkOpenFiles(10);
    const workerData = { exits, lastWords, patience: PATIENCE };
    const thread = new Worker(WATCH, {
      eval: true,
      execArgv: ["--expose-internals"],
      env: {},
      stdout: true,
      stderr: true,
      workerData,
    });
    thread
      .on("message", () => thread.postMessage(null, []))
      .on("error", () => undefined)
      .unref();
    return () => void thread.terminate();
  } catch {
    // Do without the watchdog if threads or file descriptors have run out. The run reports that error itself.
    return () => undefined;
  }
}
