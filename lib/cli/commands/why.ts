import { CodedError } from "../../core/errors.ts";
import { runCulprits } from "../../diagnosis/culprits.ts";
import { foldHistory } from "../../diagnosis/fold-history.ts";
import type { History } from "../../diagnosis/history.ts";
import { lookUp } from "../../diagnosis/lives.ts";
import { foldMachineTrouble } from "../../evidence/folds/machine-trouble.ts";
import type { RunEvent } from "../../model/events.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { lifeText, reasonsFor, reasonsText } from "../../report/explanation.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { wrap } from "../../report/screen.ts";
import { evidenceOf } from "../../run/recheck.ts";
import { verdictOf } from "../../run/stages/judge.ts";
import { isUnfinished } from "../../run/unfinished.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { notesTo } from "../notes.ts";
import { readRunSoFar } from "../recorded-run.ts";
import { argumentError } from "../refusals.ts";
import { builtIn } from "../registry.ts";
import { findRunFolder, OUT_OPTION } from "../run-places.ts";

/** Explains the verdict of a recorded run, or shows the history of one transaction, blob, block, node or fault. */
export const whyCommand: CommandDetail = {
  options: [JSON_OPTION, OUT_OPTION],
  examples: [
    ["why latest", "show what caused the newest verdict, and which limits were nearly exceeded"],
    ["why latest 27479a0614", "trace a transaction, blob or block by a prefix of its id"],
    ["why latest validator-1", "show the history of a node"],
    ["why latest chaos 2", "trace a fault; transactions 78, slot 31 and height 20 work too"],
  ],
  async run(args, world) {
    const { output } = world;
    const [run = "", ...words] = args.positionals;
    const { lock, report, events, runId } = readRunSoFar(findRunFolder(run, args, world));
    const history = foldHistory(evidenceOf(lock.plan, events, builtIn().registry));
    const { verdict, why } = report;
    const print = (document: object, text: string) =>
      output.write(args.has("json") ? `${printableJson({ v: 1, runId, ...document }, 2)}\n` : text);
    if (words.length === 0) {
      const reasons = reasonsFor(report, foldMachineTrouble(events), history);
      const title = printable(`${verdict.toUpperCase()}  ${lock.plan.name}, run ${runId}`);
      // The reasons already cover failed expectations, so `why` is printed only when it says something else.
      const decidedBy = isUnfinished(report) ? [] : (report.decidedBy ?? []);
      const isRepeated = decidedBy.length > 0 && !hasOtherReasons(verdict, events);
      const head = isRepeated ? `${title}\n` : `${title}\n${wrap(printable(why), output.columns(), "  ")}\n`;
      const culprits = runCulprits(report.expectations, history).map((one) => ({
        ...one,
        faults: one.fault === null ? [] : [one.fault],
      }));
      return print({ verdict, why, decidedBy, reasons, culprits }, head + reasonsText(reasons, output.columns()));
    }
    if (isUnfinished(report)) notesTo(world.errors).warn(printable(why));
    const lives = lookUp(words.join(" "), history);
    if (lives.length === 0) throw notFound(words.join(" "), history);
    print({ lives }, lives.map((life) => lifeText(life, output.columns())).join("\n"));
  },
};

/** Returns true if something besides the expectations, such as a workload, a stage or the host, has a share in the verdict. */
function hasOtherReasons(verdict: string, events: readonly RunEvent[]): boolean {
  if (events.some((event) => event.type === "warning" && event.gaveUp)) return true;
  return (
    verdictOf([], events).verdict === verdict || (verdict === "inconclusive" && foldMachineTrouble(events).length > 0)
  );
}

function notFound(wanted: string, { nodes, faults }: History): CodedError {
  const names = [...nodes, ...faults].map(({ name }) => name);
  return argumentError(
    `nothing in the run has the name or id ${JSON.stringify(wanted)}`,
    `${didYouMean(wanted, names)}Give at least four digits of an id, or a name such as validator-0, chaos 1, transactions 7 or slot 30.`,
  );
}
