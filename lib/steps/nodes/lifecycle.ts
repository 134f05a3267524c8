import type { StepTools } from "../tools.ts";

/** Starts and stops a node. */
export interface Lifecycle {
  /** Starts the node, and waits until it answers. */
  start(): Promise<void>;
  /** Shuts the node down: SIGTERM, and SIGKILL after 5 s. */
  stop(): Promise<void>;
  /** Kills the node with SIGKILL. */
  kill(): Promise<void>;
  /** Stops the node and starts it again. */
  restart(): Promise<void>;
}

export function lifecycle(tools: StepTools, name: string): Lifecycle {
  const { ctx, leftDown } = tools;
  const { control } = ctx.cluster;
  const act = (verb: keyof Lifecycle) => () =>
    tools.step({ title: `${verb} ${name}`, nodes: [name] }, async () => {
      await control[verb](name, ctx.signal);
      if (verb === "stop" || verb === "kill") leftDown.add(name);
      else leftDown.delete(name);
    });
  return { start: act("start"), stop: act("stop"), kill: act("kill"), restart: act("restart") };
}
