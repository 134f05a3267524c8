import { writeSync } from "node:fs";
import { beforeEach } from "node:test";
import { inspect } from "node:util";
import { isMainThread } from "node:worker_threads";
import { keepTracking } from "./error-tracking.ts";
import { send } from "./send-report.ts";

/** Prints an uncaught error, because Node's test runner reports it only if it knows the test. */
const print = (error: unknown) => void writeSync(process.stderr.fd, `${inspect(error)}\n`);

if (isMainThread) {
  // Reporters see a test only after its first await, so they would miss a test that blocks the event loop.
  keepTracking(() => beforeEach((t) => send({ type: "began", name: t.name })));
  process.on("uncaughtExceptionMonitor", print).on("unhandledRejection", print);
}
