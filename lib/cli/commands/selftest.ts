import { invalidFlag, valueError } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Settings } from "../../plan/inputs.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { resolve } from "../../plan/resolve.ts";
import { tableText } from "../../report/screen.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { passedText } from "../../runner/stages/judge.ts";
import type { Parts } from "../../runner/start.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { EXIT, SIGNAL_EXIT } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notes } from "../notes.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { interruptNotice, startInterruptible } from "../running/run-all.ts";
import type { SelftestCase } from "../selftest/case.ts";
import { SELFTEST_CASES, selftestPlan } from "../selftest/cases.ts";

const DEFAULT_SEED = "selftest";

/** Runs networks with misbehaving nodes and checks that the expectations catch them. */
export const selftestCommand: CommandDetail = {
  options: [
    {
      flags: "--backend <name>",
      formerName: "deployer",
      summary: "Backend that the nodes run on; by default sim, which uses virtual time",
    },
    {
      flags: "--profile <name>",
      summary: "`default` or `fast`; if omitted, simulations use `default` and other backends `fast`",
    },
    { flags: "--seed <text>", summary: `Seed of all random choices; ${DEFAULT_SEED} by default` },
    { flags: "--list", summary: "List the cases without running them", isOwn: true },
    JSON_OPTION,
    OUT_OPTION,
  ],
  examples: [
    ["selftest", "run all cases in virtual time (under two minutes); exits with 0 if all end as expected"],
    ["selftest equivocate serve-old-tip --backend local", "run two cases on real processes"],
  ],
  async run(args, context) {
    const cases = chosen(args.positionals);
    if (args.has("list")) {
      return context.output.write(
        tableText(cases.map(({ name, caught, what }) => [name, caught?.expectation ?? "-", what])),
      );
    }
    const parts = builtIn();
    const settings = settingsOf(args, parts, context);
    // Resolve all plans before the first one runs.
    const runs = cases.map((tested) => ({
      tested,
      resolved: resolve(
        selftestPlan(tested),
        // The planted bugs are those of the embedded node, whichever node a variable names.
        { ...settings, nodeKind: settings.nodeKind ?? "embedded", seed: `${settings.drawnSeed}-${tested.name}` },
        parts.registry,
      ),
    }));
    const out = outFolder(args, context);
    const shared = { parts, scenarioDigest: null, out, keep: "never", onStart: () => () => undefined } as const;
    const json = args.has("json");
    const interrupts = listenForInterrupts(context, (signal) => notes.warn(interruptNotice(signal)));
    const outcomes: SelftestOutcome[] = [];
    const started = systemClock.now();
    try {
      for (const { tested, resolved } of runs) {
        if (interrupts.first.aborted) break;
        if (!json && context.output.isTerminal) context.output.write(`...  ${tested.name}\r`);
        const { report } = await startInterruptible({ ...shared, resolved }, interrupts);
        const outcome = outcomeOf(tested, await report);
        if (interrupts.first.aborted) break;
        outcomes.push(outcome);
        if (!json) context.output.write(line(outcome));
      }
    } finally {
      interrupts.release();
    }
    if (interrupts.first.aborted) return interrupts.signal ? SIGNAL_EXIT[interrupts.signal] : EXIT.error;
    const seconds = Math.round((systemClock.now() - started) / 100) / 10;
    const good = outcomes.filter(({ ok }) => ok).length;
    const passed = good === outcomes.length;
    if (json) context.output.write(`${JSON.stringify({ v: 1, passed, seconds, cases: outcomes }, null, 2)}\n`);
    else context.output.write(`${good} of ${outcomes.length} cases ended as expected, in ${seconds} s\n`);
    return passed ? EXIT.passed : EXIT.failed;
  },
};

/** @throws CodedError NR-CLI-VALUE */
function chosen(names: readonly string[]): readonly SelftestCase[] {
  if (names.length === 0) return SELFTEST_CASES;
  const known = SELFTEST_CASES.map(({ name }) => name);
  return names.map((name) => {
    const found = SELFTEST_CASES.find((each) => each.name === name);
    if (found) return found;
    throw valueError(
      `there is no case ${JSON.stringify(name)}`,
      `${didYouMean(name, known)}selftest --list shows all cases.`,
    );
  });
}

/** @throws RefusedPlan, CodedError NR-CLI-VALUE */
function settingsOf(args: Arguments, parts: Parts, context: CliContext): Settings {
  const name = args.value("backend") ?? "sim";
  const deployer = parts.deployers.get(name);
  if (!deployer) {
    throw valueError(
      `there is no backend ${JSON.stringify(name)}`,
      `The backends are ${[...parts.deployers.keys()].join(", ")}.`,
    );
  }
  const profile = args.value("profile");
  if (profile !== undefined && profile !== "default" && profile !== "fast") {
    throw invalidFlag("--profile", profile, "It must be default or fast.");
  }
  return {
    drawnSeed: args.value("seed") ?? DEFAULT_SEED,
    profile: profile ?? (deployer.simulate ? "default" : "fast"),
    deployer: name,
    environment: readEnvironment(context.env),
  };
}

function line({ ok, name, expected, said, alsoFailed }: SelftestOutcome): string {
  const by = expected ?? "-";
  const also = alsoFailed.length === 0 ? "" : ` (also ${alsoFailed.join(", ")})`;
  return `${ok ? "ok  " : "FAIL"} ${name.padEnd(26)} ${by.padEnd(22)} ${said}${also}\n`;
}

export interface SelftestOutcome {
  readonly name: string;
  readonly what: string;
  /** The expectation that should fail; null if all should pass. */
  readonly expected: string | null;
  /** True if the case ended as expected. */
  readonly ok: boolean;
  /** The expectation's summary; if the case isn't `ok`, what is wrong. */
  readonly said: string;
  /** Other expectations that failed as well. */
  readonly alsoFailed: readonly string[];
  readonly runId: string;
  readonly seed: string;
}

/** Checks whether a run had the outcome that its case expects. */
function outcomeOf({ name, what, caught }: SelftestCase, report: RunReport): SelftestOutcome {
  const { runId, seed, expectations } = report;
  const expected = caught?.expectation ?? null;
  const failed = expectations.filter(({ outcome }) => outcome === "failed").map(({ expectation }) => expectation);
  const alsoFailed = failed.filter((each) => each !== expected);
  const about = { name, what, expected, alsoFailed, runId, seed };
  if (report.verdict === "error" || report.verdict === "interrupted" || expectations.length === 0) {
    return { ...about, ok: false, said: `the run ended with the verdict ${report.verdict}: ${report.why}` };
  }
  if (!caught) {
    const ok = report.verdict === "passed";
    return { ...about, ok, said: ok ? passedText(expectations) : report.why };
  }
  const judged = expectations.find(({ expectation }) => expectation === caught.expectation);
  if (judged?.outcome !== "failed") {
    const said = judged ? `${judged.outcome}: ${judged.summary}` : "it was not judged";
    return { ...about, ok: false, said };
  }
  const text = [judged.summary, ...judged.findings].join("\n");
  const missing = caught.names.filter((name) => !name.test(text));
  if (missing.length > 0)
    return { ...about, ok: false, said: `${judged.summary}, which doesn't match ${missing.join(", ")}` };
  return { ...about, ok: true, said: judged.summary };
}
