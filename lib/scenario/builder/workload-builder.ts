import type * as v from "valibot";
import type { Json } from "../../model/plan.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { callSite } from "../../plan/call-site.ts";
import { type Read, readDuration, readFlag, readNotNegative, readPositive, readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { Sources } from "../../plan/sources.ts";
import type { Draft, DraftComponent } from "./draft.ts";
import type { Part, Site } from "./part.ts";
import type { ScenarioBuilder } from "./scenario.ts";

/** The base class of the builders for built-in workloads. */
export class WorkloadBuilder {
  /** @internal */
  protected readonly draft: Draft;
  /** @internal */
  protected readonly component: DraftComponent;
  readonly #scenario: ScenarioBuilder;

  /** @internal */
  constructor(draft: Draft, component: DraftComponent, scenario: ScenarioBuilder) {
    draft.watch(this);
    this.draft = draft;
    this.component = component;
    this.#scenario = scenario;
  }

  /** Returns the scenario's builder. Calling this is optional. */
  apply(): ScenarioBuilder {
    return this.#scenario;
  }

  /** @internal Sets an option to a method's argument, by the rules of the option's schema. */
  protected set(method: (value: never) => unknown, key: string, schema: v.GenericSchema, value: unknown): this {
    const read = readOption(`${method.name}(${shown(value)})`, key, schema, value);
    this.optionsPart(callSite(method)).set(this.component.options, key, read);
    return this;
  }

  /** @internal Sets a boolean option, for builder methods without arguments. */
  protected turnOn(method: () => unknown, key: string): this {
    this.optionsPart(callSite(method)).set(this.component.options, key, { value: true });
    return this;
  }

  /** @internal Returns the part of the plan that holds this workload's options. */
  protected optionsPart(at: Site): Part {
    return this.draft.part(`workloads.${this.component.name}.options`, at);
  }
}

/**
 * Reads an option by the rules of its schema.
 * @param call the call as its author wrote it, such as `users(-1)`
 * @param key the option's name in the plan. If it ends in `Ms`, authors write a duration
 */
export function readOption(call: string, key: string, schema: v.GenericSchema, value: unknown): Read<Json> {
  if (key.endsWith("Ms")) return readDuration(call, value);
  const rules = rulesOf(schema);
  const limit = (type: string) => rules.find((rule) => rule.type === type)?.requirement;
  if (rules.some(({ type }) => type === "boolean")) return readFlag(call, value);
  if (rules.some(({ type }) => type === "integer")) {
    return readWhole(call, value, limit("min_value") ?? 0, limit("max_value"));
  }
  return limit("gt_value") === 0 ? readPositive(call, value) : readNotNegative(call, value);
}

/** A valibot action, or a schema that wraps others. */
interface Rule {
  readonly type: string;
  readonly requirement?: number;
  readonly wrapped?: object;
  readonly pipe?: readonly object[];
}

/** Flattens a schema into its rules, unwrapping `optional` and `nullable`. */
function rulesOf(schema: object): readonly Rule[] {
  const rule = schema as Rule;
  if (rule.wrapped) return rulesOf(rule.wrapped);
  // The first item of a valibot pipe is the schema itself, so skip it to avoid endless recursion.
  return rule.pipe ? rule.pipe.flatMap((part) => (part === schema ? [] : rulesOf(part))) : [rule];
}

/** Adds a built-in workload. A plan has only one of each kind, as two would compete for wallets, channels or targets. */
export function addBuiltIn(draft: Draft, { kind }: Pick<WorkloadKind, "kind">, at: Site): DraftComponent {
  const path = `workloads.${kind}`;
  const component: DraftComponent = { kind, name: kind, options: {}, custom: false };
  if (draft.document.workloads.some((workload) => workload.name === kind)) {
    const first = new Sources(draft.log.sites).at(path);
    const message = `the workload ${kind} was already added ${first === undefined ? "by an earlier call" : `at ${first}`}`;
    draft.part(path, at).refuse(message, "Configure it in a single call.", "NR-PLAN-DUPLICATE");
    return component;
  }
  draft.part(path, at).wrote();
  draft.document.workloads.push(component);
  return component;
}
