import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DisposalStack } from "../../core/disposal-stack.ts";
import { must } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { SYSTEM_ADDRESSES } from "../../deployers/local/addresses.ts";
import { reserveAddresses } from "../../deployers/local/reserve.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import type { Guardian } from "../../host/guardian/client.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { type BoundNode, boundNode } from "../../model/binding.ts";
import { plainLine } from "../../model/log-text.ts";
import type { Transport } from "../../model/node-client.ts";
import type { Exit, SpawnedProcess } from "../../model/spawner.ts";
import { Caller } from "../../nodes/client/node-client.ts";
import { createUndiciTransport } from "../../nodes/client/undici-transport.ts";
import { type BenchNode, FOLLOWER, LEADER, NODES, PLAN } from "../../nodes/logos/assumptions/bench.ts";
import { type Tried, tryAll } from "../../nodes/logos/assumptions/try-all.ts";
import { createLogosClient } from "../../nodes/logos/client.ts";
import type { ChainFiles } from "../../nodes/logos/definition.ts";
import { START } from "../../nodes/logos/files.ts";
import { overlaid } from "../../nodes/logos/overlaid.ts";
import type { LogosProgram } from "../../nodes/logos/program.ts";
import { refusalOf } from "../../nodes/real/program.ts";
import { endGuardian, startGuardianIn } from "../../run/part-from-guardian.ts";

/** A request to a node and its answer. Neither has a secret: nodes are asked by public keys. */
export interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly status: number;
  readonly answer: string;
}

interface Place {
  readonly program: LogosProgram;
  readonly chain: ChainFiles;
  readonly guardian: Guardian;
  readonly folder: string;
  /** The last answer to each request. Waits repeat theirs many times. */
  readonly exchanges: Map<string, Exchange>;
}

/** Boots two nodes of a program on loopback addresses, tries all assumptions on them, and removes them. */
export async function examine(
  program: LogosProgram,
  runId: string,
  signal: AbortSignal,
  onTried: (tried: Tried, total: number) => void,
): Promise<{ readonly assumptions: readonly Tried[]; readonly exchanges: readonly Exchange[] }> {
  await using cleanup = new DisposalStack();
  const work = temporaryFolder("nomos-run-doctor-");
  cleanup.defer(() => work[Symbol.dispose]());
  const folder = work.path;
  const addresses = await reserveAddresses(SYSTEM_ADDRESSES.candidates(runId, NODES), signal);
  cleanup.defer(() => addresses.release());
  const guardian = await startGuardianIn(folder, runId);
  cleanup.defer(() => endGuardian(guardian));

  const binding = { runId, chainStartMs: 1_000 * Math.ceil(wallNow() / 1_000), nodes: [...addresses.nodes] };
  const withBlend = await program.define(PLAN, binding);
  const blendRefusal = await refusalOf(program.ask, START, withBlend.filesOf(LEADER));
  const { blend: _, ...plain } = must(PLAN.chain, "the chain");
  const chain = blendRefusal === null ? withBlend : await program.define({ ...PLAN, chain: plain }, { ...binding });
  const place = { program, chain, guardian, folder, exchanges: new Map<string, Exchange>() };
  const nodeOf = (name: string) => benchNode(boundNode(binding, name), place);
  const nodes = { leader: nodeOf(LEADER), follower: nodeOf(FOLLOWER) };
  for (const { client } of Object.values(nodes)) cleanup.defer(() => client.close());
  const over = new AbortController();
  cleanup.defer(() => over.abort("the trial is over"));
  const time = {
    chainStartMs: binding.chainStartMs,
    clock: systemClock,
    signal: AbortSignal.any([signal, over.signal]),
  };
  const assumptions = await tryAll({ program, chain, blendRefusal, ...nodes, ...time }, onTried);
  return { assumptions, exchanges: [...place.exchanges.values()] };
}

function benchNode(bound: BoundNode, { program, chain, guardian, folder, exchanges }: Place): BenchNode {
  const { name } = bound;
  const transport = recording(createUndiciTransport(bound, systemClock), exchanges);
  const logFile = join(folder, `${name}.log`);
  let process: SpawnedProcess | undefined;
  let exit: Exit | null = null;
  return {
    client: createLogosClient(name, transport),
    caller: new Caller(name, transport),

    async start(from) {
      const cwd = join(folder, from ? `${name}-${from}` : name);
      await mkdir(cwd, { recursive: true });
      for (const { path, content } of chain.filesOf(name)) await writeFile(join(cwd, path), content);
      if (from) await cp(join(folder, name, "state"), join(cwd, "state"), { recursive: true });
      exit = null;
      process = await guardian.spawn({
        name,
        command: program.path,
        args: START,
        cwd,
        env: { NO_COLOR: "1" },
        logFile,
      });
      void process.exited.then((ended) => (exit = ended));
    },

    async stop(graceMs) {
      if (!process || exit) return exit;
      const ended = new AbortController();
      void process.exited.then(() => ended.abort("the node has ended"));
      if (graceMs > 0) await guardian.signal(process.pid, "SIGINT");
      await pause(systemClock, graceMs, ended.signal);
      if (!ended.signal.aborted) await guardian.signal(process.pid, "SIGKILL");
      return await process.exited;
    },

    exit: () => exit,
    log: async () => (await readFile(logFile, "utf8")).split("\n").filter(Boolean).map(plainLine),
  };
}

function recording(transport: Transport, exchanges: Map<string, Exchange>): Transport {
  return overlaid(transport, {
    async request(sent) {
      const response = await transport.request(sent);
      const { method, path } = sent;
      const body = sent.body instanceof Uint8Array ? new TextDecoder().decode(sent.body) : sent.body;
      const exchange = { method, path, ...(body && { body }), status: response.status, answer: response.text };
      exchanges.set(`${method} ${path} ${body}`, exchange);
      return response;
    },
  });
}
