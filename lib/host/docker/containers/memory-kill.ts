import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import type { Engine } from "../engine/engine.ts";
import { inspectContainer } from "../runs/things.ts";

/** How long to wait for the `oom` event. It follows within milliseconds once the engine has handled the exit. */
const LATE_MS = 1_000;

/**
 * Returns true if the kernel killed a stopped container for exceeding its memory limit. A busy engine sometimes learns
 * of the exit first and then leaves `OOMKilled` false, so this also waits for its `oom` event.
 * @throws CodedError NR-DOCKER-*
 */
export async function ranOutOfMemory(engine: Engine, name: string): Promise<boolean> {
  // The engine answers this only after it has handled the exit, which can take seconds.
  const container = await inspectContainer(engine, name);
  if (!container) return false;
  if (container.State.OOMKilled) return true;
  const since = Date.parse(container.State.StartedAt) / 1_000;
  const filters = JSON.stringify({ container: [container.Id], event: ["oom", "destroy"] });
  return await engine.does(`read the events of ${name}`, async (docker) => {
    const input = (await docker.getEvents({ filters, since })) as Readable;
    try {
      const lines = createInterface({ input, signal: AbortSignal.timeout(LATE_MS) });
      for await (const line of lines) return (JSON.parse(line) as { Action: string }).Action === "oom";
      return false;
    } finally {
      input.destroy();
    }
  });
}
