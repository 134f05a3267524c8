import { LASTING_FIELDS } from "../fields.ts";
import type { FaultKind, OptionsOf } from "../kind.ts";
import { everyLook, onAll } from "../run/processes.ts";

/** Freezes processes, so they accept connections but never answer. Verified by the process state that the OS reports. */
export const pause: FaultKind<OptionsOf<typeof LASTING_FIELDS>> = {
  fields: LASTING_FIELDS,
  effect: "paused",
  traits: ["hitsProcesses", "freezes"],
  words: (whom) => `freeze ${whom}`,
  doing: (whom) => `pausing ${whom}`,
  needs: ["node.pause"],
  takesDown: "frozen",
  links: null,
  draw: ({ targets, forMs }) => ({ targets, forMs }),
  act: (_options, targets) => ({
    begin: (ctx) => onAll(ctx, "pause", targets),
    look: ({ cluster }) =>
      everyLook(targets, async (target) => {
        const { paused, identity } = await cluster.observe(target);
        if (!paused) return { done: false, seen: `${target} is not frozen: ${identity ?? "no process"}` };
        return { done: true, value: `${target} (${identity}) is frozen` };
      }),
    end: (ctx) => onAll(ctx, "resume", targets),
    affected: () => targets,
  }),
};
