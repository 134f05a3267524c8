import { StringDecoder } from "node:string_decoder";
import type { Changes } from "../../../core/changes.ts";
import { errorText } from "../../../core/errors.ts";
import { lineSplitter } from "../../../host/guardian/protocol.ts";
import type { CallBody, CallName, Launch, ProgramExit, ProgramState } from "../../kubernetes/supervisor/protocol.ts";
import type { KubeApi } from "../client/api.ts";
import { ownerReference } from "../client/resources.ts";
import { PodFiles } from "../pods/pod-files.ts";
import { SupervisorClient } from "../supervisor-client.ts";
import { JOB_OWNER } from "./job-variables.ts";

interface PodId {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** The pod of a search's worker. It runs one program at a time. */
export class WorkerPod {
  readonly name: string;
  /** Receives the output of the program. */
  onLine: (line: string) => void = () => undefined;
  /** Says why the pod can't be used any more; null while it can. */
  loss: string | null = null;
  readonly #api: KubeApi;
  readonly #uid: string;
  readonly #supervisor: SupervisorClient;
  readonly #changes: Changes;
  readonly #lost = new AbortController();
  #start = 0;
  #serial = 0;
  #ended: PromiseWithResolvers<ProgramExit | null> | null = null;
  #calls: Promise<unknown> = Promise.resolve();
  #heardAt: number;

  /** @param changes is notified when the pod becomes free */
  constructor(api: KubeApi, { namespace, name, uid }: PodId, token: string, changes: Changes) {
    this.name = name;
    this.#api = api;
    this.#uid = uid;
    this.#changes = changes;
    this.#supervisor = new SupervisorClient(api, namespace, name, token);
    this.#heardAt = api.clock.now();
    const decoder = new StringDecoder();
    const split = lineSplitter((line) => this.onLine(line));
    const receive = async (output: Buffer, { start, exit }: ProgramState) => {
      this.#heardAt = api.clock.now();
      split(decoder.write(output));
      if (exit && start === this.#start) this.#end(exit);
    };
    void this.#supervisor.follow(receive, this.#lost.signal);
  }

  get isUsable(): boolean {
    return this.loss === null && this.#supervisor.problem === null;
  }

  get isFree(): boolean {
    return this.isUsable && this.#ended === null;
  }

  /** The time since the last message from the pod's supervisor process. */
  get silentMs(): number {
    return this.#api.clock.now() - this.#heardAt;
  }

  /** Starts a program that takes input. Resolves when it has exited, or with null if the pod is lost first. */
  run(launch: Launch): Promise<ProgramExit | null> {
    const owner = ownerReference("Pod", { name: this.name, uid: this.#uid });
    const env = { ...launch.env, [JOB_OWNER]: JSON.stringify(owner) };
    this.#ended = Promise.withResolvers();
    this.tell("start", { start: ++this.#start, launch: { ...launch, env, takesInput: true } });
    return this.#ended.promise;
  }

  input(text: string): void {
    this.tell("input", { start: this.#start, serial: ++this.#serial, text });
  }

  kill(): void {
    this.tell("signal", { start: this.#start, signal: "SIGKILL" });
  }

  /** Queues a call to the supervisor. If the call fails, the pod counts as lost. */
  tell<Name extends CallName>(name: Name, body: CallBody<Name>): void {
    this.#calls = this.#calls.then(() => this.#orLose(this.#supervisor.call(name, body, this.#lost.signal)));
  }

  /** Copies a run folder. The pod is lost if that fails. */
  async copyRun(from: string, to: string): Promise<void> {
    await this.#orLose(new PodFiles(this.#supervisor, this.#api.clock).copyRun(from, to, this.#lost.signal));
  }

  lose(why: string): void {
    this.loss ??= why;
    this.#lost.abort();
    this.#end(null);
  }

  async #orLose(work: Promise<unknown>): Promise<void> {
    await work.catch((thrown: unknown) => this.lose(errorText(thrown)));
  }

  #end(exit: ProgramExit | null): void {
    if (!this.#ended) return;
    this.#ended.resolve(exit);
    this.#ended = null;
    this.#changes.notify();
  }
}
