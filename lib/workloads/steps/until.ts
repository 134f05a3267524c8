import { shown } from "../../plan/shown.ts";
import { checker, checkKeys, type WaitOptions } from "./check.ts";
import { wrongUse } from "./failure.ts";
import { nodeNames } from "./nodes/known.ts";
import type { StepNode } from "./nodes/step-node.ts";
import { viewOf } from "./nodes/views.ts";
import type { Sight } from "./sight.ts";
import type { StepTools } from "./tools.ts";

/** One look at a condition of your own. */
export interface Look {
  /** Null if that can't be told yet. */
  readonly holds: boolean | null;
  /** A sentence about what was found, for the progress and the failure. */
  readonly seen: string;
  /** The names of the nodes to blame. */
  readonly nodes?: readonly string[];
  /** With true, the condition can't come true any more, and the wait fails at once. */
  readonly isFinal?: boolean;
}

/** A condition in your own words. Its step is called "expect SUBJECT to VERB". */
export interface OwnCondition {
  /** Such as `all nodes`. */
  readonly subject: string;
  /** Such as `agree on the price`. */
  readonly verb: string;
  /** The nodes that it is about. It can't hold while one of them is stopped or doesn't answer. */
  readonly nodes?: readonly StepNode[];
  /** Is called again and again. */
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
