/** Lowers the CPU priority of a test's process, so that it doesn't slow down networks that run in real time. */
import { existsSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { isMainThread } from "node:worker_threads";
import { systemCode } from "../../lib/core/errors.ts";

/** This niceness gives a tenth of the CPU share of each other busy process, so limits in real time must be loose. */
const NICE = 10;
/** Linux may share the CPU equally among sessions, whatever their processes' priority. Each test has its own session. */
const SESSION_PRIORITY = "/proc/self/autogroup";

if (isMainThread) {
  setPriority(NICE);
  try {
    if (existsSync(SESSION_PRIORITY)) writeFileSync(SESSION_PRIORITY, String(NICE));
  } catch (thrown) {
    // Ignore the error: the kernel limits how often unprivileged users may set this. The test then runs at normal
    // priority.
    if (systemCode(thrown) === undefined) throw thrown;
  }
}
