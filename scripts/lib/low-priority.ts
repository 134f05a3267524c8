/** Lowers the CPU priority of a test's process, so that it doesn't slow down networks that run in real time. */
import { existsSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { isMainThread } from "node:worker_threads";
import { systemCode } from "../../lib/core/errors.ts";

/**
 * At this niceness, a test gets a tenth as much CPU time as any other busy process, so its real-time limits must be
 * generous.
 */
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
