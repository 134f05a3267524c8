import { CodedError } from "../../core/errors.ts";
import { argumentError } from "../../core/refusals.ts";
import { runCulprits } from "../../expectations/diagnosis/culprits.ts";
import { foldHistory } from "../../expectations/diagnosis/fold-history.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import { lookUp } from "../../expectations/diagnosis/lives.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import { didYouMean } from "../../plan/nearest.ts";
import {
  faultReasons,
  lifeText,
  type Reason,
  reasonsFor,
  reasonsText,
  warningReasons,
} from "../../report/explanation.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { wrap } from "../../report/screen.ts";
import { evidenceOf } from "../../runner/record/recheck.ts";
import { isUnfinished } from "../../runner/record/unfinished.ts";
import { worstOf } from "../../runner/stages/judge.ts";
import { culpritWarnings } from "../../suites/recorded/culprit-warnings.ts";
import { readRunSoFar } from "../../suites/recorded/recorded-run.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { notesTo } from "../notes.ts";
import { findRunFolder, OUT_OPTION } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";

/** Explains the verdict of a recorded run, or shows the history of one transaction, blob, block, node, fault or metric. */
export const whyCommand: CommandDetail = {
  options: [JSON_OPTION, OUT_OPTION],
  examples: [
    ["why latest", "show what caused the newest verdict, and which limits were nearly exceeded"],
    ["why latest 27479a0614", "trace a transaction, blob or block by a prefix of its id"],
    ["why latest validator-1", "show the history of a node"],
    ["why latest reads.readMs", "show the extreme samples of your own metric, with the faults at their times"],
    ["why latest chaos 2", "trace a fault; transactions 78, slot 31 and height 20 work too"],
  ],
  async run(args, context) {
    const { output } = context;
    const [run = "", ...words] = args.positionals;
    const folder = await findRunFolder(run, args, context);
    const { lock, report, events, runId } = readRunSoFar(folder);
    const history = foldHistory(evidenceOf(lock.plan, events, builtIn().registry));
    const { verdict, why } = report;
    const print = (document: object, text: string) =>
      output.write(args.has("json") ? `${printableJson({ v: 1, runId, ...document }, 2)}\n` : text);
    if (words.length === 0) {
      const found = runCulprits(report.expectations, history);
      const warnings = culpritWarnings(folder, found, history, events);
      const isCopy = verdict === "cut off" && events.at(-1)?.type === "run.ended";
      const name = (!isUnfinished(report) && report.title) || lock.plan.name;
      const title = printable(`${isCopy ? "INCOMPLETE" : verdict.toUpperCase()}  ${name}, run ${runId}`);
      const decidedBy = isUnfinished(report) ? [] : (report.decidedBy ?? []);
      // The heading gives only reasons other than checks, because the checks are explained below it.
      const rest = decidedBy.length > 0 ? worstOf([], events) : { verdict, why };
      const hasHead = rest.verdict === verdict && (decidedBy.length === 0 || history.failedStep === null);
      const head = hasHead ? `${title}\n${wrap(printable(rest.why), output.columns(), "  ")}\n` : `${title}\n`;
      const reasons = [
        ...reasonsFor(report, foldMachineTrouble(events), history),
        ...faultReasons(found, history),
        ...warningReasons(warnings),
        ...(hasHead ? [] : givenUp(events)),
      ];
      const culprits = found.map((one) => ({ ...one, faults: one.fault === null ? [] : [one.fault] }));
      return print(
        { verdict, why, decidedBy, reasons, culprits, warnings },
        head + reasonsText(reasons, output.columns()),
      );
    }
    if (isUnfinished(report)) notesTo(context.errors).warn(printable(why));
    const lives = lookUp(words.join(" "), history);
    if (lives.length === 0) throw notFound(words.join(" "), history);
    print({ lives }, lives.map((life) => lifeText(life, output.columns())).join("\n"));
  },
};

/** Lists the waits that the run gave up. They are usually consequences of the other reasons for the verdict. */
function givenUp(events: readonly RunEvent[]): readonly Reason[] {
  const culprits = events.flatMap((event) => (event.type === "warning" && event.gaveUp ? [event.text] : []));
  return culprits.length === 0 ? [] : [{ title: "the run gave up waiting", culprits }];
}

function notFound(wanted: string, { nodes, faults, metrics = [] }: History): CodedError {
  const names = [...nodes, ...faults, ...metrics].map(({ name }) => name);
  return argumentError(
    `nothing in the run has the name or id ${JSON.stringify(wanted)}`,
    `${didYouMean(wanted, names)}Give at least four digits of an id, or a name such as validator-0, chaos 1, transactions 7 or slot 30.`,
  );
}
