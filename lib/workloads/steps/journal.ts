import { CodedError, errorText } from "../../core/errors.ts";
import type { EventData, EventType } from "../../model/events/events.ts";
import { Branches } from "./branches.ts";
import { asWrongUse, countsAsFailure, type Failure, failureOf, StepFailure, wrongUse } from "./failure.ts";
import type { Source, StepHost, StepTitle } from "./tools.ts";

interface OpenStep extends StepTitle {
  readonly step: number;
  readonly parent: OpenStep | undefined;
  readonly source: Source | undefined;
  /** The user's calls that led to this step, innermost first. */
  readonly calls: readonly Source[];
  readonly startedAt: number;
}

/** The title under which an error is recorded if the user's code throws it between two steps. */
const BETWEEN: StepTitle = { title: "run the scenario's own code", nodes: [] };

/** The errors of a call that is written wrongly, doesn't fit its node's state, or couldn't test anything. */
const MISTAKES = ["NR-STEP-USE", "NR-NODE-STATE", "NR-PEER-UNTESTED"];

/** Records steps as events. The first failure ends all steps, even if the user's code catches it. */
export class Journal {
  readonly #host: StepHost;
  readonly branches = new Branches<OpenStep>();
  readonly #open = this.branches.open;
  readonly #promised = new Set<Pick<OpenStep, "calls">>();
  readonly #failed = new AbortController();
  #count = 0;
  /** Aborts when the run's duration is over, or with the error of the first step that fails. */
  readonly signal: AbortSignal;

