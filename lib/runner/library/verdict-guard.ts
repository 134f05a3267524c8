import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { separateViolations } from "../../expectations/judging/classify.ts";
import type { Plan } from "../../model/plan.ts";
import { isRequested } from "../../plan/request.ts";
import type { RunReport } from "../record/run-report.ts";

/** The members of a report that show a failure. */
const TELLING = ["verdict", "why", "expectations", "errors"] as const;

const ENDS = { failed: "failed", error: "ended with an error", inconclusive: "is inconclusive" } as const;

/** Prevents a test from passing if its run didn't pass, and the test never read that. */
export class VerdictGuard {
  readonly #report: RunReport;
  #wasRead = false;
  /** A copy of the report that notices when the program reads how the run ended. */
  readonly watched: RunReport;

  constructor(report: RunReport) {
    this.#report = report;
    this.watched = { ...report };
    for (const name of TELLING) {
      const get = () => {
        this.#wasRead = true;
        return report[name];
      };
      Object.defineProperty(this.watched, name, { get });
    }
    // Let console.log print the plain report. Otherwise it would show the watched properties as [Getter].
    Object.defineProperty(this.watched, Symbol.for("nodejs.util.inspect.custom"), { value: () => report });
  }

  /** @throws CodedError NR-LIB-VERDICT if the run didn't pass, and the program hasn't read that */
  check(plan: Plan, folder: string, warn: (text: string) => void): void {
    const { name, verdict, why } = this.#report;
    if (this.#wasRead || verdict === "passed" || verdict === "interrupted") return;
    if (verdict === "inconclusive" && isMerelyShort(this.#report, plan)) return;
    const lines = [
      `the run ${name} ${ENDS[verdict]}: ${why}`,
      `Run folder: ${folder}`,
      `Report: ${join(folder, "report.html")}`,
      // Put all details into the error's message, because test runners show nothing else.
      "If the test expects this, read the verdict before the scope ends: const { verdict } = await cluster.close().",
    ];
    // Also print a warning. If the test has thrown too, both errors are wrapped in a SuppressedError, and node:test
    // shows neither.
    warn(lines.slice(0, 2).join("\n"));
    throw new CodedError("NR-LIB-VERDICT", lines.join("\n"));
  }
}

/**
 * Returns true if only default checks lacked evidence, and found nothing wrong. A test may well end before the first
 * block is final.
 */
function isMerelyShort({ expectations }: RunReport, plan: Plan): boolean {
  const requested = plan.expectations.filter((one) => isRequested(one, BUILT_IN_EXPECTATIONS)).map(({ name }) => name);
  const open = expectations.filter(({ outcome }) => outcome === "inconclusive");
  return (
    open.length > 0 && open.every((one) => !requested.includes(one.expectation) && !separateViolations(one)?.length)
  );
}

/** Adds the run folder to the message of one of our errors. Returns anything else unchanged. */
export function withFolder<Thrown>(thrown: Thrown, folder: string): Thrown | CodedError {
  if (!(thrown instanceof CodedError) || thrown.message.includes(folder)) return thrown;
  const { code, message, hint, at, cause } = thrown;
  return new CodedError(code, `${message}\nRun folder: ${folder}`, { ...(hint !== undefined && { hint }), at, cause });
}
