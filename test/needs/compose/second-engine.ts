import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { connectEngine, type Engine } from "../../../lib/host/docker/engine/engine.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";

/**
 * A separate, empty engine for a test. It has its own network so that it and the machine's engine don't change each
 * other's packet filter. Programs that need its published ports must be started {@link OwnEngine.inside}.
 */
export class OwnEngine {
  readonly url: string;
  /** Folder of the engine's data. Created by the constructor, so a test can mount a disk there. */
  readonly dataRoot: string;
  readonly #folder: string;
  /** Keeps the network namespace alive. */
  readonly #holder: ChildProcess;
  #process: ChildProcess | undefined;

  constructor(t: TestContext) {
    this.#folder = mkdtempSync(join(tmpdir(), "nomos-run-engine-"));
    this.url = `unix://${join(this.#folder, "socket")}`;
    this.dataRoot = join(this.#folder, "data-root");
    mkdirSync(this.dataRoot);
    this.#holder = spawn("unshare", ["--net", "sh", "-c", "ip link set lo up && echo up && exec cat"], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    t.after(async () => {
      if (!this.#isRunning()) await this.start();
      await this.end("SIGTERM");
      this.#holder.stdin?.end();
      // Unmounts what a killed engine had mounted.
      for (const mount of mountsBelow(this.#folder)) execFileSync("umount", [mount]);
      // Remove the folder last, because a Docker Engine hangs on shutdown if its folder is gone.
      rmSync(this.#folder, { recursive: true });
    });
  }

  /** Returns the start of a command that runs in this engine's network. */
  get inside(): readonly [command: string, ...args: string[]] {
    return ["nsenter", `--net=/proc/${this.#holder.pid}/ns/net`];
  }

  /** Starts the engine and waits until it answers. */
  async start(): Promise<Engine> {
    if (this.#process === undefined && this.#holder.stdout) await once(this.#holder.stdout, "data");
    const logFile = join(this.#folder, "log");
    const log = openSync(logFile, "a");
    const places = ["exec-root", "pidfile"].flatMap((name) => [`--${name}`, join(this.#folder, name)]);
    const [command, ...inside] = this.inside;
    const args = [...inside, "dockerd", "-H", this.url, "--data-root", this.dataRoot, ...places, "--bridge", "none"];
    this.#process = spawn(command, args, { stdio: ["ignore", log, log] });
    return await waitFor({
      clock: systemClock,
      what: `the test's own engine (${logFile})`,
      timeoutMs: 30_000,
      intervalMs: 100,
      look: async () => {
        try {
          return { done: true, value: await connectEngine({ url: this.url, from: "the test" }, systemClock) };
        } catch (error) {
          return { done: false, seen: String(error) };
        }
      },
    });
  }

  /** Ends the engine. On SIGTERM it ends its containers first. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const child = this.#process;
    if (!child || !this.#isRunning()) return;
    const ended = once(child, "exit");
    child.kill(signal);
    await ended;
    // Remove the pid file of the engine's containerd. That process has ended too, but looks alive if the machine's init
    // process doesn't reap zombies.
    rmSync(join(this.#folder, "exec-root/containerd/containerd.pid"), { force: true });
  }

  #isRunning(): boolean {
    return this.#process !== undefined && this.#process.exitCode === null && this.#process.signalCode === null;
  }
}

/** Lists the mounts below a folder, the latest first. */
function mountsBelow(folder: string): string[] {
  const mounts = readFileSync("/proc/mounts", "utf8").split("\n");
  return mounts
    .map((line) => line.split(" ")[1] ?? "")
    .filter((mount) => mount.startsWith(`${folder}/`))
    .toReversed();
}

/** Starts a separate engine for a test. */
export async function startSecondEngine(t: TestContext): Promise<Engine> {
  return await new OwnEngine(t).start();
}
