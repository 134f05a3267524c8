import { CodedError, errorText } from "../../core/errors.ts";
import { isBuildPart } from "../../model/node/build-parts.ts";
import { atSite } from "../../plan/call-site.ts";
import { NO_MARKS } from "../../plan/marks.ts";
import type { Problem } from "../../plan/problem.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { RefusedPlan, refusedPlan } from "../../plan/written.ts";
import { type ScenarioBuilder, scenarioOfFile } from "../builder/scenario.ts";
import { Cast } from "./cast.ts";
import type { Glossary } from "./glossary.ts";
import { unitOf } from "./money.ts";
import { setNetwork } from "./network.ts";
import { type Feature, type FeatureScenario, parseFeature, type Sentence } from "./parse.ts";
import type { Action } from "./phrase.ts";
import { Stage } from "./stage.ts";

/**
 * The longest name that is derived from a title. A plan's name has at most 63 characters, and a number may be appended.
 */
const LONGEST_NAME = 58;
const CODE = "NR-FEATURE-SENTENCE";

/**
 * Turns each scenario of a feature file into a plan, keyed by a name that is derived from its title. A scenario with an
 * invalid step becomes a plan that fails when selected, so that the others stay usable.
 * @throws RefusedPlan if the file as a whole is wrong
 */
export function featurePlans(file: string, text: string, glossary: Glossary): ReadonlyMap<string, WrittenPlan> {
  const feature = parseFeature(file, text);
  const problems = unreadParts(file, feature, glossary);
  if (problems.length > 0) throw new RefusedPlan("the feature file", problems);
  const plans = new Map<string, WrittenPlan>();
  // Tables name no unit, so the whole file decides which one they mean.
  const inLogos = feature.scenarios.some(({ sentences }) => sentences.some(({ text }) => unitOf(text) === "LOGOS"));
  for (const scenario of feature.scenarios) {
    const stem = nameOf(scenario.title);
    let name = stem;
    for (let count = 2; plans.has(name) || name === "default"; count++) name = `${stem}-${count}`;
    plans.set(name, marked(planOf(name, `${file}:${scenario.line}`, scenario, glossary, inLogos), scenario));
  }
  return plans;
}

