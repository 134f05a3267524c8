import { ERROR_CODES, type ErrorCode } from "../../core/error-codes.ts";
import { ERROR_PAGES } from "../../core/error-pages.ts";
import { valueError } from "../../core/refusals.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { pageAdvice } from "../../report/error-text.ts";
import { tableText, wrap } from "../../report/screen.ts";
import type { CommandDetail } from "../command.ts";
import { EXIT } from "../exit-codes.ts";

/** Explains an error in more detail than its message. */
export const explainCommand: CommandDetail = {
  options: [],
  examples: [
    ["explain NR-PLAN-TX-RATE", "explain one error code"],
    ["explain", "list all error codes"],
  ],
  async run(args, { output }) {
    const codes = Object.keys(ERROR_CODES) as ErrorCode[];
    const [written] = args.positionals;
    if (written === undefined) return output.write(tableText(codes.map((code) => [code, ERROR_CODES[code].title])));
    const wanted = written.toUpperCase();
    const code = codes.find((each) => each === wanted || each === `NR-${wanted}`);
    if (code === undefined) {
      throw valueError(
        `there is no error code ${JSON.stringify(written)}`,
        `${didYouMean(wanted, codes)}\`nomos-run explain\` lists all codes.`,
      );
    }
    const { title, class: kind } = ERROR_CODES[code];
    const text = ERROR_PAGES[code] ?? "The error's message says where it happened and what to do.";
    output.write(`${code}: ${title} (exit code ${EXIT[kind]})\n\n${wrap(text, output.columns(), "  ")}\n`);
    for (const line of pageAdvice(text)) output.write(`${line}\n`);
  },
};
