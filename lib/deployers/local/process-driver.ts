import { access, rm } from "node:fs/promises";
import { CodedError } from "../../core/errors.ts";
import { processUsage } from "../../host/processes/process-usage.ts";
import { lookAt, processesOf } from "../../host/processes/processes.ts";
import { runningProgram } from "../../host/programs/running-program.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import { copyState } from "../../host/snapshots/state-files.ts";
import type { ProcessObservation, ProcessUsage } from "../../model/cluster.ts";
import type { NodeConditions } from "../../model/conditions.ts";
import { type DeployContext } from "../../model/deployer.ts";
import { cutWarning } from "../../model/log-limit.ts";
import { isService } from "../../model/service.ts";
import type { Exit, SpawnedProcess, SpawnSpec } from "../../model/spawner.ts";
import type { StartSettings } from "../../model/start-settings.ts";
import { observationOf } from "../cluster.ts";
import type { DeliveredNode } from "../managed/deliver.ts";
import type { NodeDriver, NodeExit, StartedNode, StartMark } from "../managed/driver.ts";
import { insideFolder, nodeLog, writeNodeFiles } from "../managed/node-files.ts";
import { listenAddresses } from "./addresses.ts";
import { firstTaken, keepsConnection } from "./listeners.ts";
import { describeTaken } from "./reserve.ts";

/** Exit code of a node that could not listen on one of its ports; its log says `NR-NODE-PORT`. */
const EXIT_PORT_TAKEN = 3;

/** Controls a node that runs as a local process. */
export class ProcessDriver implements NodeDriver {
  readonly #context: DeployContext;
  #node: DeliveredNode;
  #process: SpawnedProcess | null = null;

  constructor(context: DeployContext, node: DeliveredNode) {
    this.#context = context;
    this.#node = node;
  }

  async redeliver(conditions: NodeConditions, settings: StartSettings): Promise<void> {
    const rendered = this.#node.render(conditions, settings);
    await writeNodeFiles(this.#node.home, rendered.files);
    this.#node = { ...this.#node, rendered };
  }

  async start({ start, by }: StartMark): Promise<StartedNode> {
    const { spawner, inventory, events } = this.#context;
    const { home, bound, rendered } = this.#node;
    if (by === "fault" && rendered.later) await writeNodeFiles(home, rendered.later.files);
    const process = await spawner.spawn(this.#spec(), {
      // Recorded in the callback, because the process may still start after `spawn` has timed out.
      started: (identity) => {
        const id = `pid ${identity.pid} @ ${identity.startTicks}`;
        const name = `${bound.name}, start ${start}`;
        inventory.add({ kind: "process", id, name, by }, async () => lookAt(identity) === null);
      },
      logCut: () => events.emit("warning", { text: cutWarning(bound.name) }),
    });
    this.#process = process;
    return {
      handle: `pid ${process.pid}`,
      process: { kind: "pid", id: String(process.pid) },
      exited: process.exited.then((exit) => this.#explained(exit)),
      signal: (signal) => spawner.signal(process.pid, signal),
      look: async () => lookAt(process),
      write: (text) => spawner.write(process.pid, text),
      listens: (port) => keepsConnection({ host: bound.host, port }, 0),
    };
  }

  async checkAddresses(): Promise<void> {
    const taken = await firstTaken(listenAddresses(this.#node.bound));
    if (!taken) return;
    throw new CodedError("NR-LOCAL-PORT-TAKEN", `${this.#node.bound.name} can't start: ${describeTaken(taken)}`, {
      hint: "Stop that program. Nodes keep their addresses for the whole run.",
    });
  }

  async wipe(): Promise<void> {
    await Promise.all(this.#state().map((path) => rm(path, { recursive: true, force: true })));
  }

  async saveState(folder: string): Promise<void> {
    await copyState(this.#node.home, folder, this.#node.rendered.state);
  }

  async restoreState(folder: string): Promise<void> {
    await this.wipe();
    await copyState(folder, this.#node.home, this.#node.rendered.state);
  }

  async hasState(): Promise<boolean> {
    const checks = await Promise.allSettled(this.#state().map((path) => access(path)));
    return checks.some(({ status }) => status === "fulfilled");
  }

  /** Finds the node's process in the process table, ignoring its children. */
  async observe(): Promise<ProcessObservation> {
    const { name } = this.#node.bound;
    const all = processesOf(this.#context.runId);
    const guardian = all.find(({ role }) => role === "guardian");
    const found = all.find(({ role, node, parent }) => role === "node" && node === name && parent === guardian?.pid);
    if (!found) return observationOf(null);
    const seen = observationOf({ paused: found.paused, identity: `pid ${found.pid} @ ${found.startTicks}` });
    return { ...seen, ...(await runningProgram(found.pid, this.#node.rendered)) };
  }

  async usage(): Promise<ProcessUsage | null> {
    const process = this.#process;
    return process && lookAt(process) ? processUsage(process.pid) : null;
  }

  /** Computed for each start, because the executable may have been replaced. @throws CodedError NR-HOST-REPLACED */
  #spec(): SpawnSpec {
    const { name } = this.#node.bound;
    const { program, args, env, takesInput } = this.#node.rendered;
    const command = program === "self" ? selfCommand(args) : { command: program.path, args };
    const logFile = nodeLog(this.#context.folder, name);
    return { name, ...command, cwd: this.#node.home, env, logFile, ...(takesInput && { takesInput }) };
  }

  /** Returns the absolute paths of the node's state. */
  #state(): readonly string[] {
    const { home, rendered } = this.#node;
    return rendered.state.map((path) => insideFolder(home, path));
  }

  async #explained({ code, signal }: Exit): Promise<NodeExit> {
    if (code === null || code === 0) return { code, signal };
    const ours = code === EXIT_PORT_TAKEN && !isService(this.#node.planned);
    const taken = await firstTaken(listenAddresses(this.#node.bound));
    if (!taken && !ours) return { code, signal };
    const what = taken ? describeTaken(taken) : "a port was in use but is free again";
    // Other programs have their own exit codes, so all we know is that one of the ports is in use.
    const before = ours ? "" : `exit code ${code}, and `;
    return { code, signal, why: `NR-LOCAL-PORT-TAKEN: ${before}${what}` };
  }
}
