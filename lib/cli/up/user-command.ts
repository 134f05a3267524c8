/** `up FILE -- COMMAND`. The command is the only step of a run, so it is judged, reported and ended like any other. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { constants } from "node:os";
import { basename, join } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { formatDuration } from "../../core/duration.ts";
import { quotedText, systemCode } from "../../core/errors.ts";
import { argumentError } from "../../core/refusals.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { CommandGroups } from "../../host/processes/command-groups.ts";
import { identify, sweepProcesses } from "../../host/processes/processes.ts";
import { markVariables } from "../../host/processes/run-marks.ts";
import { watched } from "../../host/programs/exit-watcher.ts";
import { findShell, findTool } from "../../host/programs/find-tool.ts";
import { proxyExceptions } from "../../host/programs/no-proxy.ts";
import type { Node } from "../../model/backend/cluster.ts";
import { names } from "../../model/evidence/text.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan, PlannedComponent } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { serviceNames } from "../../model/service.ts";
import { STEPS } from "../../model/steps.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { MOST_SKIPPED_MS } from "../../plan/clock.ts";
import { builtInKind } from "../../plan/components.ts";
import { forecast } from "../../plan/forecast.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { printable } from "../../report/printable.ts";
import { type ControlServer, serveControl } from "../../runner/control/server.ts";
import { StepFailure } from "../../workloads/steps/failure.ts";
import { type Steps, toolsOf } from "../../workloads/steps/steps.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { passSignalsToCommands } from "../pass-signals.ts";
import { LastOutput, shortLine } from "./last-output.ts";
import type { NetworkDocument } from "./network.ts";

/** The exit code of timeout(1). */
const TIMED_OUT = 124;
/** The exit codes of a shell for a program that it can't start. */
const NOT_FOUND = 127;
const NOT_EXECUTABLE = 126;
/** The run's own limit is this much later than the command's, which leaves time to end the command. */
const SPARE_MS = 60_000;
/** Matches the check for skipped faults, which enabling node control adds although the user hasn't asked for it. */
const countsFaults = isExpectationThat("countsSkippedFaults");
const LABEL = "up:command";
/** These checks need neither a workload nor a run of some length. */
const STANDING = ["always", "with-wallets", "with-programs"];

interface Request {
  readonly words: readonly string[];
  readonly timeoutMs: number;
  readonly context: CliContext;
  readonly maySplit: boolean;
  describe(nodes: readonly Node[]): NetworkDocument;
}

export class UserCommand {
  readonly #request: Request;
  readonly #name: string;
  #ended: Promise<unknown> = Promise.resolve();
  #exitCode = 0;
  readonly #interrupt = new AbortController();

  constructor(request: Request) {
    this.#request = request;
    // Only the program's name is recorded, because its arguments may have secrets.
    this.#name = basename(request.words[0] ?? "");
  }

