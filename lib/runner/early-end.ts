import { nameViolation } from "../expectations/all-rules.ts";
import { hasTrait } from "../expectations/built-in.ts";
import { classify } from "../expectations/judging/classify.ts";
import { knownFaultsFor } from "../expectations/judging/known-faults.ts";
import type { Evidence, ExpectationKind } from "../model/expectation.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { pollUnitMs } from "../plan/clock.ts";
import { knownExpectations } from "../plan/components.ts";
import type { Network, Run, SoughtFailure } from "./run.ts";
import { withLogs } from "./stages/logs-so-far.ts";
import { evidenceSoFar } from "./stages/watch-suspects.ts";
import type { Window } from "./window.ts";

type Options = Parameters<ExpectationKind["judge"]>[1];

const LOOK_MS = 1_000;
/** The run continues for this long after a check has signalled a failure, so that the consequences are recorded too. */
const GRACE_MS = 15_000;
const GRACE_SLOTS = 5;
/** The pause before the logs are read again is the run's elapsed time divided by this number. */
const LOOKS_AT_LOGS = 4;

/** Ends a run early once it is certain to fail. */
export interface EarlyEnd {
  /** Aborts when the failure is certain. */
  readonly signal: AbortSignal;
  /** Stops watching, because the run has nothing left to wait for. */
  stop(): void;
}

/** Watches for events that suggest a failure of an expectation, and then evaluates that expectation at once. */
export function watchForCertainFailure(run: Run, network: Network, window: Window): EarlyEnd {
  const certain = new AbortController();
  const stopped = new AbortController();
  // Don't end early if an external command drives the network (`up -- COMMAND`), so that it can print its test results.
  if (run.isControlled) return { signal: certain.signal, stop: () => undefined };
  run.teardown.background("the watch for a certain failure", async (over) => {
    const ended = AbortSignal.any([over, run.signal, stopped.signal]);
    const found = new AbortController();
    const signal = AbortSignal.any([ended, found.signal]);
    try {
      const sought = run.endsAt ? [soughtFailure(run, network, window, run.endsAt, signal)] : [];
      const expectation = await Promise.race([certainFailure(run, network, signal), ...sought]).finally(() =>
        found.abort(),
      );
      ended.throwIfAborted();
      run.recorder.emit("window.cut", { expectation });
      run.recorder.emit("warning", { text: `the run ended early, because ${expectation} had failed`, gaveUp: true });
      certain.abort();
    } catch (thrown) {
      if (!ended.aborted) throw thrown;
    }
  });
  return { signal: certain.signal, stop: () => stopped.abort() };
}

/** Resolves with the name of the first expectation that has failed and can no longer recover. */
async function certainFailure(run: Run, network: Network, signal: AbortSignal): Promise<string> {
  const { clock, plan, recorder, registry } = run;
  const watched = knownExpectations(plan, registry).flatMap(({ kind, options }) =>
    kind.observing?.alarm ? [{ kind, options, rings: kind.observing.alarm() }] : [],
  );
  for (let read = 0; ; ) {
    await clock.sleep(plan.clock ? Math.max(LOOK_MS, pollUnitMs(plan)) : LOOK_MS, signal);
    const fresh = recorder.events.slice(read);
    read += fresh.length;
    const alarmed = watched.filter(({ rings }) => fresh.filter(rings).length > 0);
    // Don't end the run while a user enters commands by hand, because that user wants to inspect the broken network.
    if (alarmed.length === 0 || network.commandFiles.size > 0) continue;
    // A run that only looks for one failure skips the grace period, because it needn't record the consequences.
    await clock.sleep((run.endsAt ? 0 : GRACE_MS) + GRACE_SLOTS * plan.consensus.slotMs, signal);
    const evidence = evidenceSoFar(run, network);
    const failed = alarmed.find((check) => judgeSoFar(check, evidence).outcome === "failed");
    if (failed) return failed.kind.kind;
  }
}

/**
 * Resolves with the expectation's name once two polls in a row have seen the failure. A single poll may be premature.
 */
async function soughtFailure(
  run: Run,
  network: Network,
  window: Window,
  sought: SoughtFailure,
  signal: AbortSignal,
): Promise<string> {
  const { clock, plan, registry } = run;
  const watched = knownExpectations(plan, registry).find(({ component }) => component.name === sought.expectation);
  const hasItsWay = (violation: Violation) => sought.way === undefined || nameViolation(violation)?.way === sought.way;
  const isShown = ({ kind, options }: NonNullable<typeof watched>) => {
    const soFar = evidenceSoFar(run, network);
    const evidence = kind.observing?.readLogs ? withLogs(soFar, window, [sought.expectation], signal) : soFar;
    const judgement = judgeSoFar({ kind, options }, evidence);
    // Ignore violations that only say that something is late. They may still resolve, and the full run might pass.
    const lasting = judgement.violations?.filter((one) => one.lateSinceMs === undefined && hasItsWay(one));
    const certain = lasting && hasTrait("judgesEachCase")(kind) ? { ...judgement, violations: lasting } : judgement;
    return (
      judgement.outcome === "failed" &&
      kind.results?.kindsOfViolation?.(certain, evidence).includes(sought.finding) === true
    );
  };
  // Only failures that can't be undone end the run early: a broken invariant, or a node that has lagged for too long.
  const isFinal = ({ kind }: NonNullable<typeof watched>) =>
    (hasTrait("judgesEachCase")(kind) || hasTrait("limitsLag")(kind)) && !kind.dependsOnPace;
  for (let looks = 0; looks < 2; ) {
    // Each check rereads all logs, so checks become less frequent as the logs grow.
    const readingMs = watched?.kind.observing?.readLogs && looks === 0 ? clock.now() / LOOKS_AT_LOGS : 0;
    await clock.sleep(Math.max(readingMs, GRACE_SLOTS * plan.consensus.slotMs), signal);
    looks = watched && isFinal(watched) && isShown(watched) ? looks + 1 : 0;
  }
  return sought.expectation;
}

function judgeSoFar({ kind, options }: { kind: ExpectationKind; options: Options }, evidence: Evidence): Judgement {
  const judgement = kind.judge({ ...evidence, knownFaults: knownFaultsFor(evidence, kind.kind) }, options);
  return classify(judgement, { ...kind, name: kind.kind }, evidence);
}

/** Runs work with a signal that also aborts when the run ends early. That abort isn't an error. */
export async function untilEarlyEnd(
  early: EarlyEnd | undefined,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  if (early?.signal.aborted) return;
  try {
    await work(early ? AbortSignal.any([signal, early.signal]) : signal);
  } catch (thrown) {
    if (signal.aborted || !early?.signal.aborted) throw thrown;
  }
}
