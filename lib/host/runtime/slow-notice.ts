import type { Worker } from "node:worker_threads";
import { checkOpenFiles } from "../machine/open-files.ts";
import { backgroundClock } from "../machine/system-clock.ts";

/** The thread counts ticks instead of reading a clock, so that a suspended process doesn't seem slow. */
const NOTICE = `
let ticks;
require("node:worker_threads").parentPort.on("message", (notice) => {
  clearInterval(ticks);
  let left = notice?.seconds;
  if (notice) ticks = setInterval(() => --left === 0 && require("node:fs").writeSync(2, notice.text), 1000);
});`;

/**
 * Starting a thread costs about 25 ms of CPU time, so an idle thread stays for this long in case it is needed again.
 */
const LINGER_MS = 100;

let thread: Worker | undefined;
let watches = 0;

/**
 * Prints a text on standard error, unless the result is disposed of in time. Another thread prints it, because the main
 * thread may be in a loop or a system call.
 */
export function noticeAfter(seconds: number, text: string): Disposable {
  thread ??= startThread();
  thread?.postMessage({ seconds, text }, []);
  watches++;
  return {
    [Symbol.dispose]() {
      watches--;
      thread?.postMessage(null, []);
      void backgroundClock.sleep(LINGER_MS).then(() => {
        if (watches > 0) return;
        void thread?.terminate();
        thread = undefined;
      });
    },
  };
}

function startThread(): Worker | undefined {
  try {
    checkOpenFiles(10);
    const { Worker } = process.getBuiltinModule("node:worker_threads");
    const started = new Worker(NOTICE, { eval: true, execArgv: [], env: {}, stdout: true, stderr: true });
    started.on("error", () => undefined).unref();
    return started;
  } catch {
    // Do without the notice if threads or file descriptors have run out.
    return undefined;
  }
}
