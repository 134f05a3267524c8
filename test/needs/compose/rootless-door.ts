import { once } from "node:events";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { TestContext } from "node:test";

/**
 * Opens a proxy socket to this machine's Docker Engine, and returns the value for DOCKER_HOST. The proxy reports the
 * engine as rootless, like an engine with a separate network. It forwards everything else unchanged.
 */
export async function rootlessDoor(t: TestContext, folder: string): Promise<string> {
  const path = join(folder, "docker.sock");
  const server = createServer((asked, answered) => {
    const { method, url, headers } = asked;
    const call = request({ socketPath: "/var/run/docker.sock", method, path: url, headers }, (answer) => {
      const { statusCode = 500 } = answer;
      if (!url?.endsWith("/info")) {
        answered.writeHead(statusCode, answer.headers);
        answered.flushHeaders();
        answer.pipe(answered);
        return;
      }
      json(answer).then(
        (info) => {
          const said = { ...(info as object), SecurityOptions: ["name=seccomp,profile=default", "name=rootless"] };
          answered.writeHead(statusCode, { "content-type": "application/json" });
          answered.end(JSON.stringify(said));
        },
        () => answered.destroy(),
      );
    });
    call.on("error", () => answered.destroy());
    asked.pipe(call);
  }).listen(path);
  await once(server, "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `unix://${path}`;
}
