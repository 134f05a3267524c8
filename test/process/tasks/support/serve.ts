import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import type { Clock } from "../../../../lib/core/clock.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";

export interface FileServer {
  readonly url: string;
  requests(): Promise<{ url: string; range: string | null; authorization: string | null }[]>;
}

/**
 * Starts a server for the files in a folder; it ends with the test.
 * @param reportMs how long it waits for the client's reports of how much it has read
 */
export async function serve(t: TestContext, folder: string, reportMs = 1_000): Promise<FileServer> {
  const child = spawn(process.execPath, [join(import.meta.dirname, "server.ts"), folder, String(reportMs)], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill("SIGKILL"));
  const [port] = await new Promise<string[]>((resolve, reject) => {
    child.once("error", reject);
    createInterface(child.stdout).once("line", (line) => resolve([line]));
  });
  const url = `http://127.0.0.1:${port}`;
  return {
    url,
    requests: async () => (await (await fetch(`${url}/log`)).json()) as Awaited<ReturnType<FileServer["requests"]>>,
  };
}

/** A clock that runs twenty times as fast as the system clock. */
export const hurriedClock: Clock = {
  now: () => systemClock.now() * 20,
  sleep: (ms, signal) => systemClock.sleep(ms / 20, signal),
};
