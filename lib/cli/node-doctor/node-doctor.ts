import { join } from "node:path";
import { CodedError, errorText, must } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { type BugStanding, standingIn } from "../../expectations/judging/known-faults.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Proofs } from "../../model/plan.ts";
import type { Site } from "../../nodes/logos/assumptions/bench.ts";
import { ESSENTIAL, refusedTrial, type Tried, tryAll } from "../../nodes/logos/assumptions/try-all.ts";
import { LOGOS_KNOWN_FAULTS } from "../../nodes/logos/known-faults.ts";
import { findProgram, type LogosProgram, PROGRAM } from "../../nodes/logos/program.ts";
import { chooseProofs } from "../../nodes/logos/proofs.ts";
import { describeFiles } from "../../nodes/logos/unknown/new-fields.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { printable } from "../../report/printable.ts";
import { paintFor, wrap } from "../../report/screen.ts";
import { hasCode } from "../../runner/coded.ts";
import { onSite } from "../../runner/doctor-site.ts";
import type { SearchClock } from "../../search/workers/protocol.ts";
import type { CliContext } from "../context.ts";
import { EXIT, SIGNAL_EXIT } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";
import type { Output } from "../output.ts";
import { onSomeClock } from "../search/clock.ts";
import { probeBugs, unlessCoded } from "./bug-probes.ts";
import { copyTools } from "./copy-tools.ts";
import { bugsToProbe, describeBuild } from "./first-look.ts";
import { cacheProbes, UNDECIDED } from "./probe-cache.ts";

const PROGRESS_MS = 2_000;

type KnownBugs = Readonly<Record<string, BugStanding>>;

const BUG_GROUPS: readonly (readonly [heading: string, ...BugStanding[]])[] = [
  ["Known bugs that this build has, which don't fail a run:", "present", "confirmed"],
  ["Known bugs whose probe couldn't decide, which don't fail a run:", "presumed"],
  ["Known bugs whose probe is clean, which fail a run:", "absent"],
  ["Known bugs of other builds, which fail a run unless tolerateBug lists them:", "unconfirmed"],
];

/**
 * Tests nomos-run's assumptions about a node's program, prints the result, and saves it in `out`. Returns the exit
 * code.
 */
export async function examineNode(
  path: string,
  out: string,
  asJson: boolean,
  context: CliContext,
  clock: SearchClock = "fast if possible",
  asked?: Proofs,
): Promise<number> {
  const { nodeVersion } = readEnvironment(context.env).values;
  const program = await findProgram({ path, image: undefined, version: nodeVersion }, context.env)
    .then((found) => withProofs(found, asked, context))
    .catch((thrown: unknown) => {
      // Treat an unsupported version as a result and not as an error, so that the user gets a report to pass on.
      if (nodeVersion === undefined && hasCode(thrown, "NR-NODE-VERSION")) return { refusal: errorText(thrown) };
      throw thrown;
    });
  await orWriteError(makeFolder(out), out);
  const notes = notesTo(context.errors);
  const { fullVersion = null, treatedAs, newFields, proofs } = "refusal" in program ? {} : program;
  const version = printable(
    fullVersion === null ? PROGRAM : `${PROGRAM} ${fullVersion}${proofs ? " with dev proofs" : ""}`,
  );
  let progress = `starting nodes of ${version}`;
  const over = new AbortController();
  const report = async () => {
    for (; !over.signal.aborted; await pause(systemClock, PROGRESS_MS, over.signal)) notes.info(progress);
  };
  const check = (site: Site) => {
    let count = 0;
    return tryAll(site, (total) => void (progress = `${++count} of ${total} assumptions tried`));
  };
  const interrupts = listenForInterrupts(context);
  try {
    const runId = newRunId(wallNow());
    if (!("refusal" in program)) void report();
    const { assumptions, exchanges, used } =
      "refusal" in program
        ? { ...refusedTrial(program.refusal), used: undefined }
        : await onSomeClock(
            clock,
            async (name) => ({ ...(await onSite(program, runId, interrupts.first, check, name)), used: name }),
            notes.info,
          );
    const works = assumptions.every(({ name, outcome }) => outcome === "holds" || !ESSENTIAL.includes(name));
    let knownBugs: KnownBugs | undefined;
    if (works && !("refusal" in program)) {
      progress = "probing for known bugs";
      const probe = (site: Site) => probeBugs(site, bugsToProbe(program));
      // Trouble in the probes leaves their bugs undecided, and must not cost the user the report.
      const found = (await unlessCoded(onSite(program, runId, interrupts.first, probe, used))) ?? {};
      interrupts.first.throwIfAborted();
      await cacheProbes(program.original, found, context.env);
      const probed = { ...describeBuild(program), probes: { ...UNDECIDED, ...found } };
      knownBugs = Object.fromEntries(LOGOS_KNOWN_FAULTS.map((fault) => [fault.id, standingIn(fault, probed)]));
    }
    const result = { v: 1, build: BUILD, version: fullVersion, treatedAs, clock: used, proofs, assumptions, knownBugs };
    const file = join(out, `doctor-${runId}.json`);
    await writeFileAtomically(file, `${JSON.stringify({ ...result, exchanges }, null, 2)}\n`);
    const build = treatedAs
      ? `${version}, an untried version that takes ${describeFiles(treatedAs, newFields)}`
      : version;
    const title = used === "fast" ? `${build}, on the fast clock` : build;
    context.output.write(
      asJson
        ? `${JSON.stringify({ ...result, file }, null, 2)}\n`
        : text(title, assumptions, knownBugs, file, context.output),
    );
    return assumptions.every(({ outcome }) => outcome === "holds") ? EXIT.passed : EXIT.error;
  } catch (thrown) {
    if (interrupts.signal) return SIGNAL_EXIT[interrupts.signal];
    throw thrown;
  } finally {
    over.abort("the trial is over");
    interrupts.release();
  }
}

