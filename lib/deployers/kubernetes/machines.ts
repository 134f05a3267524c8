import { CodedError, must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { sum } from "../../core/statistics/sum.ts";
import { pause } from "../../core/wait.ts";
import { MIN_STEP_MS } from "../../host/machine/machine-watch.ts";
import { wallNow } from "../../host/machine/system-clock.ts";
import type { EventSink } from "../../model/events/events.ts";
import { seconds } from "../../model/evidence/text.ts";
import type { KubeApi } from "./client/api.ts";
import { podRoute } from "./pods/pod-route.ts";
import type { SupervisedPod } from "./pods/supervised-pod.ts";
import { HEARTBEAT_MS } from "./supervisor/protocol.ts";
import type { SupervisorClient } from "./supervisor-client.ts";

/**
 * A supervisor counts as silent after this many polls without an update. No polls are counted while this process is
 * busy.
 */
const SILENT_LOOKS = 3;
/** How many times each machine's clock is read. One slow round trip could hide a clock offset. */
const CLOCK_READS = 3;

type Pod = Pick<SupervisedPod, "machine" | "supervisor" | "runsProgram">;

/** A supervisor's state at the last poll. */
interface Heard {
  updates: number;
  missed: number;
  steppedMs: number;
}

/** Watches the machines of a run's pods, so that outages and overload of a machine aren't blamed on the nodes. */
export class Machines {
  /** The machines on which a pod's supervisor had stopped sending updates at the last poll. */
  silent: readonly string[] = [];
  readonly #api: KubeApi;
  readonly #events: EventSink;
  readonly #signal: AbortSignal;
  readonly #heard = new Map<SupervisorClient, Heard>();
  readonly #clocks = new Map<string, Promise<number>>();
  readonly #probes = new Map<string, Promise<boolean>>();
  #apiFailedAt = Number.NEGATIVE_INFINITY;

  /** @param signal ends the watch */
  constructor(api: KubeApi, events: EventSink, signal: AbortSignal) {
    this.#api = api;
    this.#events = events;
    this.#signal = signal;
  }

  /** @throws CodedError NR-K8S-CLOCK if the clock of the pod's machine is off by half a slot or more */
  async checkClock({ machine, supervisor }: Pod, slotMs: number): Promise<void> {
    const aheadMs = await getOrMake(this.#clocks, machine, () => this.#aheadMs(must(supervisor, "a pod")));
    if (Math.abs(aheadMs) < slotMs / 2) return;
    const offset = `${seconds(Math.abs(aheadMs))} ${aheadMs > 0 ? "ahead of" : "behind"}`;
    const message = `the clock of the cluster's machine ${machine} is ${offset} the runner's; the limit is half a slot, ${seconds(slotMs / 2)}`;
    throw new CodedError("NR-K8S-CLOCK", message, {
      hint: "Synchronise the clocks, or use longer slots. If only this machine's clock is wrong, use --in-cluster.",
    });
  }

  /** Records unresponsive machines, clock jumps and CPU wait times, until the signal aborts. */
  async watch(pods: readonly Pod[]): Promise<void> {
    const { clock } = this.#api;
    for (;;) {
      const before = clock.now();
      await pause(clock, HEARTBEAT_MS, this.#signal);
      if (this.#signal.aborted) return;
      const machines = new Map<string, SupervisorClient[]>();
      for (const { machine, supervisor, runsProgram } of pods)
        if (supervisor && runsProgram) getOrMake(machines, machine, () => []).push(supervisor);
      const ms = Math.round(clock.now() - before);
      this.#noteSilence(machines, ms);
      this.#noteWaits(machines, ms);
      for (const [machine, supervisors] of machines) this.#noteStep(machine, supervisors);
    }
  }

  /**
   * Checks the network path to a pod after a request to its node has failed, and records an outage if the path is
   * broken.
   */
  async isCutOff(pod: Pod): Promise<boolean> {
    const { machine, supervisor, runsProgram } = pod;
    if (!supervisor || !runsProgram || this.#signal.aborted) return false;
    return await getOrMake(this.#probes, machine, () => {
      const began = this.#api.clock.now();
      const fails = podRoute(this.#api)
        .probe(supervisor)
        .then((error) => error !== null);
      void this.#followUp(pod, supervisor, began, fails).finally(() => this.#probes.delete(machine));
      return fails;
    });
  }

  async #followUp(pod: Pod, supervisor: SupervisorClient, began: number, fails: Promise<boolean>): Promise<void> {
    const { clock } = this.#api;
    const hasFailed = await fails;
    // The pause limits the rate of probes. It also gives the cluster time to report a crashed container.
    await pause(clock, hasFailed ? 2 * HEARTBEAT_MS : HEARTBEAT_MS / 4, this.#signal);
    if (!hasFailed || !pod.runsProgram || this.#signal.aborted) return;
    void podRoute(this.#api).compare(supervisor);
    await this.#recordAway([pod.machine], began);
  }

  /** Returns the smallest clock offset that fits the readings. Each was taken between a request and its response. */
  async #aheadMs(supervisor: SupervisorClient): Promise<number> {
    let [least, most] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
    for (let reads = 0; reads < CLOCK_READS; reads++) {
      const askedAt = wallNow();
      const time = await supervisor.call("time", null, this.#signal);
      least = Math.max(least, time - wallNow());
      most = Math.min(most, time - askedAt);
    }
    return Math.min(most, Math.max(least, 0));
  }

  #heardOf(supervisor: SupervisorClient): Heard {
    return getOrMake(this.#heard, supervisor, () => ({ updates: 0, missed: 0, steppedMs: 0 }));
  }

  #noteSilence(machines: ReadonlyMap<string, readonly SupervisorClient[]>, ms: number): void {
    const isSilent = (supervisor: SupervisorClient) => {
      const heard = this.#heardOf(supervisor);
      heard.missed = supervisor.updates === heard.updates ? heard.missed + 1 : 0;
      heard.updates = supervisor.updates;
      if (heard.missed === SILENT_LOOKS) supervisor.lose("its supervisor has fallen silent");
      return heard.missed >= SILENT_LOOKS;
    };
    this.silent = [...machines].filter(([, all]) => all.filter(isSilent).length > 0).map(([machine]) => machine);
    if (this.silent.length > 0)
      void this.#recordAway(this.silent, this.#api.clock.now() - ms - SILENT_LOOKS * HEARTBEAT_MS);
  }

  /** Records an outage. Blames the machines only if the API server was up, because all requests pass through it. */
  async #recordAway(machines: readonly string[], since: number): Promise<void> {
    const { clock } = this.#api;
    if (!(await this.#api.answers())) this.#apiFailedAt = clock.now();
    if (this.#signal.aborted) return;
    const isApiAway = this.#apiFailedAt >= since - HEARTBEAT_MS;
    this.#events.emit("backend.away", {
      ms: Math.round(clock.now() - since),
      ...(!isApiAway && { machines: [...machines] }),
    });
  }

  /**
   * Records the longest CPU wait time of any machine. An average over the cluster would hide one overloaded machine.
   */
  #noteWaits(machines: ReadonlyMap<string, readonly SupervisorClient[]>, ms: number): void {
    const means = [...machines].flatMap(([machine, supervisors]) => {
      const known = supervisors
        .filter(({ problem }) => problem === null)
        .flatMap((one) => one.machine?.waitedPercent ?? []);
      const total = sum(known);
      return known.length === 0 ? [] : [{ machine, percent: Math.round(total / known.length) }];
    });
    const [worst] = means.sort((a, b) => b.percent - a.percent);
    if (worst) this.#events.emit("machine.waits", { ms, ...worst });
  }

  /**
   * Records a jump of a machine's clock. All pods on the machine report the same jump, so only the first one counts.
   */
  #noteStep(machine: string, supervisors: readonly SupervisorClient[]): void {
    for (const supervisor of supervisors) {
      const heard = this.#heardOf(supervisor);
      const stepMs = (supervisor.machine?.steppedMs ?? 0) - heard.steppedMs;
      if (Math.abs(stepMs) < MIN_STEP_MS) continue;
      heard.steppedMs += stepMs;
      if (supervisor === supervisors[0]) this.#events.emit("machine.clock", { stepMs, machine });
    }
  }
}