  constructor(host: StepHost) {
    this.#host = host;
    this.signal = AbortSignal.any([host.ctx.signal, this.#failed.signal]);
  }

  step<T>(about: StepTitle, work: () => Promise<T>): Promise<T> {
    const result = this.signal.aborted ? Promise.reject(this.signal.reason) : this.#run(about, work);
    // The failure is recorded even if nobody awaits the step, so it must not also crash the process.
    result.catch(() => undefined);
    return result;
  }

  instant(about: StepTitle, work: () => void): void {
    this.signal.throwIfAborted();
    const open = this.#begin(about, this.#host.callsOf());
    try {
      work();
    } catch (thrown) {
      throw this.#forgives(open, thrown) ? thrown : this.#fail(open, thrown, true);
    }
    this.#end(open, { outcome: "passed" });
  }

  promiseCheck(): () => void {
    const promised = { calls: this.#host.callsOf() };
    this.#promised.add(promised);
    return () => void this.#promised.delete(promised);
  }

  /** Records what the present step sees while it waits. */
  report(seen: string, deadline: number): void {
    const open = this.branches.present();
    if (!open || open.isGroup || !this.#open.has(open)) return;
    this.#emit("step.waiting", { step: open.step, seen, withinMs: Math.round(deadline - open.startedAt) });
  }

  /** Records an error that the user's code threw between steps. Returns the error that ends the steps. */
  thrown(thrown: unknown): unknown {
    if (this.signal.aborted) return this.signal.reason;
    const calls = thrown instanceof Error ? this.#host.callsOf(thrown) : [];
    return this.#fail(this.#begin({ ...BETWEEN, label: errorText(thrown) }, calls), thrown, isAssertion(thrown));
  }

  /** @throws CodedError NR-STEP-USE if nobody waits for a step that still runs, or a check was never made */
  checkAllEnded(): void {
    const [unmade] = this.#promised;
    if (unmade) {
      const idle = wrongUse("this expect(...) checks nothing", "Call one of its checks, such as .toBeOnline().");
      throw this.#fail(this.#begin(BETWEEN, unmade.calls), idle);
    }
    const [open] = this.#open;
    if (!open) return;
    const message = `the steps ended while this one was still running: ${open.title}`;
    throw this.#fail(open, wrongUse(message, "Put await before it."));
  }

  /**
   * Ends the steps that are still running when the run's duration is over.
   * @param failure set if the steps themselves took too long
   */
  breakOff(failure?: (about: StepTitle) => Failure): void {
    if (this.#failed.signal.aborted) return;
    const last = [...this.#open].at(-1) ?? this.#begin(BETWEEN, []);
    if (failure) this.#fail(last, new StepFailure(failure(last)));
    else this.#cancelAll();
  }

  async #run<T>(about: StepTitle, work: () => Promise<T>): Promise<T> {
    const { isGroup } = about;
    const open = this.#begin(about, this.#host.callsOf());
    try {
      const result = await this.branches.run(open, work);
      this.signal.throwIfAborted();
      this.#end(open, { outcome: "passed" });
      return result;
    } catch (thrown) {
      if (this.signal.aborted) throw this.signal.reason;
      if (this.#forgives(open, thrown)) throw thrown;
      // The line that threw is more useful than the line of the enclosing group.
      if (isGroup && !(thrown instanceof StepFailure)) throw this.branches.run(open, () => this.thrown(thrown));
      throw this.#fail(open, thrown);
    } finally {
      // Forget the `expect` calls that never reached a matcher, as happens when the matcher is misspelt. The user has
      // already seen that error, so don't report it again when the steps end.
      if (about.forgivesMistakes) this.#promised.clear();
    }
  }

  #begin(about: StepTitle, calls: readonly Source[]): OpenStep {
    const { clock } = this.#host.ctx;
    let parent = this.branches.present();
    while (parent && !(parent.isGroup && this.#open.has(parent))) parent = parent.parent;
    const sourceOfAll = about.sourceOfAll ?? parent?.sourceOfAll;
    const source = sourceOfAll ?? about.source ?? calls[0];
    const open = { ...about, sourceOfAll, step: ++this.#count, parent, source, calls, startedAt: clock.now() };
    this.#open.add(open);
    this.#emit("step.started", {
      step: open.step,
      title: about.title,
      ...(parent && { parent: parent.step }),
      ...(source && { source }),
      nodes: [...about.nodes],
      ...(about.withinMs !== undefined && { withinMs: about.withinMs }),
      ...(about.isTitle && { isTitle: true }),
      ...(about.isCommand && { kind: "command" }),
      ...(about.call && { kind: "call" }),
    });
    return open;
  }

  #emit<Type extends EventType>(type: Type, data: EventData<Type>): void {
    this.branches.apart(() => this.#host.ctx.events.emit(type, data));
  }

  #end(open: OpenStep, result: Pick<EventData<"step.ended">, "outcome" | "failure" | "isProof" | "check">): void {
    if (!this.#open.delete(open)) return;
    this.#emit("step.ended", { step: open.step, ms: this.#host.ctx.clock.now() - open.startedAt, ...result });
  }

  /**
   * Decides whether an error ends only its own step instead of all steps. It does for a control API call, for a mistake
   * in a line that a person typed, and while the run is paused. In those cases, this ends the step and returns true.
   */
  #forgives(open: OpenStep, thrown: unknown): boolean {
    if (open.call) {
      const hasFailed = open.call === "changes" && thrown instanceof CodedError && countsAsFailure(thrown);
      this.#end(open, { outcome: hasFailed ? "failed" : "cancelled", failure: failureOf(thrown, open) });
      return true;
    }
    const isTyped = (step: OpenStep | undefined): boolean => !!step && (step.forgivesMistakes ?? isTyped(step.parent));
    const isMistake = isTyped(open) && (!(thrown instanceof CodedError) || MISTAKES.includes(thrown.code));
    if (!isMistake && !this.#host.isPaused) return false;
    this.#end(open, { outcome: "cancelled" });
    return true;
  }

  /** Fails a step and the groups around it. Returns the error with the step's line. */
  #fail(open: OpenStep, cause: unknown, isProof = false): CodedError {
    const thrown = asWrongUse(cause, this.#host.ctx.plan);
    const failure = failureOf(thrown, open);
    const { source, calls, label } = open;
    const check = {
      code: this.#host.digestOfCalls(source ? [source, ...calls] : calls),
      ...(label && { label: String(label) }),
    };
    for (let step: OpenStep | undefined = open; step; step = step.parent) {
      this.#end(step, { outcome: "failed", failure, ...(isProof && { isProof }), ...(step === open && { check }) });
    }
    this.#cancelAll();
    const at = open.source && `${open.source.file}:${open.source.line}`;
    const error =
      thrown instanceof CodedError && !countsAsFailure(thrown) ? placed(thrown, at) : new StepFailure(failure, at);
    this.#failed.abort(error);
    return error;
  }

  #cancelAll(): void {
    for (const open of [...this.#open].reverse()) this.#end(open, { outcome: "cancelled" });
  }
}

function placed({ code, message, hint, at: own, quoted }: CodedError, at: string | undefined): CodedError {
  return new CodedError(code, message, { ...(hint !== undefined && { hint }), at: own ?? at, quoted });
}

/**
 * Recognises assertion errors from `node:assert`, Chai and similar libraries. Any other error from the user's code may
 * be a timeout.
 */
function isAssertion(thrown: unknown): boolean {
  return thrown instanceof Error && thrown.name === "AssertionError";
}
