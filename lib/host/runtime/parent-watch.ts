import { Worker } from "node:worker_threads";

const WATCH = `
const { parent, graceMs } = require("node:worker_threads").workerData;
const look = setInterval(() => {
  if (process.ppid === parent) return;
  clearInterval(look);
  setTimeout(() => process.kill(process.pid, "SIGKILL"), graceMs);
}, 1000);`;

/** Kills this process some time after its parent has gone. A thread does that, because an endless loop stops all timers. */
export function dieAfterParent(graceMs: number): void {
  const thread = new Worker(WATCH, { eval: true, execArgv: [], workerData: { parent: process.ppid, graceMs } });
  // A runtime that can't run this thread still has the end of its input, which ends all but a stuck process.
  thread.on("error", () => undefined).unref();
}
