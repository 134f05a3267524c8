import type { Duplex } from "node:stream";
import type Docker from "dockerode";

/** Connects to a container's standard input. The library's `attach` sends a body, which the program would read. */
export function attachTo({ modem }: Docker, name: string, streams: { stdin: true; stdout?: true }): Promise<Duplex> {
  const path = `/containers/${name}/attach?`;
  const request = { path, method: "POST", options: { stream: true, ...streams }, file: Buffer.alloc(0) };
  return new Promise((resolve, reject) => {
    modem.dial({ ...request, hijack: true, isStream: true, statusCodes: {} }, (error, attached) => {
      if (error) return reject(error);
      // Ignore socket errors, because the container's exit explains why the connection broke.
      resolve((attached as Duplex).on("error", () => undefined));
    });
  });
}
