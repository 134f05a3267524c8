import { hiddenVariables } from "../../core/secrets.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { keepYoungGenerationSmall } from "../../host/runtime/lean-heap.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import type { SetField } from "../../plan/inputs.ts";
import { withLaterOptions, withOtherLimits } from "../../plan/later-options.ts";
import { withListedFaults } from "../../plan/listed-faults.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { printableJson } from "../../report/printable.ts";
import {
  type Given,
  judgementChanges,
  type RecheckReport,
  recheckReasons,
  recheckText,
} from "../../report/recheck-text.ts";
import { viewOf } from "../../report/verdict-block.ts";
import { recheck } from "../../runner/record/recheck.ts";
import { deciding } from "../../runner/record/run-report.ts";
import { countsAs, markedEnd } from "../../scenario/suite/outcome.ts";
import { readRecordedRun } from "../../suites/recorded/recorded-run.ts";
import { type CommandDetail, JSON_OPTION, VERBOSE_OPTION } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { KNOWN_FAULT_OPTIONS, listedFaults, readSet } from "../planning/plan-flags.ts";
import { recordedScenario, SCENARIO_OPTION } from "../recorded/recorded-scenario.ts";
import { findRunFolder, OUT_OPTION } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";

/** Judges a recorded run again, from its folder alone. */
export const recheckCommand: CommandDetail = {
  options: [
    {
      flags: "--set <path=value>",
      summary: "Judge with a different limit: expectations.<name>.<option>=value",
      repeatable: true,
    },
    ...KNOWN_FAULT_OPTIONS,
    SCENARIO_OPTION,
    VERBOSE_OPTION,
    JSON_OPTION,
    OUT_OPTION,
  ],
  fromProject: () => [],
  examples: [
    ["recheck latest", "judge the newest run; the exit code is that of the new verdict"],
    ["recheck latest --set expectations.liveness.falseAlarm=0.001", "judge it with a stricter limit"],
    ["recheck ./copied/run --json", "judge a copied run folder, and print JSON"],
  ],
  async run(args, context) {
    const sets = args.values("set").map((written) => readSet(written));
    const folder = await findRunFolder(args.positionals[0] ?? "", args, context);
    keepYoungGenerationSmall();
    const { lock, report, events } = readRecordedRun(folder);
    const { registry } = builtIn();
    const asked = args.has("fail-on-known-bugs") ? { ...lock.plan, failOnKnownFaults: true as const } : lock.plan;
    const listed = withListedFaults(asked, listedFaults(args), registry);
    if (listed.problems.length > 0) throw new RefusedPlan("the recheck", listed.problems);
    const plan = withOtherLimits(withLaterOptions(listed.plan, registry), sets, registry);
    const subject = customExpectations(lock.plan);
    const place = args.value("scenario");
    const own = subject ? await recordedScenario({ folder, lock, subject, place, allowsChanges: true }, context) : null;
    const customs = own?.customs ?? { workloads: new Map(), expectations: new Map() };
    const otherCode = own?.isChanged
      ? { file: own.scenario, expectations: [...customs.expectations.keys()] }
      : undefined;
    const secrets = ownSecrets(context.env);
    const evidence = needsSecrets(plan, events)
      ? secrets.reveal({ plan, events }, "judging this run")
      : { plan, events };
    const judged = secrets.hide(recheck({ ...evidence, registry, customs }));
    const marked = markedEnd({ ...report, verdict: judged.verdict, decidedBy: deciding(judged) });
    const result: RecheckReport = {
      runId: report.runId,
      name: report.name,
      ...judged,
      marked,
      build: BUILD,
      recorded: { verdict: report.verdict, why: report.why, build: report.build },
      reasons: recheckReasons(report, { ...judged, build: BUILD }, { ...givenBy(sets, plan), otherCode }),
      changed: [
        ...(otherCode ? [`custom expectations come from ${otherCode.file}, which differs from the file that ran`] : []),
        ...judgementChanges(report.expectations, judged.expectations),
      ],
      notJudged: report.build === BUILD ? [] : lackingChecks(plan, registry),
    };
    const view = viewOf({ folder, cwd: context.folder, verbose: args.has("verbose") }, context.output);
    context.output.write(
      args.has("json") ? `${printableJson({ v: 1, ...result }, 2)}\n` : recheckText(result, events, view),
    );
    return verdictExit(countsAs(result), null);
  },
};

/** Returns the default checks that a new plan would get, but that this recorded plan lacks. */
function lackingChecks({ customNodeKind, expectations, wallets }: Plan, registry: Registry): string[] {
  const hasWallets = wallets.count > 0 || Boolean(wallets.named?.length);
  return [...registry.expectations.values()]
    .filter(({ comes }) => comes === "always" || (comes === "with-wallets" && hasWallets))
    .filter(
      ({ kind, needsChain }) => !(needsChain && customNodeKind) && !expectations.some(({ name }) => name === kind),
    )
    .map(({ kind }) => kind);
}

/**
 * Returns true if a recheck needs the real secrets. Placeholders are enough for built-in expectations, but custom code
 * may need the values, and all keys follow from the seed.
 */
function needsSecrets({ expectations, seed }: Plan, events: readonly RunEvent[]): boolean {
  if (hiddenVariables(seed).length > 0) return true;
  const own = expectations.filter(({ custom }) => custom);
  return own.length > 0 && hiddenVariables([own, events.filter(({ type }) => type === "observation")]).length > 0;
}

/** Returns a phrase for error messages, such as `the expectation x is`; null if there are no custom expectations. */
function customExpectations({ expectations }: Plan): string | null {
  const names = expectations.filter(({ custom }) => custom).map(({ name }) => name);
  if (names.length === 0) return null;
  return names.length === 1 ? `the expectation ${names[0]} is` : `the expectations ${names.join(", ")} are`;
}

/** Describes which limits `--set` changed, and which ones it could change. */
function givenBy(sets: readonly SetField[], { expectations }: Plan): Given {
  return {
    sets: sets.map(({ path, at }) => {
      const [, name = ""] = path.replace(/^plan\./, "").split(".");
      return { expectation: (expectations[Number(name)] ?? { name }).name, written: at };
    }),
    isSettable: ({ expectation }, limit) =>
      Object.hasOwn(expectations.find(({ name }) => name === expectation)?.options ?? {}, limit),
  };
}
