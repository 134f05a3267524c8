import { argumentError } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { printable } from "../../report/printable.ts";
import { paintFor } from "../../report/screen.ts";
import { BACKEND_NAMES, BACKENDS, doctorName } from "../../tasks/doctor/check.ts";
import { type Diagnosis, diagnose } from "../../tasks/doctor/doctor.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { notesTo } from "../notes.ts";
import type { Output } from "../output.ts";
import { CLOCK_OPTION, PROOFS_OPTION, readClock, readProofs } from "../planning/plan-flags.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";

/** Checks what each backend needs on this machine, and how to fix what is missing. */
export const doctorCommand: CommandDetail = {
  options: [
    {
      flags: "--node-bin <file>",
      summary: "Check that this logos-blockchain-node is compatible with nomos-run, instead of checking the backends",
    },
    { ...CLOCK_OPTION, summary: "With --node-bin, the clock that the nodes run on: real or fast; fast by default" },
    { ...PROOFS_OPTION, summary: "With --node-bin, the nodes' proofs: real or dev; real by default" },
    OUT_OPTION,
    JSON_OPTION,
  ],
  fromProject: () => [],
  examples: [
    ["doctor", "check all backends; exits with 0 if nodes can run as local processes"],
    ["doctor compose", "check only Docker; exits with 0 if nodes can run in containers"],
    ["doctor k8s --json", "the same for Kubernetes, with a trial pod, as JSON"],
    ["doctor --node-bin ./logos-blockchain-node", "boot a few nodes, and show where this build differs"],
  ],
  async run(args, context) {
    readEnvironment(context.env); // Throws if a variable is invalid, before anything is checked.
    const node = args.value("node-bin");
    if (node !== undefined) {
      if (args.positionals.length > 0) throw argumentError("--node-bin checks no backend", "Leave out one of the two.");
      // Imported on demand, because the code for real nodes is slow to load.
      const { examineNode } = await import("../node-doctor/node-doctor.ts");
      return await examineNode(
        node,
        outFolder(args, context),
        args.has("json"),
        context,
        readClock(args),
        readProofs(args),
      );
    }
    const asked = doctorName(args.positionals[0]);
    if (!(BACKENDS as readonly string[]).includes(asked)) {
      throw argumentError(
        `there is no backend ${JSON.stringify(asked)}`,
        `${didYouMean(asked, BACKEND_NAMES)}The backends are ${BACKEND_NAMES.join(", ")}.`,
      );
    }
    const out = outFolder(args, context);
    const place = { env: context.env, folder: context.folder, out, clock: systemClock };
    const onTrial = (line: string) => notesTo(context.errors).info(printable(line));
    const only = args.positionals.length > 0 ? asked : undefined;
    const diagnoses = await diagnose(asked === "kubernetes" ? { ...place, onTrial } : place, only);
    const canRun = diagnoses.find(({ of }) => of === asked)?.canRun ?? false;
    if (args.has("json")) context.output.write(`${JSON.stringify({ asked, canRun, diagnoses }, null, 2)}\n`);
    else context.output.write(diagnoses.map((each) => text(each, context.output)).join("\n"));
    return canRun ? EXIT.passed : EXIT.error;
  },
};

function text({ of, canRun, findings }: Diagnosis, screen: Output): string {
  const paint = paintFor(screen);
  const verdict = canRun === null ? "" : canRun ? "  can run" : "  can't run";
  const width = Math.max(...findings.map(({ what }) => what.length));
  const lines = findings.flatMap(({ what, found, needed, detail, mend }) => {
    const sign = found ? paint("green", "+") : needed ? paint("red", "x") : paint("yellow", "-");
    const row = `  ${sign} ${what.padEnd(width)}  ${detail}`;
    return mend === null ? [row] : [row, `    ${" ".repeat(width)}  ${paint("bold", `to fix: ${mend}`)}`];
  });
  return `${[paint("bold", `${of}${verdict}`), ...lines].join("\n")}\n`;
}
