import { AstBuilder, compile, dialects, Errors, GherkinClassicTokenMatcher, Parser } from "@cucumber/gherkin";
import type { Background, GherkinDocument, Pickle, Scenario, Step, TableRow } from "@cucumber/messages";
import type { Place } from "../../plan/call-site.ts";
import type { LineSpan } from "../../plan/marks.ts";
import type { Problem } from "../../plan/problem.ts";
import { RefusedPlan } from "../../plan/written.ts";

/** A step of a feature file. */
export interface Sentence {
  /** The step's Gherkin keyword, such as `Given `. */
  readonly keyword: string;
  readonly text: string;
  readonly place: Place;
  readonly table: readonly (readonly string[])[] | undefined;
  readonly docString: string | undefined;
}

/** A scenario with its background, or one example of an outline. */
export interface FeatureScenario {
  readonly title: string;
  /** The name of the Gherkin `Rule` that the scenario belongs to. */
  readonly rule: string | undefined;
  /** The tags, each with its leading `@`. */
  readonly tags: readonly string[];
  /** The line of the scenario, or of the example. */
  readonly line: number;
  /** The lines that select this scenario: its own, and those of its outline. */
  readonly spans: readonly LineSpan[];
  readonly sentences: readonly Sentence[];
}

/** A line of free text. Gherkin also parses a step with a mistyped keyword as free text. */
export interface Prose {
  readonly line: number;
  /** The line's text, and its variants with the values of each example of the outline. */
  readonly texts: readonly string[];
  /** True if the line is where the first steps of a scenario or a background would be. */
  readonly isBeforeSteps: boolean;
  /** True if the line begins with a keyword and a colon, such as `Then:`. */
  readonly hasKeyword: boolean;
}

/** A part of a feature file that Gherkin silently ignores. */
export interface Unread {
  readonly line: number;
  readonly message: string;
  readonly hint: string;
}

export const PLACEHOLDER = /<([^<>]+)>/g;

export interface Feature {
  readonly scenarios: readonly FeatureScenario[];
  readonly prose: readonly Prose[];
  /** The cells and columns of example tables whose values no step would use. */
  readonly lostCells: readonly Unread[];
  /** The lines of outlines that have no example, and so would never run. */
  readonly idleOutlines: readonly number[];
}

/** @throws RefusedPlan with each syntax error */
export function parseFeature(file: string, text: string): Feature {
  let ids = 0;
  const newId = () => String(ids++);
  const document = parsed(file, text, newId);
  const children = (document.feature?.children ?? []).flatMap((child) => [child, ...(child.rule?.children ?? [])]);
  const scenarios = children.flatMap(({ scenario }) => scenario ?? []);
  const blocks: readonly (Scenario | Background)[] = [...children.flatMap((one) => one.background ?? []), ...scenarios];
  const steps = new Map(blocks.flatMap((block) => block.steps).map((step) => [step.id, step]));
  const rules = (document.feature?.children ?? []).flatMap(({ rule }) => rule ?? []);
  const examples = scenarios.flatMap((scenario) => scenario.examples);
  const pickles = compile(document, file, newId);
  const lines = text.split("\n").map((line) => line.trim());
  const described = [...(document.feature ? [document.feature] : []), ...rules, ...blocks, ...examples];
  const pickled = new Set(pickles.map(({ astNodeIds }) => astNodeIds[0]));
  const dialect = dialects[document.feature?.language ?? "en"];
  const keywords = (["given", "when", "then", "and", "but"] as const).flatMap((kind) => dialect?.[kind] ?? []);
  const rows = [
    ...examples.flatMap(({ tableHeader, tableBody }) => (tableHeader ? [tableHeader, ...tableBody] : [])),
    ...[...steps.values()].flatMap(({ dataTable }) => dataTable?.rows ?? []),
  ];
  return {
    scenarios: pickles.map((pickle) => ({
      title: titleOf(pickle, scenarios),
      rule: rules.find((rule) => rule.children.some(({ scenario }) => scenario?.id === pickle.astNodeIds[0]))?.name,
      tags: [...new Set(pickle.tags.map(({ name }) => name))],
      line: pickle.location?.line ?? 1,
      spans: spansOf(file, pickle, scenarios),
      sentences: pickle.steps.map(({ text, argument, astNodeIds }) => {
        const { keyword, location } = steps.get(astNodeIds[0] as string) as Step;
        return {
          keyword,
          text,
          place: { file, line: location.line, column: location.column ?? 1 },
          table: argument?.dataTable?.rows.map(({ cells }) => cells.map(({ value }) => value)),
          docString: argument?.docString?.content,
        };
      }),
    })),
    prose: described.flatMap((part) =>
      part.description.split("\n").map((written) => {
        const text = written.trim();
        return {
          line: lines.indexOf(text, part.location.line) + 1,
          texts: [...new Set([text, ...scenarios.flatMap((one) => (one === part ? withExamples(text, one) : []))])],
          isBeforeSteps: "steps" in part,
          hasKeyword: keywords.some((keyword) => text.toLowerCase().startsWith(`${keyword.trim().toLowerCase()}:`)),
        };
      }),
    ),
    lostCells: [...rows.flatMap((row) => unclosedCell(row, lines)), ...scenarios.flatMap(lostColumns)],
    idleOutlines: scenarios.filter(({ id }) => !pickled.has(id)).map(({ location }) => location.line),
  };
}

