import type { Engine } from "../host/docker/engine/engine.ts";
import type { TaskContext } from "../model/task.ts";

/** Connects to the Docker Engine. Imports the client lazily: every plan loads the built-in tasks, but few run one. */
export async function engineFor({ env, clock }: Pick<TaskContext, "env" | "clock">): Promise<Engine> {
  const { engineAddress } = await import("../host/docker/engine/address.ts");
  const { connectEngine } = await import("../host/docker/engine/engine.ts");
  return await connectEngine(engineAddress(env), clock);
}
