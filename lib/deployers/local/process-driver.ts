import { access, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, systemCode } from "../../core/errors.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { processUsage } from "../../host/processes/process-usage.ts";
import { lookAt, processesOf } from "../../host/processes/processes.ts";
import { runningProgram } from "../../host/programs/running-program.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import { copyState, stateFiles } from "../../host/snapshots/state-files.ts";
import type { DiskCondition, ProcessObservation, ProcessUsage } from "../../model/backend/cluster.ts";
import { type DeployContext } from "../../model/backend/deployer.ts";
import type { Exit, SpawnedProcess, SpawnSpec } from "../../model/backend/spawner.ts";
import type { NodeConditions } from "../../model/conditions.ts";
import { cutWarning } from "../../model/logs/log-limit.ts";
import { OWNER_TOKEN } from "../../model/node/owner-token.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import { isService } from "../../model/service.ts";
import { observationOf } from "../cluster.ts";
import type { DeliveredNode } from "../managed/deliver.ts";
import type { NodeDriver, NodeExit, StartedNode, StartMark } from "../managed/driver.ts";
import { insideFolder, nodeLog, writeNodeFiles } from "../managed/node-files.ts";
import { listenAddresses } from "./addresses.ts";
import { isFull, readyForFullDisk, setFull } from "./full-disk.ts";
import { firstTaken, keepsConnection } from "./listeners.ts";
import { describeTaken } from "./reserve.ts";

/** Exit code of a node that could not listen on one of its ports; its log says `NR-NODE-PORT`. */
const EXIT_PORT_TAKEN = 3;
/** The subfolder of a node's folder that holds the state that would survive a power cut. */
const DURABLE = ".durable-state";

/** Controls a node that runs as a local process. */
export class ProcessDriver implements NodeDriver {
  readonly #context: DeployContext;
  readonly #token: string | undefined;
  #node: DeliveredNode;
  #process: SpawnedProcess | null = null;
  #disk: DiskCondition = "sound";

  /** @param token the {@link OWNER_TOKEN} of an embedded node */
  constructor(context: DeployContext, node: DeliveredNode, token: string | undefined) {
    this.#token = token;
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
      // Record the process in the callback, because it may still start after `spawn` has timed out.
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

  async setDisk(condition: DiskCondition, isStopped: boolean): Promise<void> {
    const durable = join(this.#node.home, DURABLE);
    if (this.#disk === "volatile") {
      if (isStopped) await this.restoreState(durable);
      await rm(durable, { recursive: true, force: true });
    }
    if (condition === "volatile") await this.saveState(durable);
    if (condition === "full" || this.#disk === "full") {
      // Include child processes, because a wrapper script may have started the real program as its child.
      const own = processesOf(this.#context.runId).filter(({ node }) => node === this.#node.bound.name);
      await Promise.all(own.map(({ pid }) => setFull(pid, condition === "full")));
    }
    this.#disk = condition;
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
    const isSound = this.#disk === "full" && found && !isFull(found.pid);
    const disk = this.#disk !== "sound" && !isSound && { disk: this.#disk };
    if (!found) return { ...observationOf(null), ...disk };
    const seen = observationOf({ paused: found.paused, identity: `pid ${found.pid} @ ${found.startTicks}` });
    return { ...seen, ...disk, ...(await runningProgram(found.pid, this.#node.rendered)) };
  }

  async usage(): Promise<ProcessUsage | null> {
    const process = this.#process;
    const usage = process && lookAt(process) ? processUsage(process.pid) : null;
    return usage && { ...usage, ...(await this.#diskUsage()) };
  }

  /** Measures the node's disk use. Returns no size if the node deletes a file meanwhile; the next sample has one. */
  async #diskUsage(): Promise<{ readonly diskBytes?: number }> {
    const { home, rendered } = this.#node;
    try {
      const sizes = await Promise.all((await stateFiles(home, rendered.state)).map((file) => stat(join(home, file))));
      return { diskBytes: sumBy(sizes, ({ size }) => size) };
    } catch (thrown) {
      if (systemCode(thrown) === undefined) throw thrown;
      return {};
    }
  }

  /** Computed for each start, because the executable may have been replaced. @throws CodedError NR-HOST-REPLACED */
  #spec(): SpawnSpec {
    const { name } = this.#node.bound;
    const { program, args, env: own, takesInput } = this.#node.rendered;
    const env = program === "self" && this.#token ? { ...own, [OWNER_TOKEN.variable]: this.#token } : own;
    const command = program === "self" ? selfCommand(args) : { command: program.path, args };
    const logFile = nodeLog(this.#context.folder, name);
    const spec = { name, ...command, cwd: this.#node.home, env, logFile, ...(takesInput && { takesInput }) };
    const mayFill = this.#context.needs.includes("disk.full") && !isService(this.#node.planned);
    return mayFill ? readyForFullDisk(spec, this.#disk === "full") : spec;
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
    // For programs other than nomos-run, the exit code doesn't show the cause. All we know is that a port is in use.
    const before = ours ? "" : `exit code ${code}, and `;
    return { code, signal, why: `NR-LOCAL-PORT-TAKEN: ${before}${what}` };
  }
}
