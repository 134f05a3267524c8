import { ERROR_CODES, type ErrorCode } from "../../core/error-codes.ts";
import { ERROR_PAGES } from "../../core/error-pages.ts";
import { valueError } from "../../core/refusals.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { pageAdvice } from "../../report/error-text.ts";
import { tableText, wrap } from "../../report/screen.ts";
import type { CommandDetail } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { RULES_PAGE, type RuleText, ruleTexts } from "../rule-texts.ts";

/** Explains an error in more detail than its message, or a check, rule or kind of violation that a run or a search names. */
export const explainCommand: CommandDetail = {
  options: [],
  examples: [
    ["explain NR-PLAN-TX-RATE", "explain one error code"],
    ["explain final-blocks-stay", "explain a check, one of its rules, or a kind of violation"],
    ["explain", "list all of them"],
  ],
  async run(args, { output }) {
    const codes = Object.keys(ERROR_CODES) as ErrorCode[];
    const [written] = args.positionals;
    if (written === undefined) {
      const rules = ruleTexts().map(({ name, check, isCheck }) => [
        name,
        isCheck ? "a check" : `of the check ${check}`,
      ]);
      return output.write(`${tableText(codes.map((code) => [code, ERROR_CODES[code].title]))}\n${tableText(rules)}`);
    }
    const wanted = written.toUpperCase();
    const code = codes.find((each) => each === wanted || each === `NR-${wanted}`);
    if (code !== undefined) return output.write(errorPage(code, output.columns()));
    const rules = ruleTexts();
    // A search names bugs in the format `check (rule): way`.
    const [, check, rule] = /^(\S+) \((.*?)\)/.exec(written) ?? [];
    const known = [written.toLowerCase(), rule, check].find((one) => rules.some(({ name }) => name === one));
    const found = rules.filter(({ name }) => name === known);
    if (found.length > 0) return output.write(found.map((one) => rulePage(one, rules, output.columns())).join("\n"));
    const names = rules.map(({ name }) => name);
    throw valueError(
      `there is no error code, check or rule ${JSON.stringify(written)}`,
      `${didYouMean(written.toLowerCase(), names) || didYouMean(wanted, codes)}\`nomos-run explain\` lists them all.`,
    );
  },
};

function errorPage(code: ErrorCode, columns: number): string {
  const { title, class: kind } = ERROR_CODES[code];
  const text = ERROR_PAGES[code] ?? "The error's message says where it happened and what to do.";
  const lines = [`${code}: ${title} (exit code ${EXIT[kind]})`, "", wrap(text, columns, "  "), ...pageAdvice(text)];
  return `${lines.join("\n")}\n`;
}

function rulePage({ name, check, isCheck, lines }: RuleText, all: readonly RuleText[], columns: number): string {
  const parts = all.filter((one) => isCheck && !one.isCheck && one.check === name).map((one) => one.name);
  const texts = [...lines, ...(parts.length > 0 ? [`Its rules and kinds of violation: ${parts.join(", ")}`] : [])];
  return [
    `${name}: ${isCheck ? "a check" : `part of the check ${check}`}`,
    "",
    ...texts.map((text) => wrap(text, columns, "  ")),
    "",
    `  More: nomos-run docs ${RULES_PAGE}#${check}`,
    "",
  ].join("\n");
}
