/** This isn't in interrupts.ts, because every command loads that file, and few of them need the logger. */
import { once } from "node:events";
import type { CliContext } from "./context.ts";
import { listenForInterrupts } from "./interrupts.ts";
import { notes } from "./notes.ts";

/** Prints a notice, and waits for a signal. */
export async function untilSignal(text: string, context: CliContext): Promise<void> {
  const { first, release } = listenForInterrupts(context);
  notes.info(text);
  await once(first, "abort").finally(release);
}
