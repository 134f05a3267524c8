/** This isn't in interrupts.ts, because every command loads that file, and few of them need the logger. */
import { once } from "node:events";
import { listenForInterrupts } from "./interrupts.ts";
import { notes } from "./notes.ts";
import type { World } from "./world.ts";

/** Prints a notice, and waits for a signal. */
export async function untilSignal(text: string, world: World): Promise<void> {
  const { first, release } = listenForInterrupts(world);
  notes.info(text);
  await once(first, "abort").finally(release);
}
