import { isWrittenPlan } from "../../plan/written.ts";

export type Exports = Readonly<Record<string, unknown>>;

/** The keys that can be written after the `#` of a file. */
const KEY = /^[\w .,=:+-]+$/;

/** The exports of a scenario file, in the form that is used when the user runs the file's whole folder. */
export interface ExportedPlans {
  /** The exports, and the plans in exported lists and objects under names such as `bySize[0]`. */
  readonly exports: Exports;
  /** The exports that are or contain scenarios which can't be run. */
  readonly leftOut: readonly { readonly name: string; readonly why: string }[];
}

export function exportedPlans(module: Exports): ExportedPlans {
  // Use no prototype, like a module, so that inherited members aren't mistaken for exports.
  const exports: Record<string, unknown> = Object.assign(Object.create(null), module);
  const leftOut = new Map<string, string>();
  const seen = new Set<unknown>();
  // The queue grows level by level, so that a plan is known by its shortest name.
  const queue = Object.entries(module).map(([name, value]) => ({ name, value, hasName: true }));
  for (const { name, value, hasName } of queue) {
    if (makesPlan(value)) leftOut.set(name, "it is a function; export what it returns");
    if (typeof value !== "object" || value === null || seen.has(value)) continue;
    seen.add(value);
    if (isWrittenPlan(value)) {
      if (hasName) exports[name] = value;
      else leftOut.set(name, "its plans have no names that could follow a #; export them in an array");
    } else if (isBuilder(value)) leftOut.set(name, "it doesn't end with .build()");
    else if (value instanceof Promise) leftOut.set(name, "it is a promise; await it if it gives a plan");
    else {
      const isCollection = value instanceof Map || value instanceof Set;
      for (const [key, member] of isCollection ? value.entries() : membersOf(value)) {
        const isNamed = hasName && !isCollection && KEY.test(key);
        queue.push({ name: isNamed ? `${name}[${key}]` : name, value: member, hasName: isNamed });
      }
    }
  }
  return { exports, leftOut: [...leftOut].map(([name, why]) => ({ name, why })) };
}

/** Returns an object's own properties without calling getters, which would run the user's code. */
function membersOf(value: object): readonly (readonly [string, unknown])[] {
  if (ArrayBuffer.isView(value)) return [];
  return Object.keys(value).map((key) => [key, Object.getOwnPropertyDescriptor(value, key)?.value]);
}

/** Returns true for a function that builds a plan and has no parameters. One with parameters counts as a helper. */
function makesPlan(value: unknown): boolean {
  return (
    typeof value === "function" && value.length === 0 && /\.build\(\)/.test(Function.prototype.toString.call(value))
  );
}

export function isBuilder(value: unknown): boolean {
  return typeof value === "object" && value !== null && typeof (value as { build?: unknown }).build === "function";
}
