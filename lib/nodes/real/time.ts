import { CodedError } from "../../core/errors.ts";
import { timeServer } from "../../host/machine/time-server.ts";
import type { BindContext } from "../../model/node/node-program.ts";

/**
 * Returns the address of a time server for real nodes; null if they run on another machine. Without a time server, a
 * paused node never makes up the slots that it missed.
 * @throws CodedError NR-NODE-KIND if the plan pauses nodes that can't reach a time server
 */
export async function timeServerFor(
  context: Pick<BindContext, "gateway" | "needs" | "timeServer">,
): Promise<string | null> {
  const server = context.timeServer === undefined ? await timeServer(context.gateway) : context.timeServer;
  if (server !== null || !context.needs.includes("node.pause")) return server;
  const message =
    "real nodes need a time server after a pause, but these containers can't reach the one on this machine";
  throw new CodedError("NR-NODE-KIND", message, {
    hint: "Remove the pause, or use --backend local or a Docker Engine that runs as root on this machine.",
  });
}
