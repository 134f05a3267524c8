import { Agent, get } from "node:http";
import { pause } from "../../../core/wait.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { type Boot, SUPERVISOR_PORT } from "./protocol.ts";

const ANSWER_MS = 400;
const RETRY_MS = 100;
const kept = new Agent({ keepAlive: true, maxSockets: 1 });

/** Asks another supervisor whether it is up or has started its program. Returns false if it doesn't respond. */
export function askPeer(
  host: string,
  question: Boot["after"]["are"],
  connection: "new" | "kept" = "new",
): Promise<boolean> {
  return new Promise((resolve) => {
    const options = { host, port: SUPERVISOR_PORT, path: `/${question}`, agent: connection === "kept" && kept };
    get({ ...options, signal: AbortSignal.timeout(ANSWER_MS) }, (response) => {
      response.resume().once("close", () => resolve(response.statusCode === 200));
    }).on("error", () => resolve(false));
  });
}

/** Waits for other supervisors. The runner enforces the timeout, since only it can find out why a pod is stuck. */
export async function awaitPeers({ hosts, are }: Boot["after"], signal: AbortSignal): Promise<void> {
  const began = systemClock.now();
  for (const host of hosts) {
    while (!signal.aborted && !(await askPeer(host, are))) {
      // Back off over time: a large network starts slowly, and constant polling would overload the first node.
      await pause(systemClock, Math.min(2_000, Math.max(RETRY_MS, (systemClock.now() - began) / 50)), signal);
    }
  }
}
