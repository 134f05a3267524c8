import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Binding } from "../../lib/model/backend/binding.ts";

/**
 * Lists what a run left on this machine: processes, sockets that listen where its nodes did, and files in its temporary
 * folder. This check doesn't use the product's own code. Other runs may be up at the same time.
 */
export function leftByRun(folder: string, temporary: string): string[] {
  const { runId, nodes } = JSON.parse(readFileSync(join(folder, "binding.json"), "utf8")) as Binding;
  const ports = new Set(
    nodes.flatMap(({ host, apiPort, testingPort, peerPort }) =>
      [apiPort, testingPort, peerPort].map((port) => `${host}:${port}`),
    ),
  );
  return [
    ...new Set([...markedProcesses(runId), ...processesWith(temporary)]),
    ...loopbackListeners().filter((address) => ports.has(address)),
    ...readdirSync(temporary),
  ];
}

/** Returns the processes that have a run's id in their environment, as `pid command`. */
export function markedProcesses(runId = ""): string[] {
  return processesWith(`NOMOS_RUN_ID=${runId}`);
}

/** Returns processes whose environment contains a text, as `pid command`. */
export function processesWith(text: string): string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const marked = readFileSync(`/proc/${pid}/environ`, "latin1").includes(text);
        const command = readFileSync(`/proc/${pid}/cmdline`, "latin1").replaceAll("\0", " ").trim();
        return marked && command !== "" ? [`${pid} ${command}`] : [];
      } catch {
        // The process exited after it was listed, or is a kernel thread.
        return [];
      }
    })
    .toSorted();
}

/** Returns the TCP sockets that listen on loopback addresses, as `host:port`. */
function loopbackListeners(): string[] {
  const LISTEN = "0A";
  return readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === LISTEN)
    .map(([, address = ""]) => {
      // The kernel writes the bytes of the host in reverse, and the port as a number.
      const [host = "", port = ""] = address.split(":");
      return `${[...Buffer.from(host, "hex")].toReversed().join(".")}:${Number.parseInt(port, 16)}`;
    })
    .filter((address) => address.startsWith("127."));
}
