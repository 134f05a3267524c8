import type { ErrorCode } from "../../core/error-codes.ts";
import type { Json } from "../../model/plan.ts";
import { merge } from "../../nodes/merge.ts";
import { idleGenerator, isOptionsObject } from "../../plan/arguments.ts";
import { didYouMean } from "../../plan/nearest.ts";
import type { Problem } from "../../plan/problem.ts";
import { isPlainObject, type Read } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { type JsonObject, RefusedPlan } from "../../plan/written.ts";

/** Only a loop makes more mistakes than this, and it may have millions of rounds left. */
const MOST_PROBLEMS = 1_000;
const LISTED_PROBLEMS = 10;

/** The location of a call, as `file:line`. Undefined if the stack trace doesn't show it. */
export type Site = string | undefined;

/** What the builder calls of one scenario have recorded so far. */
export class CallLog {
  /** The line that set each part, by path in the plan. */
  readonly sites = new Map<string, string>();
  readonly problems: Problem[] = [];
  /** Warnings about values that were accepted, by path in the plan. */
  readonly warnings = new Map<string, Problem>();
  /** The paths of rejected values. Later checks must not rely on these parts of the plan. */
  readonly refused = new Set<string>();

  /** Returns true if a value was refused at `path` or below it. */
  isRefused(path: string): boolean {
    return [...this.refused].some((refused) => refused === path || refused.startsWith(`${path}.`));
  }
}

/** A part of the plan that one builder call sets. Records the call's line, or why its arguments were refused. */
export class Part {
  readonly #log: CallLog;
  readonly #path: string;
  readonly #at: Site;

  /** @param path dotted path in the plan; empty for the scenario itself */
  constructor(log: CallLog, path: string, at: Site) {
    this.#log = log;
    this.#path = path;
    this.#at = at;
  }

  get isRefused(): boolean {
    return this.#log.isRefused(this.#path);
  }

  child(key: string | number): Part {
    return new Part(this.#log, this.#path === "" ? asText(key) : `${this.#path}.${asText(key)}`, this.#at);
  }

  /** Records that this call set the part. */
  wrote(): void {
    if (this.#at === undefined) this.#log.sites.delete(this.#path);
    else this.#log.sites.set(this.#path, this.#at);
  }

  /**
   * Returns the value that was read from an argument. If the argument was invalid, records why and returns undefined.
   */
  take<T>(read: Read<T>): T | undefined {
    if ("refusal" in read) return this.refuse(read.refusal.message, read.refusal.hint, read.refusal.code);
    this.#log.refused.delete(this.#path);
    if (read.warning) this.#log.warnings.set(this.#path, { ...read.warning, ...(this.#at && { at: this.#at }) });
    else this.#log.warnings.delete(this.#path);
    this.wrote();
    return read.value;
  }

  /**
   * Stores a value in `target[key]` and records the call's line. If the value is invalid, records the problem instead.
   */
  set<Target, Key extends keyof Target & (string | number)>(target: Target, key: Key, read: Read<Target[Key]>): void {
    const value = this.child(key).take(read);
    if (value !== undefined) target[key] = value;
  }

  refuse(message: string, hint: string, code: ErrorCode = "NR-PLAN-VALUE"): undefined {
    this.#log.refused.add(this.#path);
    const { problems } = this.#log;
    problems.push({ code, message, hint, ...(this.#at !== undefined && { at: this.#at }) });
    if (problems.length <= MOST_PROBLEMS) return;
    const stopped = `the scenario has more than ${MOST_PROBLEMS} problems, so the rest of it wasn't read`;
    const last = { code, message: stopped, hint: "Check the loop that makes these calls." };
    throw new RefusedPlan("the scenario", [...problems.slice(0, LISTED_PROBLEMS), last]);
  }

  /**
   * Marks this part of the plan as invalid or valid. Checks that depend on the part are skipped while it is invalid.
   * Recorded problems stay.
   */
  setRefused(isRefused: boolean): void {
    const { refused } = this.#log;
    for (const path of refused) if (path === this.#path || path.startsWith(`${this.#path}.`)) refused.delete(path);
    if (isRefused) refused.add(this.#path);
  }

  /** Forgets an invalid item of a list, so that the next item can take its index. The problems recorded for it stay. */
  vacate(): void {
    this.setRefused(false);
    for (const path of this.#log.sites.keys()) if (path.startsWith(`${this.#path}.`)) this.#log.sites.delete(path);
  }

  /**
   * Returns a call's options, or `{}` if they aren't an object. Refuses unknown keys, because scenario files also run
   * without a type check.
   */
  options<T extends object>(call: string, options: T, known: readonly (keyof T & string)[]): Partial<T> {
    const list = `Options: ${known.join(", ")}.`;
    if (!isOptionsObject(options)) {
      this.refuse(`${call} needs an options object, not ${shown(options)}`, list);
      return {};
    }
    for (const key of Object.keys(options).filter((name) => !(known as readonly string[]).includes(name))) {
      const hint = known.length === 0 ? "It has no options." : `${didYouMean(key, known)}${list}`;
      this.refuse(`${call} has no option ${JSON.stringify(key)}`, hint, "NR-PLAN-OPTION");
    }
    return options;
  }

  /**
   * Passes a builder to the author's closure. Builder calls take effect immediately, so the closure needn't return it.
   * Async closures are refused, because calls after the first `await` would be too late.
   */
  configure<Builder>(call: string, builder: Builder, closure: (builder: Builder) => unknown): void {
    if (typeof closure !== "function") {
      return this.refuse(`${call} needs a function, not ${shown(closure)}`, "Write a function such as (t) => t.");
    }
    this.wrote();
    const generator = idleGenerator(`the function of ${call}`, closure);
    if (generator) return this.refuse(generator.message, generator.hint);
    const result = closure(builder);
    if (result instanceof Promise) {
      const message = `${call} was given an async function, but builder calls must be synchronous`;
      this.refuse(message, "Await the result before you build the scenario.");
    } else if (isPlainObject(result)) {
      const message = `the function of ${call} returned an object, which would be ignored`;
      this.refuse(message, "Call the methods of the builder that the function gets.");
    }
  }
}

/** Merges a patch into that of an earlier call, whose other fields would otherwise be lost. */
export function mergedInto(earlier: Json | undefined, read: Read<JsonObject>): Read<JsonObject> {
  return "refusal" in read ? read : { value: merge(earlier ?? {}, read.value) as JsonObject };
}
