import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { ErrorCode } from "../../core/error-codes.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import { attempt } from "../../host/files/attempt.ts";
import type { Helper } from "../../host/helper/serve-calls.ts";
import { lookAt, signalProcess } from "../../host/processes/processes.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { SpawnedProcess } from "../../model/backend/spawner.ts";

const TIMEOUT_MS = 30_000;

interface NamedHelper extends Helper {
  /** The helper's name in process lists. */
  readonly name: string;
  /** The helper's name in error messages. */
  readonly subject: string;
  readonly code: ErrorCode;
  readonly env?: Readonly<Record<string, string>>;
}

/** What a helper process needs from its run. */
export type HelperContext = Pick<DeployContext, "spawner" | "folder" | "clock"> &
  Partial<Pick<DeployContext, "inventory">>;

/** A nomos-run helper process that serves one run. The run's guardian starts it, so it is cleaned up with the nodes. */
export class HelperProcess {
  readonly #context: HelperContext;
  readonly #helper: NamedHelper;
  readonly #token = randomUUID();
  readonly #logFile: string;
  readonly #onLost: (error: CodedError) => void;
  #process: SpawnedProcess | undefined;
  #port = 0;
  #isWanted = true;

  /** @param onLost called if the process ends before `remove` */
  constructor(context: HelperContext, helper: NamedHelper, onLost: (error: CodedError) => void) {
    this.#context = context;
    this.#helper = helper;
    this.#logFile = join(context.folder, "guardian.log");
    this.#onLost = onLost;
  }

  /** Kills the helper process. It has no state to save, so it needs no graceful shutdown. */
  async remove(): Promise<void> {
    this.#isWanted = false;
    const process = this.#process;
    if (!process || !signalProcess(process, "SIGKILL")) return;
    await waitFor({
      clock: this.#context.clock,
      what: `${this.#helper.subject} to end`,
      timeoutMs: 5_000,
      intervalMs: 10,
      look: () => (lookAt(process) ? { done: false, seen: "it is running" } : { done: true, value: null }),
    });
  }

  async start(signal: AbortSignal): Promise<void> {
    const { spawner, inventory, folder, clock } = this.#context;
    const { name, subject, command, tokenVariable, portFile, code } = this.#helper;
    const env = { ...this.#helper.env, [tokenVariable]: this.#token };
    const spec = { name, ...selfCommand([command]), cwd: folder, env, logFile: this.#logFile };
    const process = await spawner.spawn(
      { ...spec, role: "runner" },
      {
        started(identity) {
          const id = `pid ${identity.pid} @ ${identity.startTicks}`;
          inventory?.add({ kind: "process", id, name, by: "run" }, async () => lookAt(identity) === null);
        },
      },
    );
    this.#process = process;
    void process.exited.then((exit) => {
      if (this.#isWanted) this.#onLost(this.#failure(`ended with ${exit.signal ?? `exit code ${exit.code}`}`));
    });
    const file = join(folder, portFile);
    this.#port = await waitFor({
      clock,
      what: `${subject} to start`,
      timeoutMs: TIMEOUT_MS,
      intervalMs: 20,
      signal,
      code,
      facets: { hint: `See ${this.#logFile}.` },
      look() {
        const port = attempt(() => readFileSync(file, "utf8"), ["ENOENT"]);
        return port ? { done: true, value: Number(port) } : { done: false, seen: "it has no port yet" };
      },
    });
    rmSync(file);
  }

  async call(name: string, body: unknown, signal?: AbortSignal): Promise<unknown> {
    const sent = request({
      host: "127.0.0.1",
      port: this.#port,
      method: "POST",
      path: `/${name}`,
      headers: { authorization: this.#token },
      agent: false,
      signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
    });
    try {
      const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
      const answer = await text(response);
      if (response.statusCode !== 200) throw new Error(answer);
      return JSON.parse(answer);
    } catch (thrown) {
      signal?.throwIfAborted();
      throw this.#failure(`didn't answer: ${errorText(thrown)}`);
    }
  }

  #failure(what: string): CodedError {
    return new CodedError(this.#helper.code, `${this.#helper.subject} ${what}`, { hint: `See ${this.#logFile}.` });
  }
}
