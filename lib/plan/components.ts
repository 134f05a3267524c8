import * as v from "valibot";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { Json, Plan, PlannedComponent } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { hasSteps, isSteps, STEPS } from "../model/steps.ts";
import type { ValidationError } from "../model/validation-error.ts";
import { available } from "./nearest.ts";
import { optionValidationErrors } from "./option-errors.ts";
import { shown } from "./shown.ts";
import type { JsonObject, WrittenComponent, WrittenDocument } from "./written.ts";

/** The built-in workloads and expectations. */
export type Kinds = Pick<Registry, "workloads" | "expectations">;
type List = keyof Kinds;
type Component = Pick<WrittenComponent, "kind" | "name" | "options" | "custom">;

/** Resolves the workloads and expectations of a scenario: fills in defaults and scales durations. */
export class ComponentResolver {
  readonly validationErrors: ValidationError[] = [];
  /** Durations before the profile scaled them, by path in the plan. */
  readonly writtenMs = new Map<string, number>();
  readonly #kinds: Kinds;
  readonly #timeScale: number;

  constructor(kinds: Kinds, timeScale: number) {
    this.#kinds = kinds;
    this.#timeScale = timeScale;
  }

  workloads(document: WrittenDocument): PlannedComponent[] {
    return document.workloads.map((written) => this.#scaled("workloads", this.#withDefaults("workloads", written)));
  }

  /** Merges the default, workload and scenario expectations, and removes those that are switched off. */
  expectations(
    document: WrittenDocument,
    workloads: readonly PlannedComponent[],
    hasChain: boolean,
  ): PlannedComponent[] {
    const components = defaultExpectations(document, workloads, hasChain, this.#kinds);
    const refuse = (path: string, message: string, hint: string) =>
      this.validationErrors.push({ code: "NR-PLAN-EXPECTATION", path, message, hint });
    for (const written of document.expectations) {
      const { name, options } = written;
      const present = components.get(name);
      const kind = builtInKind(written, this.#kinds.expectations);
      if (!present && kind?.comes === "with-workload") {
        const message = `the expectation ${name} has nothing to judge: the plan doesn't have the workload that it checks`;
        refuse(`expectations.${name}`, message, "Add the workload, or remove the call to expect.");
        continue;
      }
      const isMachineTime = kind && ((option: string) => kind.planning?.isMachineTime?.(options, option) ?? false);
      const component = this.#scaled("expectations", written, isMachineTime);
      components.set(name, { ...component, options: { ...present?.options, ...component.options } });
    }
    for (const name of document.without) {
      if (components.delete(name)) continue;
      refuse(`without.${name}`, `without(${shown(name)}): the plan doesn't have this expectation`, "Remove the call.");
    }
    return [...components.values()].map((component) => this.#withDefaults("expectations", component));
  }

  /** Fills in the defaults of a built-in component. Reports invalid options and leaves them unchanged. */
  #withDefaults<P extends Component>(list: List, component: P): P {
    if (component.custom) return component;
    const path = `${list}.${component.name}`;
    const kind = this.#kinds[list].get(component.kind);
    if (!kind) {
      const message = `there is no ${list === "workloads" ? "workload" : "expectation"} named ${component.kind}`;
      const hint = available(component.kind, [...this.#kinds[list].keys()]);
      this.validationErrors.push({ code: "NR-PLAN-UNKNOWN", path, message, hint });
      return component;
    }
    const read = v.safeParse(kind.options, component.options);
    if (read.success) return { ...component, options: read.output as JsonObject };
    this.validationErrors.push(...optionValidationErrors(kind.options, component.options, `${path}.options`));
    return component;
  }

  #scaled(
    list: List,
    { unscaled = [], ...component }: WrittenComponent,
    isMachineTime = (option: string) => unscaled.includes(option.split(".")[0] ?? ""),
  ): PlannedComponent {
    const { options, written } = scaleDurations(component.options, this.#timeScale, isMachineTime);
    for (const [field, ms] of written) this.writtenMs.set(`${list}.${component.name}.options.${field}`, ms);
    return { ...component, options };
  }
}

/** Returns the expectations that are added to a plan automatically, keyed by name. */
function defaultExpectations(
  { nodeControl, programs = [], wallets }: WrittenDocument,
  workloads: readonly PlannedComponent[],
  hasChain: boolean,
  kinds: Kinds,
): Map<string, PlannedComponent> {
  // Assume that any custom workload may stop nodes, whatever capabilities it declares.
  const others = workloads.filter((component) => !isSteps(component));
  const control = nodeControl || others.some(({ kind, custom }) => custom || kinds.workloads.get(kind)?.controlsNodes);
  const occasions = [
    ...(programs.length > 1 ? ["with-programs"] : []),
    "always",
    ...(wallets.count > 0 || wallets.named?.length ? ["with-wallets"] : []),
    ...(control ? ["with-control"] : []),
  ];
  const components = [
    ...(hasSteps({ workloads }) ? [{ kind: STEPS, name: STEPS, options: {} }] : []),
    ...occasions
      .flatMap((when) => [...kinds.expectations.values()].filter(({ comes }) => comes === when))
      .filter(({ needsChain }) => hasChain || !needsChain)
      .map(({ kind }) => ({ kind, name: kind, options: {} })),
    ...knownWorkloads({ workloads }, kinds).flatMap(({ kind, options }) => kind.expectations(options)),
  ];
  return new Map(components.map((component) => [component.name, { ...component, custom: false }]));
}

/** Returns the kind of a built-in workload or expectation, or undefined for a custom one. */
export function builtInKind<Kind>(component: Component, kinds: ReadonlyMap<string, Kind>): Kind | undefined {
  return component.custom ? undefined : kinds.get(component.kind);
}

/** Checks the options of built-in workloads or expectations, after scaling and `--set` have changed them. */
export function checkOptions(plan: Plan, list: List, kinds: Kinds): ValidationError[] {
  return plan[list].flatMap(({ kind, name, options, custom }) => {
    const schema = custom ? undefined : kinds[list].get(kind)?.options;
    return schema ? optionValidationErrors(schema, options, `${list}.${name}.options`) : [];
  });
}

/** Returns a plan's built-in workloads, each with its path, kind and parsed options. Skips those with invalid options. */
export function knownWorkloads(plan: { readonly workloads: readonly Component[] }, kinds: Pick<Kinds, "workloads">) {
  return known("workloads", plan.workloads, kinds.workloads);
}

/** The same as {@link knownWorkloads}, for expectations. */
export function knownExpectations(plan: Plan, kinds: Pick<Kinds, "expectations">) {
  return known("expectations", plan.expectations, kinds.expectations);
}

function known<Kind extends { readonly options: v.GenericSchema }>(
  list: List,
  components: readonly Component[],
  kinds: ReadonlyMap<string, Kind>,
) {
  return components.flatMap((component) => {
    const kind = builtInKind(component, kinds);
    const read = kind && v.safeParse(kind.options, component.options);
    return kind && read?.success ? [{ component, path: `${list}.${component.name}`, kind, options: read.output }] : [];
  });
}

/** Returns the properties of the plan's node kind that descriptions need. Custom kinds aren't in the registry. */
export function nodeKindOf({ nodeKind }: Plan, { nodeKinds }: Pick<Registry, "nodeKinds">): Pick<NodeKind, "chain"> {
  return nodeKinds.get(nodeKind) ?? {};
}

/**
 * Scales every duration that depends on slots: each number whose key ends in `Ms`, at any depth.
 * @param isMachineTime returns true for the path of a wall-clock duration, such as an HTTP timeout, which stays unchanged
 * @returns the scaled options, and the original value of each duration by its dotted path
 */
export function scaleDurations(
  options: JsonObject,
  timeScale: number,
  isMachineTime: (path: string) => boolean = () => false,
): { readonly options: JsonObject; readonly written: ReadonlyMap<string, number> } {
  const written = new Map<string, number>();
  const scale = (value: Json, path: string): Json => {
    if (typeof value === "number" && /[a-z0-9]Ms$/.test(path)) {
      if (isMachineTime(path)) return value;
      written.set(path, value);
      return value * timeScale;
    }
    if (Array.isArray(value)) return value.map((part: Json, i) => scale(part, `${path}.${i}`));
    if (typeof value === "object" && value !== null) return scaleObject(value as JsonObject, `${path}.`);
    return value;
  };
  const scaleObject = (object: JsonObject, prefix: string): JsonObject =>
    Object.fromEntries(Object.entries(object).map(([key, value]) => [key, scale(value, `${prefix}${key}`)]));
  return { options: scaleObject(options, ""), written };
}
