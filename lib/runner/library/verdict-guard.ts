import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { RunReport } from "../record/run-report.ts";

/** The members of a report that show a failure. */
const TELLING = ["verdict", "why", "expectations", "errors"] as const;

/** Prevents a test from passing if its run has failed and the test never read that failure. */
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

  /**
   * Throws if the test has overlooked a failed run. An inconclusive run doesn't count, because a test may well end
   * before the first block is final.
   * @throws CodedError NR-LIB-VERDICT if the run failed or had an error, and the program hasn't read that
   */
  check(folder: string, warn: (text: string) => void): void {
    const { name, verdict, why } = this.#report;
    if (this.#wasRead || (verdict !== "failed" && verdict !== "error")) return;
    const lines = [
      `the run ${name} ${verdict === "failed" ? "failed" : "ended with an error"}: ${why}`,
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

/** Adds the run folder to the message of one of our errors. Returns anything else unchanged. */
export function withFolder<Thrown>(thrown: Thrown, folder: string): Thrown | CodedError {
  if (!(thrown instanceof CodedError) || thrown.message.includes(folder)) return thrown;
  const { code, message, hint, at, cause } = thrown;
  return new CodedError(code, `${message}\nRun folder: ${folder}`, { ...(hint !== undefined && { hint }), at, cause });
}
