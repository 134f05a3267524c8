import type { Failure, Trace } from "../../lib/search/triage/failure.ts";
import type { Identity, Role } from "../../lib/search/triage/identity.ts";

/** The cause and the evidence of a fake failure that a test creates. */
export interface Script extends Trace {
  /** Overrides the bug's name, as a saved finding may do. By default, the name is derived from `identity`. */
  readonly bug?: string;
  /**
   * A shorthand for the simplest `identity` of this sort: a crash, a violated rule or a symptom. The default is a
   * violated rule.
   */
  readonly role?: Role;
  readonly identity?: Identity;
}

const PLAINEST = { crash: { kind: "exit" }, proof: { kind: "rule" }, symptom: { kind: "symptom" } } as const;

/** Returns the fields that a search adds to a failure when it looks for the cause. */
export function caused(script: Script = {}): Pick<Failure, "identity" | "savedName" | "trace"> {
  const { bug, role = "proof", identity = PLAINEST[role], ...trace } = script;
  return { identity, savedName: bug, trace };
}

export function panicked(start: string, more: { readonly location?: string; readonly rest?: string } = {}): Identity {
  return { kind: "panic", start, ...more };
}

/** Returns the data that identifies a failure in which one node has stopped following the others' chain. */
export function astray(warning?: string): Identity {
  return { kind: "symptom", ofNode: { isAstray: true, warning } };
}