function valuesIn(row: TableRow | undefined): string[] {
  return row?.cells.map(({ value }) => value) ?? [];
}

function withExamples(text: string, { examples }: Scenario): string[] {
  return examples.flatMap(({ tableHeader, tableBody }) =>
    tableBody.map((row) =>
      text.replace(PLACEHOLDER, (all, name) => valuesIn(row)[valuesIn(tableHeader).indexOf(name)] ?? all),
    ),
  );
}

function unclosedCell({ location: { line } }: TableRow, lines: readonly string[]): Unread[] {
  if (/\|\s*(#[^|]*)?$/.test(lines[line - 1] ?? "")) return [];
  return [{ line, message: "Gherkin would drop the text after the last | of this row", hint: "End the row with |." }];
}

function lostColumns({ name, steps, examples }: Scenario): Unread[] {
  const uses = steps.flatMap(({ text, docString, dataTable, location: { line } }) => {
    const all = [text, docString?.content, ...(dataTable?.rows.flatMap(valuesIn) ?? [])].join("\n");
    return [...all.matchAll(PLACEHOLDER)].map(([, column = ""]) => ({ column, line }));
  });
  return examples.flatMap(({ tableHeader }) => {
    const columns = valuesIn(tableHeader);
    const twice = columns.find((column, i) => columns.indexOf(column) < i);
    if (tableHeader && twice)
      return { line: tableHeader.location.line, message: `two columns are named ${twice}`, hint: "Rename one." };
    // Report an unused column only if there is also an unfilled placeholder. An unused column alone may be a remark,
    // and angle brackets alone may be plain text.
    const unused = columns.find((one) => !name.includes(`<${one}>`) && !uses.some(({ column }) => column === one));
    const unfilled = uses.find(({ column }) => !columns.includes(column));
    if (!unused || !unfilled) return [];
    const message = `the examples have no column for <${unfilled.column}>, and nothing uses their column ${unused}`;
    return { line: unfilled.line, message, hint: `Correct the name, or use <${unused}> in the outline's title.` };
  });
}

function spansOf(
  file: string,
  { astNodeIds: [own, example], location }: Pickle,
  scenarios: readonly Scenario[],
): LineSpan[] {
  const scenario = scenarios.find(({ id }) => id === own) as Scenario;
  const last = scenario.steps.at(-1);
  const end = (last?.dataTable?.rows.at(-1) ?? last ?? scenario).location.line;
  const line = location?.line ?? scenario.location.line;
  const table = scenario.examples.find(({ tableBody }) => tableBody.some(({ id }) => id === example));
  const head = table?.tableHeader && {
    file,
    from: (table.tags[0] ?? table).location.line,
    to: table.tableHeader.location.line,
  };
  return [
    { file, from: line, to: line },
    { file, from: (scenario.tags[0] ?? scenario).location.line, to: end },
    ...(head ? [head] : []),
  ];
}

/** Returns a scenario's title. For an example of an outline, appends its values unless the title has placeholders. */
function titleOf({ name, astNodeIds: [own, example] }: Pickle, scenarios: readonly Scenario[]): string {
  const outline = example === undefined ? undefined : scenarios.find(({ id }) => id === own);
  if (outline?.name !== name) return name;
  const row = outline.examples.flatMap(({ tableBody }) => tableBody).find(({ id }) => id === example);
  return `${name} (${row?.cells.map(({ value }) => value).join(", ")})`;
}

function parsed(file: string, text: string, newId: () => string): GherkinDocument {
  try {
    return new Parser(new AstBuilder(newId), new GherkinClassicTokenMatcher()).parse(text);
  } catch (thrown) {
    if (!(thrown instanceof Errors.GherkinException)) throw thrown;
    const errors = (thrown.errors ?? [thrown]) as Errors.GherkinException[];
    const problems = errors.slice(0, 1).map(
      ({ message, location }): Problem => ({
        code: "NR-HOST-SCENARIO-SYNTAX",
        at: `${file}:${location?.line ?? 1}`,
        message: `this is not Gherkin: ${message.replace(/^\(\d+:\d+\): /, "")}`,
        hint: "Begin with Feature:, a scenario with Scenario:, and a step with Given, When, Then or And. Give each row of a table as many cells.",
      }),
    );
    throw new RefusedPlan("the feature file", problems);
  }
}
