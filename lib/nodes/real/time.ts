import { CodedError } from "../../core/errors.ts";
import { timeServer } from "../../host/machine/time-server.ts";
import type { BindContext } from "../../model/node-kind.ts";

/**
 * Returns the address of a time server for real nodes; null if they run on another machine. Without one, a node that
 * stood still stays as many slots behind.
 * @throws CodedError NR-NODE-KIND if the plan pauses nodes that have none
 */
export async function timeServerFor({
  gateway,
  needs,
  timeServer: given,
}: Pick<BindContext, "gateway" | "needs" | "timeServer">): Promise<string | null> {
  const server = given === undefined ? await timeServer(gateway) : given;
  if (server !== null || !needs.includes("node.pause")) return server;
  throw new CodedError(
    "NR-NODE-KIND",
    "real nodes need a time server after a pause, but these containers can't reach the one on this machine",
    {
      hint: "Remove the pause, or use --deployer local or a Docker Engine that runs as root on this machine.",
    },
  );
}
