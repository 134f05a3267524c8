import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "../core/clock.ts";
import { DisposalStack } from "../core/disposal-stack.ts";
import { must } from "../core/errors.ts";
import { pause } from "../core/wait.ts";
import { SYSTEM_ADDRESSES } from "../deployers/local/addresses.ts";
import { reserveAddresses } from "../deployers/local/reserve.ts";
import { PeerProcess } from "../deployers/local/test-peer.ts";
import { FastClock } from "../host/fast-clock/fast-clock.ts";
import { checkProgram } from "../host/fast-clock/followers.ts";
import { temporaryFolder } from "../host/files/temporary-folder.ts";
import type { Guardian } from "../host/guardian/client.ts";
import { systemClock, wallNow } from "../host/machine/system-clock.ts";
import { openTimeServer } from "../host/machine/time-server.ts";
import { type Binding, boundNode } from "../model/backend/binding.ts";
import type { Exit, SpawnedProcess } from "../model/backend/spawner.ts";
import { plainLine } from "../model/logs/log-text.ts";
import { epochSlots } from "../model/node/chain-definition.ts";
import type { ClockName } from "../model/plan.ts";
import { createUndiciTransport } from "../nodes/client/undici-transport.ts";
import {
  type BenchProcess,
  FOLLOWER,
  LEADER,
  PLAN,
  patient,
  type Site,
  SOLO,
  soloPlan,
} from "../nodes/logos/assumptions/bench.ts";
import { START } from "../nodes/logos/files/files.ts";
import { peerFor } from "../nodes/logos/peer/rules.ts";
import type { LogosProgram } from "../nodes/logos/program.ts";
import type { NetworkPlan } from "../nodes/real/network.ts";
import { refusalOf } from "../nodes/real/program.ts";
import { endGuardian, startGuardianIn } from "./teardown/part-from-guardian.ts";

interface Place {
  readonly program: LogosProgram;
  readonly clock: Clock;
  readonly guardian: Guardian;
  readonly folder: string;
  readonly signal: AbortSignal;
}

/** Prepares three nodes of a program on loopback addresses, lets `work` start and use them, and removes them. */
export async function onSite<T>(
  program: LogosProgram,
  runId: string,
  interrupt: AbortSignal,
  work: (site: Site) => Promise<T>,
  clockName: ClockName = "real",
): Promise<T> {
  await using fast = clockName === "fast" ? await FastClock.start(wallNow()) : null;
  const clock = fast ?? systemClock;
  const wall = fast ? () => Math.floor(fast.wallAtStart + fast.now()) : wallNow;
  await using cleanup = new DisposalStack();
  const temporary = temporaryFolder("nomos-run-doctor-");
  cleanup.defer(() => temporary[Symbol.dispose]());
  const folder = temporary.path;
  const addresses = await reserveAddresses(SYSTEM_ADDRESSES.candidates(runId, [LEADER, FOLLOWER, SOLO]), interrupt);
  cleanup.defer(() => addresses.release());
  const guardian = await startGuardianIn(folder, runId);
  cleanup.defer(() => endGuardian(guardian));
  const over = new AbortController();
  const signal = AbortSignal.any([interrupt, over.signal, ...(fast ? [fast.failed] : [])]);

  const chainStartMs = 1_000 * Math.ceil(wallNow() / 1_000);
  const binding = { runId, chainStartMs, nodes: addresses.nodes.filter(({ name }) => name !== SOLO) };
  const blendRefusal = await refusalOf(program.ask, START, (await program.define(PLAN, binding)).filesOf(LEADER));
  const { blend: _, ...plain } = must(PLAN.chain, "the chain");
  const plan = blendRefusal === null ? PLAN : { ...PLAN, chain: plain };
  const alone = soloPlan(program);
  const longAgo = {
    runId,
    chainStartMs: chainStartMs - 2 * epochSlots(alone) * alone.consensus.slotMs,
    nodes: addresses.nodes.filter(({ name }) => name === SOLO),
  };
  const place = { program, clock, guardian: fast?.guarded(guardian, []) ?? guardian, folder, signal };
  const nodes = {
    leader: benchProcess(LEADER, plan, binding, place),
    follower: benchProcess(FOLLOWER, plan, binding, place),
    solo: benchProcess(SOLO, alone, longAgo, place),
  };
  for (const { transport } of Object.values(nodes)) cleanup.defer(() => transport.close());
  // No exit handler is needed, because the next call to the process reports that it has gone.
  const peer = new PeerProcess({ spawner: place.guardian, folder, clock }, () => undefined);
  cleanup.defer(() => peer.remove());
  const joinPeer = ({ bound }: BenchProcess) => peer.join(peerFor(program.dialect), bound, signal);
  cleanup.defer(() => over.abort("the trial is over"));
  const files = { chain: await program.define(plan, binding), binding, blendRefusal };
  const time = { clock, wallNow: wall };
  const timeServer = await openTimeServer("127.0.0.1", 0, time, over.signal);
  const site = { program, ...files, ...nodes, ...time, timeServer, joinPeer, signal };
  if (!fast) return await work(site);
  cleanup.defer(() => fast.keepRealPace());
  await checkProgram(program.path);
  return await fast.realWaits.watch(() => work(site)).finally(() => fast.failed.throwIfAborted());
}

function benchProcess(name: string, plan: NetworkPlan, binding: Binding, place: Place): BenchProcess {
  const { program, clock, guardian, folder, signal } = place;
  const bound = boundNode(binding, name);
  const logFile = join(folder, `${name}.log`);
  let cwd = join(folder, name);
  let process: SpawnedProcess | undefined;
  let exit: Exit | null = null;
  return {
    bound,
    transport: patient(createUndiciTransport(bound, clock)),

    async start({ state, patch, laterByMs = 0 } = {}) {
      const before = cwd;
      if (state) cwd = `${before}-${state}`;
      await mkdir(cwd, { recursive: true });
      const moved = laterByMs > 0 ? { ...binding, chainStartMs: binding.chainStartMs + laterByMs } : binding;
      const files = (await program.define(plan, moved)).filesOf(name, patch);
      for (const { path, content, mode } of files) await writeFile(join(cwd, path), content, { mode });
      if (state === "copy") await cp(join(before, "state"), join(cwd, "state"), { recursive: true });
      exit = null;
      const env = { NO_COLOR: "1" };
      process = await guardian.spawn({ name, command: program.path, args: START, cwd, env, logFile });
      void process.exited.then((ended) => (exit = ended));
    },

    async stop(graceMs) {
      if (!process || exit) return exit;
      const ended = new AbortController();
      void process.exited.then(() => ended.abort("the node has ended"));
      if (graceMs > 0) await guardian.signal(process.pid, "SIGINT");
      await pause(clock, graceMs, AbortSignal.any([ended.signal, signal]));
      if (!ended.signal.aborted) await guardian.signal(process.pid, "SIGKILL");
      return await process.exited;
    },

    async pause(ms) {
      const { pid } = must(process, "the node's process");
      await guardian.signal(pid, "SIGSTOP");
      await pause(clock, ms, signal);
      await guardian.signal(pid, "SIGCONT");
    },

    exit: () => exit,
    log: async () => (await readFile(logFile, "utf8")).split("\n").filter(Boolean).map(plainLine),
  };
}
