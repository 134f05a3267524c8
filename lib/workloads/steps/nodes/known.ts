import { shown } from "../../../plan/shown.ts";
import { wrongUse } from "../failure.ts";

/** Maps the node objects that the steps were given to their names. Objects that only look like nodes aren't in it. */
export const STEP_NODES = new WeakMap<object, string>();

/** Returns the names of a node or of a list of nodes. @param option the option that the user passed them as */
export function nodeNames(option: string, value: unknown): readonly string[] {
  return [value].flat().map((node) => {
    const name = STEP_NODES.get(node as object);
    if (name !== undefined) return name;
    throw wrongUse(
      `${option}: ${shown(node)} is not a node`,
      "Pass one of the steps' nodes. Is the network too small?",
    );
  });
}
