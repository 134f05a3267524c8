/** The environment variables that a scenario or a flag gives the nodes. */

import type { NodeEnv, Plan } from "../../model/plan.ts";
import { isNot, isPlainObject, type Read, refusal } from "../read.ts";

const NAME = /^[A-Za-z_]\w*$/;
/** A run finds its processes by variables with this prefix, so users must not override them. */
const RESERVED = "NOMOS_RUN_";

/**
 * Reads an object of environment variables. Undefined values are skipped, so that `process.env.NAME` works as a value.
 * @param call the call or flag that gave them, for messages
 */
export function readNodeEnv(call: string, given: unknown): Read<NodeEnv> {
  const hint = 'Write an object such as { RUST_BACKTRACE: "full" }.';
  if (!isPlainObject(given)) return isNot(call, given, "an object", hint);
  const entries = Object.entries(given as Record<string, unknown>).filter(([, value]) => value !== undefined);
  for (const [name, value] of entries) {
    if (!NAME.test(name) || name === "__proto__")
      return isNot(call, name, "the name of a variable", "Use letters, digits and _, and don't begin with a digit.");
    if (name.startsWith(RESERVED))
      return refusal(`${call} can't set ${name}`, `Choose another name: ${RESERVED}* belongs to nomos-run.`);
    // The message leaves the value out, because it may be a secret.
    if (typeof value === "string" ? value.includes("\0") : !Number.isFinite(value))
      return refusal(`${call}: the value of ${name} must be a number, or text without a null character`, hint);
  }
  return { value: Object.fromEntries(entries.map(([name, value]) => [name, String(value)])) };
}

/** Adds variables to a plan. Without any, the field is omitted, so that older plans keep their digests. */
export function withNodeEnv(plan: Plan, more: NodeEnv | undefined): Plan {
  const nodeEnv = { ...plan.nodeEnv, ...more };
  return Object.keys(nodeEnv).length === 0 ? plan : { ...plan, nodeEnv };
}
