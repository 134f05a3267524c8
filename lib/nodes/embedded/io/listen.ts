import { once } from "node:events";
import type { Server } from "node:net";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: "another process is using this address",
  EADDRNOTAVAIL: "this machine doesn't have this address",
  EACCES: "this user isn't allowed to use this address",
};

/**
 * Starts a server and resolves once it is listening.
 * @param what names the service in the error message
 * @throws CodedError NR-NODE-PORT naming address and port
 */
export async function listen(server: Server, host: string, port: number, what: string): Promise<void> {
  await once(server.listen({ host, port }), "listening").catch((error: unknown) => {
    const reason = REASONS[systemCode(error) ?? ""] ?? errorText(error);
    throw new CodedError("NR-NODE-PORT", `can't listen on ${host}:${port} (${what}): ${reason}`, {
      hint: "Make this address available, or configure the node with a different one.",
      cause: error,
    });
  });
}
