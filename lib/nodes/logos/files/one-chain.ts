import { isDeepStrictEqual } from "node:util";
import type { ValidationError } from "../../../model/validation-error.ts";
import { unsupported } from "../../real/restrictions.ts";
import { type Build, labelOf } from "../builds.ts";
import { entriesOf, parseYaml, valueAt } from "../unknown/document.ts";
import type { ChainFiles } from "./definition.ts";

const HINT = "Use programs of one chain, such as two releases from 0.3.1 to 0.3.6, or test each in its own run.";

/** Refuses programs whose files show that they can't share a chain with the first. Only a run shows the rest. */
export function chainValidationErrors([first, ...others]: readonly Build[]): ValidationError[] {
  return others.flatMap((other) => {
    const reason = first && differenceOf(first.sample, other.sample);
    if (!reason) return [];
    const message = `${labelOf(first)} and ${labelOf(other)} can't share a chain: ${reason}`;
    return unsupported(`programs.${other.named?.name}`, message, HINT);
  });
}

function differenceOf(one: ChainFiles, other: ChainFiles): string | undefined {
  const [ours = null, theirs = null] = [one, other].map(({ deployment }) => parseYaml(deployment, "a deployment file"));
  if (!isDeepStrictEqual(valueAt(ours, "header"), valueAt(theirs, "header"))) {
    return "they make different genesis blocks from the same stakes";
  }
  const protocols = entriesOf(ours).filter(([key, name]) => /protocol|topic/.test(key) && typeof name === "string");
  const [renamed] = protocols.find(([key, name]) => (valueAt(theirs, key) ?? name) !== name) ?? [];
  return renamed && `their deployment files differ in ${renamed}`;
}
