import { Worker } from "node:worker_threads";

const WATCH = `
const { parent, graceMs } = require("node:worker_threads").workerData;
const look = setInterval(() => {
  if (process.ppid === parent) return;
  clearInterval(look);
  setTimeout(() => process.kill(process.pid, "SIGKILL"), graceMs);
}, 1000);`;

/**
 * Kills this process some time after its parent has exited. This uses a thread, because an endless loop would block
 * timers.
 */
export function dieAfterParent(graceMs: number): void {
  const thread = new Worker(WATCH, { eval: true, execArgv: [], workerData: { parent: process.ppid, graceMs } });
  // Ignore a failure of the thread. The process still exits when its input closes, unless it is stuck.
  thread.on("error", () => undefined).unref();
}
