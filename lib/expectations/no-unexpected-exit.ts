import { atTime, counted, names } from "../evidence/text.ts";
import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { listed, undecided } from "./findings.ts";

/** Expects that no node exits unless the runner stops it. This covers the whole run, not only the judged window. */
export const noUnexpectedExit: BuiltInExpectation<typeof noOptions> = {
  kind: "no-unexpected-exit",
  options: noOptions,
  comes: "always",
  needsChain: false,
  dependsOnPace: false,

  figures: () => ["starts", "ends", "unexpected"],
  describe: () => ["no node exits unless a planned fault stops it"],

  judge({ events }) {
    const starts = events.filter((event) => event.type === "node.started").length;
    if (starts === 0) return undecided("nothing to judge: no node was started");
    const ends = events.filter((event) => event.type === "node.ended");
    const unexpected = ends.filter(({ expected }) => !expected);
    const nodes = unexpected.map(({ node }) => node);
    return {
      outcome: unexpected.length === 0 ? "passed" : "failed",
      summary:
        unexpected.length === 0
          ? `${counted(starts, "start")}, ${counted(ends.length, "exit")}, all caused by the run`
          : `${names(nodes)} ended unexpectedly`,
      figures: { starts, ends: ends.length, unexpected: unexpected.length },
      limits: { unexpected: 0 },
      findings: listed(
        unexpected.map(({ node, start, t, why }) => `${node}, start ${start}, ended ${atTime(t)}: ${why}`),
      ),
    };
  },
};