/** Returns true if a feature file has no known step, not even a mistyped one, and so belongs to another tool. */
export function isForeign(file: string, text: string, glossary: Glossary): boolean {
  const lines = text.split("\n");
  if (lines.some((line) => glossary.knowsLine(line))) return false;
  // Ignore titles, tags, tables and comments here, because they may resemble a known step by chance.
  if (glossary.nearlyKnows(lines.filter((line) => !/^\s*([#|@]|[^"':]+:\s+\S)/.test(line)))) return false;
  try {
    const sentences = parseFeature(file, text).scenarios.flatMap((scenario) => scenario.sentences);
    return sentences.every((sentence) => glossary.matches(sentence.text).length === 0);
  } catch (thrown) {
    if (thrown instanceof RefusedPlan) return true;
    throw thrown;
  }
}

/** Finds the parts that Gherkin silently ignores, although their author meant them to run. */
function unreadParts(
  file: string,
  { prose, lostCells, idleOutlines, scenarios }: Feature,
  glossary: Glossary,
): Problem[] {
  const problem = (line: number, message: string, hint: string): Problem => ({
    code: CODE,
    at: `${file}:${line}`,
    message,
    hint,
  });
  const lost = prose.filter(
    ({ texts, isBeforeSteps, hasKeyword }) =>
      texts.some((text) => glossary.knowsLine(text)) || (isBeforeSteps && (hasKeyword || glossary.nearlyKnows(texts))),
  );
  const hint = "Check its keyword, such as Given, and the Scenario: above it. To keep it as text, begin it with #.";
  const problems = [
    ...lost.map(({ line }) =>
      problem(line, "this sentence would not run, because Gherkin reads it as a description", hint),
    ),
    ...lostCells.map((one) => problem(one.line, one.message, one.hint)),
    ...idleOutlines.map((line) => problem(line, "this outline has no example", "Add a row to its table of examples.")),
  ];
  if (problems.length > 0 || scenarios.length > 0) return problems;
  return [problem(1, "the file has no scenario", "Add one, with Scenario: and its title.")];
}

function nameOf(title: string): string {
  const words = title
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .match(/[a-z0-9]+/g) ?? ["scenario"];
  return words.join("-").slice(0, LONGEST_NAME).replace(/-$/, "");
}

function planOf(
  name: string,
  at: string,
  scenario: FeatureScenario,
  glossary: Glossary,
  inLogos: boolean,
): WrittenPlan {
  const builder = atSite(at, () => scenarioOfFile(name));
  const matched = scenario.sentences.map((sentence) => ({ sentence, matches: glossary.matches(sentence.text) }));
  const reason = matched.map(({ matches }) => matches[0]?.phrase.skips).find((skips) => skips !== undefined);
  if (reason !== undefined) return skipped(builder, reason, at);

  const cast = new Cast(builder, inLogos);
  const problems: Problem[] = [];
  const actions = new Map<Sentence, Action | undefined>();
  for (const { sentence, matches } of matched) {
    const [match, other] = matches;
    const here = `${sentence.place.file}:${sentence.place.line}`;
    if (!match) {
      const message = `no phrase matches: ${sentence.text}`;
      problems.push({ code: "NR-FEATURE-UNKNOWN", at: here, message, ...glossary.adviceFor(sentence) });
    } else if (other) {
      const message = `two phrases match this sentence: "${match.phrase.text}" and "${other.phrase.text}"`;
      problems.push({ code: "NR-FEATURE-PHRASE", at: here, message, hint: "Change one of them." });
    } else if (problems.length === 0) {
      // Stop after an invalid step, because later steps may depend on what it should have declared.
      try {
        actions.set(
          sentence,
          cast.read(sentence, match.given, () => match.phrase.read(cast, match.given)),
        );
      } catch (thrown) {
        problems.push(problemOf(thrown, here));
      }
    }
  }
  const acts = [...actions.values()].some((action) => action !== undefined);
  if (problems.length === 0) problems.push(...emptiness(cast, acts, at));
  setNetwork(builder, cast);
  const plan = atSite(at, () => {
    // Add no requirements to an invalid scenario, so that it is reported on every kind of node instead of being
    // skipped.
    for (const need of problems.length === 0 ? cast.needs : []) {
      if (isBuildPart(need)) builder.needs(need);
      else builder.needs(need === "logos" ? { nodeKind: need } : { backend: need });
    }
    if (acts) builder.steps((steps) => perform(new Stage(steps, cast), actions));
    return builder.build();
  });
  return problems.length === 0
    ? plan
    : refusedPlan(plan, new RefusedPlan(`the scenario "${scenario.title}"`, problems));
}

/**
 * Sets a plan's title, tags and lines directly instead of through the builder. Gherkin allows more characters in a tag,
 * and only the parser knows a scenario's lines.
 */
function marked(plan: WrittenPlan, { title, rule, tags, spans }: FeatureScenario): WrittenPlan {
  return {
    ...plan,
    marks: { ...(plan.marks ?? NO_MARKS), ...(title !== "" && { title }), ...(rule && { rule }), tags, spans },
  };
}

/** Returns the plan of an unsupported scenario. It is skipped, and is refused if the user selects it by name. */
function skipped(builder: ScenarioBuilder, reason: string, at: string): WrittenPlan {
  const plan = atSite(at, () =>
    builder
      .topologyWith((t) => t.validators(1))
      .skip(reason)
      .build(),
  );
  const message = `the scenario can't run, because ${reason}`;
  const hint = "Run its file or folder, which skips it.";
  return refusedPlan(plan, new RefusedPlan("the scenario", [{ code: CODE, at, message, hint }]));
}

function problemOf(thrown: unknown, at: string): Problem {
  if (thrown instanceof CodedError) return { code: thrown.code, at, message: thrown.message, hint: thrown.hint ?? "" };
  const message = `the phrase threw while the scenario was planned: ${errorText(thrown)}`;
  return { code: "NR-FEATURE-PHRASE", at, message, hint: "Correct its function plan." };
}

/**
 * Rejects a scenario that only declares things, because it would pass without testing anything. Also rejects one that
 * mixes a timed run with steps.
 */
function emptiness({ timedRun }: Cast, acts: boolean, at: string): Problem[] {
  if (acts === timedRun.has("run")) {
    const message = acts ? "the scenario has both a timed run and steps" : "no sentence of the scenario does anything";
    return [{ code: CODE, at, message, hint: 'Either start nodes and check them, or end with "When run scenario".' }];
  }
  if (timedRun.size === 0 || !acts) return [];
  const message = "the scenario has steps, so its topology and run duration would have no effect";
  return [{ code: CODE, at, message, hint: 'Use "I have a cluster with capacity of 2 nodes" instead.' }];
}

async function perform(stage: Stage, actions: ReadonlyMap<Sentence, Action | undefined>): Promise<void> {
  for (const [{ keyword, text, place }, action] of actions) {
    await stage.steps.step(keyword + text, async () => await action?.(stage), { source: place, mayBeEmpty: !action });
  }
}
