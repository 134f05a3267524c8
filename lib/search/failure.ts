import { fingerprint } from "../evidence/text.ts";
import { BUILT_IN_EXPECTATIONS } from "../expectations/built-in.ts";
import type { Evidence } from "../model/expectation.ts";
import { brokenLimits } from "../report/figures.ts";
import type { RunReport } from "../run/run-report.ts";
import type { JudgedExpectation } from "../run/stages/judge.ts";

/** One way in which a run failed. The expectation and the kind of finding are its identity. */
export interface Failure {
  /** The name of the expectation, or of a workload that threw. */
  readonly expectation: string;
  /** The kind of finding, such as the figure that broke its limit. Empty if the expectation has only one. */
  readonly finding: string;
  readonly summary: string;
}

/** Returns the identity of a failure, in words. */
export function identityOf({ expectation, finding }: Failure): string {
  return finding === "" ? expectation : `${expectation} (${finding})`;
}

/** Returns the failures of a run. Proofs such as a crash come first, because late nodes often only follow from them. */
export function failuresOf(
  { verdict, expectations }: Pick<RunReport, "verdict" | "expectations">,
  recorded: Pick<Evidence, "plan" | "events">,
): readonly Failure[] {
  if (verdict !== "failed") return [];
  const rank = ({ kind }: JudgedExpectation) => Number(BUILT_IN_EXPECTATIONS.get(kind)?.dependsOnPace ?? false);
  const judged = expectations
    .filter(({ outcome }) => outcome === "failed")
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((one) =>
      findingsOf(one, recorded).map((finding) => ({ expectation: one.expectation, finding, summary: one.summary })),
    );
  const thrown = recorded.events
    .filter((event) => event.type === "workload.ended")
    .filter(({ outcome }) => outcome === "failed")
    .map(({ workload, why }) => ({ expectation: workload, finding: fingerprint(why), summary: why }));
  return [...judged, ...thrown];
}

function findingsOf(judged: JudgedExpectation, recorded: Pick<Evidence, "plan" | "events">): readonly string[] {
  const { kind, figures, limits } = judged;
  const forbidden = Object.keys(limits).filter((name) => limits[name] === 0 && Number(figures[name]) > 0);
  const own = BUILT_IN_EXPECTATIONS.get(kind)?.kindsOfFinding?.(judged, recorded);
  const found = own ?? [...brokenLimits(judged).map(({ name }) => name), ...forbidden];
  return found.length === 0 ? [""] : [...new Set(found)];
}