/** Returns the program as it runs with these proofs. @throws CodedError NR-NODE-PROOFS */
async function withProofs(program: LogosProgram, asked: Proofs | undefined, { env }: CliContext) {
  const given = { ...program, executable: { path: program.path } };
  const { builds, proofs, validationErrors: [refusal] = [] } = await chooseProofs([given], asked, copyTools(env));
  if (refusal) throw new CodedError(refusal.code, refusal.message, { hint: refusal.hint });
  return { ...must(builds[0], "the build"), proofs, original: program.path };
}

/**
 * Formats the tested assumptions. Those that hold share rows, and broken ones come last, so that they stay on the
 * screen.
 */
function text(
  title: string,
  assumptions: readonly Tried[],
  knownBugs: KnownBugs | undefined,
  file: string,
  screen: Output,
): string {
  const paint = paintFor(screen);
  const width = Math.max(...assumptions.map(({ name }) => name.length));
  const having = (outcome: Tried["outcome"]) => assumptions.filter((one) => one.outcome === outcome);
  const cells = having("holds").map(({ name }) => `  ${paint("green", "+")} ${name.padEnd(width)}`);
  const height = Math.ceil(cells.length / Math.max(1, Math.floor(screen.columns() / (width + 4))));
  const holding = [...Map.groupBy(cells, (_, i) => i % height).values()].map((row) => row.join("").trimEnd());
  const others = [...having("untried"), ...having("differs")].flatMap((tried) => {
    const row = `${tried.name.padEnd(width)}  needed for ${tried.usedBy}`;
    if (tried.outcome !== "differs") return `  ${paint("yellow", "-")} ${row}`;
    return [`  ${paint("red", "x")} ${row}`, paint("bold", wrap(printable(tried.how), screen.columns(), "      "))];
  });
  const bugs = BUG_GROUPS.flatMap(([heading, ...standings]) => {
    const ids = Object.entries(knownBugs ?? {}).flatMap(([id, standing]) => (standings.includes(standing) ? id : []));
    return ids.length === 0 ? [] : [heading, wrap(ids.join(", "), screen.columns(), "  ")];
  });
  const [untried, differing] = [having("untried").length, having("differs").length];
  const rest = untried > 0 ? `; the ${untried} marked - depend on that, and weren't tried` : "";
  const summary =
    differing === 0
      ? `All ${assumptions.length} assumptions hold.`
      : `The node differs in ${counted(differing, "assumption")}${rest}.`;
  return `${[paint("bold", title), ...holding, ...bugs, ...others, summary, `To report this, attach ${printable(file)}`].join("\n")}\n`;
}
