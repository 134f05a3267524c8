import { shown } from "../../plan/shown.ts";
import { checker, checkKeys, type WaitOptions } from "./check.ts";
import { wrongUse } from "./failure.ts";
import { nodeNames } from "./nodes/known.ts";
import type { StepNode } from "./nodes/step-node.ts";
import { viewOf } from "./nodes/views.ts";
import type { Sight } from "./sight.ts";
import type { StepTools } from "./tools.ts";

/** The result of checking a custom condition once. */
export interface Look {
  /** Whether the condition is met, or null if you can't tell yet. */
  readonly holds: boolean | null;
  /** A sentence about the current state, which appears in the progress display and in the failure message. */
  readonly seen: string;
  /** The names of the nodes that the failure message should point to. */
  readonly nodes?: readonly string[];
  /** Set this to true if the condition can never be met any more, so that the wait fails at once. */
  readonly isFinal?: boolean;
}

/** A custom condition for `until`. Reports show the wait under the title "expect SUBJECT to VERB". */
export interface OwnCondition {
  /** The subject in the step's title, such as `all nodes`. */
  readonly subject: string;
  /** What the subject is expected to do, such as `agree on the price`. */
  readonly verb: string;
  /** The nodes that the condition is about. The wait can't pass while one of them is stopped or doesn't answer. */
  readonly nodes?: readonly StepNode[];
  /** Checks the condition, and is called repeatedly until the wait ends. */
  look(): Look | Promise<Look>;
}

/** Waits until a condition holds. */
export type Until = (condition: OwnCondition, options?: WaitOptions) => Promise<void>;

/** The default deadline allows for this many blocks. */
const BLOCKS = 5;

export function until(tools: StepTools): Until {
  return (condition, options) => {
    checkKeys("until", condition, ["subject", "verb", "nodes", "look"]);
    const nodes = nodeNames("nodes", condition.nodes ?? []);
    const look = async (): Promise<readonly Sight[]> => {
      const silent = nodes.map((name) => viewOf(tools, name)).filter((view) => "holds" in view);
      if (silent.length > 0) return silent;
      const found = await condition.look();
      if (typeof found?.seen === "string" && [true, false, null].includes(found.holds)) return [found];
      throw wrongUse(`look returned ${shown(found)}`, 'Return { holds: true, seen: "what was found" }.');
    };
    const { subject, verb } = condition;
    return checker(
      tools,
      true,
    )({ subject, verb, label: `${subject} to ${verb}`, nodes, blocks: BLOCKS, options, look });
  };
}
