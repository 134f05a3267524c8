/** Finds the tests that a command names, and applies its filters. It loads files, but plans nothing. */

import { realpathSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { few } from "../../expectations/diagnosis/words.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { counted } from "../../model/evidence/text.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { printable } from "../../report/printable.ts";
import { readTarget, withoutLine } from "../../scenario/loader/loader.ts";
import { filterOf, isAtLine, tagsIn } from "../../scenario/suite/select.ts";
import { type Candidate, candidateOf } from "../../scenario/suite/test.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { isLeftOut, type Leave, type LoadedPlan, loadTarget, targetsOf } from "./load-plans.ts";

export const SELECT_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "-g, --grep <pattern>",
    summary: "Run only tests whose title, tag, rule or export matches this text or regular expression",
    repeatable: true,
  },
  { flags: "--grep-invert <pattern>", summary: "Leave out the tests that match", repeatable: true },
  {
    flags: "--tag <expression>",
    summary: 'Run only tests with these tags: "@smoke and not @slow"',
    repeatable: true,
  },
  { flags: "--list", summary: "List the selected tests instead of running them; with --reporter json, as JSON" },
  { flags: "--phrases", summary: "List the phrases that feature files can use, instead of the tests" },
];

const FILTERS = ["grep", "grep-invert", "tag"];

export interface Selected extends Candidate {
  readonly loaded: LoadedPlan;
  /** True if the user named this very test, by `FILE#name` or `FILE:LINE`. No `skip` applies to it then. */
  readonly isNamed: boolean;
}

export function noTestsError(message: string, hint: string): CodedError {
  return new CodedError("NR-CLI-NO-TESTS", message, { hint });
}

/** Returns the selected tests, file by file, each from top to bottom. @throws CodedError */
export async function selectTests(args: Arguments, context: CliContext, leave: Leave): Promise<readonly Selected[]> {
  const tags = args.values("tag");
  const matches = filterOf({ grep: args.values("grep"), grepInvert: args.values("grep-invert"), tags });
  const isFiltered = FILTERS.some(args.has);
  const named: Selected[] = [];
  for (const written of args.positionals) named.push(...(await testsOf(written, isFiltered, context, leave)));
  const found = eachOnce(named);
  // A partial round of `--watch` may find nothing, because the matching tests can be in other files.
  if (context.round?.isPartial) return found.filter(matches);
  if (found.length === 0) {
    throw noTestsError(
      "there is no test, because every file was left out",
      "Name a feature file to see what it lacks.",
    );
  }
  const known = [...new Set(found.flatMap(({ test }) => test.tags))].sort();
  const unknown = [...new Set(tags.flatMap(tagsIn))].filter((tag) => !known.includes(tag));
  const selected = found.filter(matches);
  const typos = unknown.map((tag) => `No test has the tag ${tag}. ${didYouMean(tag, known)}`);
  if (selected.length === 0) {
    const flags = FILTERS.flatMap((flag) => args.values(flag).map((value) => `--${flag} ${quoteWord(value)}`));
    const hint = `${typos.join("")}Without the filters, --list shows all titles and tags.`;
    throw noTestsError(`no test matches ${flags.join(" ")}, out of ${counted(found.length, "test")}`, hint);
  }
  for (const typo of typos) notesTo(context.errors).warn(printable(typo.trim()));
  return selected;
}

async function testsOf(given: string, isFiltered: boolean, context: CliContext, leave: Leave): Promise<Selected[]> {
  const { written, lines } = withoutLine(given, context.folder);
  if (lines.length > 0 && context.round?.leavesOut(written)) return [];
  const { file, name } = readTarget(written, context.folder);
  const tests: Selected[] = [];
  for (const target of targetsOf(written, context, leave)) {
    if (context.round?.leavesOut(target.written)) continue;
    using _reading = context.round?.loading(target.written);
    if (await isLeftOut(target, context, leave)) continue;
    const takesAll = target.isInFolder || isFiltered || lines.length > 0;
    const plans = await loadTarget(target.written, takesAll, context, leave);
    const paths = plans.slice(0, 1).flatMap(({ path }) => [path, realpathSync(path)]);
    const own = plans.map((loaded) => ({
      ...candidateOf(loaded.plan, target.isInFolder ? target.written : file, loaded.name, paths),
      loaded,
      isNamed: name !== undefined,
    }));
    // Sort by line, because a module lists its exports alphabetically.
    tests.push(...own.toSorted((a, b) => (a.test.line ?? 0) - (b.test.line ?? 0)));
  }
  return lines.length === 0 ? tests : lines.flatMap((digits) => testsAt(digits, tests, file));
}

/** A test that several arguments select keeps its first place. It counts as named if one of them names it. */
function eachOnce(tests: readonly Selected[]): readonly Selected[] {
  const same = Map.groupBy(tests, ({ loaded }) => `${realpathSync(loaded.path)}#${loaded.name}`);
  return [...same.values()].flatMap((all) => all.find(({ isNamed }) => isNamed) ?? all.slice(0, 1));
}

function testsAt(digits: string, tests: readonly Selected[], file: string): Selected[] {
  const atLine = tests.filter((one) => isAtLine(one, Number(digits)));
  if (atLine.length > 0) return atLine.map((one) => ({ ...one, isNamed: atLine.length === 1 }));
  const lines = [...new Set(tests.flatMap(({ test }) => (test.line === undefined ? [] : `${test.line}`)))];
  const hint =
    lines.length === 0 ? "Its tests are made in other files." : `Its tests begin in the lines ${few(lines)}.`;
  throw noTestsError(`${file} has no test in line ${digits}`, `${hint} --list shows them.`);
}