  /**
   * Returns a plan in which the command drives the network. The plan keeps only those of the scenario's expectations
   * that suit any run.
   */
  driving(network: ResolvedPlan, { workloads, expectations }: Plan, kind: NodeKind, registry: Registry): ResolvedPlan {
    // Check now that the command's program exists, unless one of the plan's tasks may still build it.
    if (!network.plan.setup) this.#program();
    const comes = (piece: PlannedComponent) => builtInKind(piece, registry.expectations)?.comes ?? "on-request";
    const standing = expectations.filter((piece) => STANDING.includes(comes(piece)));
    const others = expectations.filter((piece) => !standing.includes(piece) && !countsFaults(piece));
    const left = [...new Set([...workloads, ...others].map(({ name }) => name))];
    if (left.length > 0) notes.warn(printable(`left out, because the command drives the network: ${left.join(", ")}`));
    const steps = { kind: STEPS, name: STEPS, options: {}, custom: false };
    const plan = {
      ...network.plan,
      durationMs: this.#request.timeoutMs + SPARE_MS,
      workloads: [{ ...steps, options: { command: this.#name }, custom: true }],
      expectations: [steps, ...standing],
    };
    const customs = { ...network.customs, steps: (tools: Steps) => this.#step(tools) };
    // The command's limit is in real time, so add the time that a fast clock may skip.
    const whole = plan.clock ? { ...plan, durationMs: plan.durationMs + MOST_SKIPPED_MS } : plan;
    return { ...network, plan: whole, customs, digest: digestOf(whole), forecast: forecast(plan, kind, registry) };
  }

  /**
   * Ends the command on an interrupt. Returns a signal that aborts the run only after the command has exited, because
   * the command's clean-up may need the nodes.
   */
  endsBefore(interrupt: AbortSignal): AbortSignal {
    const later = new AbortController();
    interrupt.addEventListener("abort", () => {
      this.#interrupt.abort(interrupt.reason);
      void this.exitCode().then(() => later.abort(interrupt.reason));
    });
    return later.signal;
  }

  /** Waits until the command's processes are gone. Resolves with 0 if the run ended it, or never started it. */
  async exitCode(): Promise<number> {
    await Promise.allSettled([this.#ended]);
    return this.#exitCode;
  }

  #program(): string {
    const [program = ""] = this.#request.words;
    const path = findTool(program, this.#request.context.env);
    if (path !== null) return path;
    throw argumentError(
      `the command ${JSON.stringify(program)} is ${program.includes("/") ? "no executable file" : "not on the PATH"}`,
      "Name a program after --. For a script or a line of shell, write sh FILE or sh -c 'LINE'.",
    );
  }

  #step(steps: Steps): Promise<unknown> {
    const { ctx, fastTime, step } = toolsOf(steps);
    const { cluster, plan, signal } = ctx;
    const nodes = [...cluster.nodes(), ...serviceNames(plan).map((name) => cluster.node(name))];
    const { signal: interrupt } = this.#interrupt;
    const work = async () => {
      const network = this.#request.describe(nodes);
      const pace = await fastTime?.holdRealPace();
      const control = await serveControl(steps, network.folder, {
        runId: network.run,
        maySplit: this.#request.maySplit,
      });
      const run = () => this.#run(network, control, AbortSignal.any([signal, interrupt]));
      this.#ended = fastTime ? fastTime.apart(run) : run();
      const [ended] = await Promise.allSettled([this.#ended]);
      pace?.[Symbol.dispose]();
      // The run must learn of the interrupt first, or it would count this step as failed.
      if (interrupt.aborted && !signal.aborted) await once(signal, "abort");
      // Tell `close` whether the command ended normally, so that an error in undoing faults doesn't hide the command's
      // own failure.
      await control.close(ended.status === "fulfilled");
      return await this.#ended;
    };
    return step({ title: `run ${this.#name}`, nodes: [], isGroup: true, isCommand: true }, work);
  }

  async #run(network: NetworkDocument, control: ControlServer, stopped: AbortSignal): Promise<void> {
    const { context } = this.#request;
    const file = join(network.folder, "network.json");
    await orWriteError(writeFile(file, `${JSON.stringify(network, null, 2)}\n`), file, "file");
    const runner = identify(process.pid);
    // With these marks, the guardian ends the command if this process is killed.
    const marks = markVariables({ runId: network.run, role: "runner", node: LABEL, ...(runner && { runner }) });
    const env = {
      ...context.env,
      ...directAccess(network, context.env),
      ...variablesOf(network),
      NOMOS_NETWORK_FILE: file,
      NOMOS_CONTROL: control.url,
      ...marks,
    };
    const output = new LastOutput();
    const [ended] = await Promise.allSettled([this.#supervise(network.run, env, output, stopped)]);
    const lines = await output.end();
    if (ended.status === "fulfilled") return;
    if (!(ended.reason instanceof StepFailure) || lines.length === 0) throw ended.reason;
    const { hide } = ownSecrets(context.env).with([["NOMOS_CONTROL_SECRET", control.secret]]);
    const quoted = quotedText(lines.map((line) => shortLine(hide(line))));
    const { failure } = ended.reason;
    throw new StepFailure({ ...failure, seen: `${failure.seen}; its output ends with:${quoted}` });
  }

  async #supervise(runId: string, env: NodeJS.ProcessEnv, output: LastOutput, stopped: AbortSignal): Promise<void> {
    const { timeoutMs } = this.#request;
    const late = AbortSignal.timeout(timeoutMs);
    const signal = AbortSignal.any([stopped, late]);
    const groups = new CommandGroups(systemClock, signal, true);
    const stopPassing = passSignalsToCommands();
    try {
      stopped.throwIfAborted();
      const end = await this.#execute(env, output, groups);
      stopped.throwIfAborted();
      if (late.aborted)
        throw this.#failure(TIMED_OUT, `it still ran after ${formatDuration(timeoutMs)}, the limit of --timeout`);
      if (end.signal) throw this.#failure(128 + constants.signals[end.signal], `it was killed by ${end.signal}`);
      if (end.exitCode !== 0) throw this.#failure(end.exitCode || 1, `it exited with code ${end.exitCode}`);
    } finally {
      stopPassing();
      await groups.close();
      await sweepProcesses({ runId, clock: systemClock, except: ({ node }) => node !== LABEL });
    }
  }

  /** Runs the program with its arguments as they are. */
  async #execute(env: NodeJS.ProcessEnv, output: LastOutput, groups: CommandGroups) {
    const { words, context } = this.#request;
    const program = this.#program();
    try {
      const child = spawn(
        ...watched(findShell(env), program, words.slice(1), {
          cwd: context.folder,
          env,
          stdio: [0, ...output.stdio],
          detached: true,
        }),
      );
      groups.add(child);
      await once(child, "close");
      return { exitCode: child.exitCode, signal: child.signalCode };
    } catch (error) {
      const code = systemCode(error);
      if (code === "ENOENT") throw this.#failure(NOT_FOUND, "it couldn't start, because its interpreter is missing");
      throw this.#failure(NOT_EXECUTABLE, `it couldn't start (${code})`);
    }
  }

  #failure(exitCode: number, seen: string): StepFailure {
    this.#exitCode = exitCode;
    return new StepFailure({ nodes: [], expected: `${this.#name} to succeed`, seen });
  }
}

/** Returns the variables that exempt the nodes and the control API from the caller's proxy. */
export function directAccess({ nodes }: NetworkDocument, env: CliContext["env"]): Record<string, string> {
  const hosts = nodes.map(({ api }) => new URL(api).hostname.replaceAll(/[[\]]/g, ""));
  return proxyExceptions([...hosts, "127.0.0.1"], env);
}

function variablesOf({ nodes, wallets }: NetworkDocument): Record<string, string | undefined> {
  const word = (name: string) => name.toUpperCase().replaceAll(/[^A-Z0-9]/g, "_");
  const all = [
    ...nodes.map(({ name, api }) => ({ variable: `NOMOS_API_${word(name)}`, name, value: api })),
    ...wallets.map(({ name, publicKey }) => ({ variable: `NOMOS_WALLET_${word(name)}`, name, value: publicKey })),
  ];
  const variables: Record<string, string | undefined> = { NOMOS_API: nodes[0]?.api };
  for (const [variable, same] of Map.groupBy(all, (one) => one.variable)) {
    variables[variable] = same.length === 1 ? same[0]?.value : undefined;
    const sharing = names(same.map(({ name }) => name));
    if (same.length > 1) notes.warn(printable(`${variable} isn't set, because it would stand for ${sharing}`));
  }
  return variables;
}
