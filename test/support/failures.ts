import type { Failure, Trace } from "../../lib/search/triage/failure.ts";
import type { Identity, Role } from "../../lib/search/triage/identity.ts";

/** The cause and the evidence of a failure that a test makes up. */
export interface Script extends Trace {
  /** Any name for the bug, as a saved finding may have. By default, the name follows from the identity. */
  readonly bug?: string;
  /** Stands for the plainest identity with this role. The default is a broken rule. */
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

/** Returns the identity of a node that has fallen out of step. */
export function astray(warning?: string): Identity {
  return { kind: "symptom", ofNode: { isAstray: true, warning } };
}
