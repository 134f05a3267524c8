import { spawn } from "node:child_process";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Writable } from "node:stream";
import { Changes } from "../../../core/changes.ts";
import { systemCode } from "../../../core/errors.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { readSystemFile } from "../../../host/machine/system-file.ts";
import { processTable } from "../../../host/processes/process-table.ts";
import { processUsage } from "../../../host/processes/process-usage.ts";
import { Relay } from "../../../host/relay/relay.ts";
import { selfCommand } from "../../../host/runtime/self.ts";
import type { ProcessSignal } from "../../../model/backend/spawner.ts";
import type { CallResult, Launch, ProgramState } from "./protocol.ts";
import { RecentOutput } from "./recent-output.ts";

/** A shell's exit code for a program that doesn't exist. */
const NOT_STARTED = 127;
/** How long to wait for output after the exit. A process that left the group could keep the pipes open forever. */
const DRAIN_MS = 500;

/** The program in a pod, across all its restarts. */
export class SupervisedProgram {
  readonly output = new RecentOutput();
  /** Reports new output and new states. */
  readonly changes = new Changes();
  state: ProgramState = { start: 0, exit: null };
  /** The fault-injecting proxy for the node's traffic. It opens no sockets until a start of the node needs them. */
  readonly relay = new Relay();
  #relayOpened: Promise<unknown> | undefined;
  readonly #context: SupervisorContext;
  #pid: number | undefined;
  #stdin: Writable | null = null;
  #lastInput = 0;
  #isAbandoned = false;

  constructor(context: SupervisorContext) {
    this.#context = context;
  }

  get isRunning(): boolean {
    return this.state.start > 0 && this.state.exit === null;
  }

  /** Opens the relay that a start of the node needs, unless it is already open. Call this before `start`. */
  async prepare({ relay }: Launch): Promise<void> {
    if (!relay) return;
    await (this.#relayOpened ??= this.relay.open(relay.spec));
    this.relay.set(relay.faults);
  }

  /** Writes the files and starts the program. Ignores a repeated request with the same start number. */
  start(start: number, { program, args, env, files, takesInput, folder: inner = "" }: Launch): void {
    if (start <= this.state.start) return;
    if (this.isRunning) throw new Error(`start ${this.state.start} is still running`);
    const { folder } = this.#context;
    for (const { path, content, encoding, mode } of files) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), content, encoding);
      if (mode !== undefined) chmodSync(join(folder, path), mode);
    }
    const cwd = join(folder, inner);
    mkdirSync(cwd, { recursive: true });
    const line = program === null ? selfCommand(args) : { command: program, args };
    const killsBefore = memoryKills();
    const child = spawn(line.command, line.args, {
      cwd,
      env: { ...this.#context.env, ...env },
      detached: true,
      stdio: [takesInput ? "pipe" : "ignore", "pipe", "pipe"],
    });
    this.#pid = child.pid;
    // Ignore write errors: a program may close its input, or exit before it has read all of it.
    this.#stdin = child.stdin?.on("error", () => undefined) ?? null;
    this.#enter({ start, exit: null });
    const pipes = [child.stdout, child.stderr].filter((pipe) => pipe !== null);
    for (const pipe of pipes) pipe.on("data", (bytes: Buffer) => this.#print(bytes));
    child.once("error", (error) => this.#print(Buffer.from(`[nomos-run] can't start the program: ${error.message}\n`)));
    child.once("exit", () => {
      // Kill any remaining children, which would keep the ports open.
      this.signal("SIGKILL");
      this.#pid = undefined;
      void systemClock.sleep(DRAIN_MS).then(() => pipes.map((pipe) => pipe.destroy()));
    });
    child.once("close", (code, signal) => {
      const outOfMemory = signal === "SIGKILL" && memoryKills() > killsBefore;
      const exit = { code: child.pid === undefined ? NOT_STARTED : code, signal, outOfMemory };
      this.#enter({ start, exit: this.#isAbandoned ? { ...exit, isAbandoned: true } : exit });
    });
  }

  /** Signals the program and its children. Returns false if it has ended. */
  signal(signal: ProcessSignal): boolean {
    try {
      return this.#pid !== undefined && process.kill(-this.#pid, signal);
    } catch (thrown) {
      if (systemCode(thrown) === "ESRCH") return false;
      throw thrown;
    }
  }

  /** Appends text to the program's input. Ignores a repeated request. Returns false if the program has ended. */
  input(serial: number, text: string): boolean {
    if (serial <= this.#lastInput) return true;
    if (this.#pid === undefined) return false;
    this.#lastInput = serial;
    this.#stdin?.write(text);
    return true;
  }

  /** Kills a program whose runner is gone, so that it no longer loads the cluster. */
  abandon(): void {
    this.#isAbandoned = this.signal("SIGKILL");
    if (this.#isAbandoned) this.#print(Buffer.from("[nomos-run] stopping the program, because its runner is gone\n"));
  }

  /** Returns the program's process and its descendants. A script may only wrap the real program. */
  processes(): readonly number[] {
    const withChildren = (pid: number): number[] => {
      const children = readSystemFile(`/proc/${pid}/task/${pid}/children`)?.match(/\d+/g) ?? [];
      return [pid, ...children.map(Number).flatMap(withChildren)];
    };
    return this.#pid === undefined ? [] : withChildren(this.#pid);
  }

  look(): CallResult<"look"> {
    const found = this.#pid === undefined ? null : processTable.look(this.#pid);
    if (!found) return null;
    return { paused: found.paused, identity: `pid ${found.pid} @ ${found.startTicks}`, usage: processUsage(found.pid) };
  }

  #print(bytes: Buffer): void {
    this.#context.output.write(bytes);
    this.output.append(bytes);
    this.changes.notify();
  }

  #enter(state: ProgramState): void {
    this.state = state;
    this.changes.notify();
  }
}

/** The environment, working folder and standard output of the supervisor's process. */
export interface SupervisorContext {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly folder: string;
  /** The container's log. */
  readonly output: { write(text: string | Uint8Array): unknown };
}

/** Returns the number of OOM kills in this container, from cgroups v2 or v1. */
function memoryKills(): number {
  const text =
    readSystemFile("/sys/fs/cgroup/memory.events") ?? readSystemFile("/sys/fs/cgroup/memory/memory.oom_control");
  return Number(/^oom_kill (\d+)$/m.exec(text ?? "")?.[1] ?? 0);
}
