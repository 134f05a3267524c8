/**
 * Writes a page and a scenario for each new bug that no finding describes, such as an answer that differs. A finding's
 * own page gets the evidence of the comparison.
 */

import { realpathSync } from "node:fs";
import { join } from "node:path";
import { logErrors } from "../../expectations/log-errors.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { makePrivateFolder } from "../../host/files/disk-errors.ts";
import { isOwnFile, isTaken } from "../../host/files/own-files.ts";
import type { WrittenDocument, WrittenProgram } from "../../plan/written.ts";
import type { Findings } from "../explore/findings.ts";
import type { FindingsOptions } from "../explore/saved-scenarios.ts";
import { scenarioSource } from "../generate/print.ts";
import { withExpectation } from "../generate/themes/theme.ts";
import type { Disagreement } from "../observed.ts";
import { lenderOf, proofsOf, runCommand } from "../store/failure-file.ts";
import { fewWords } from "../triage/finding-title.ts";
import { block, code, isUnedited, prose, sealed } from "../triage/markdown.ts";
import { stepsInWords } from "../triage/steps-in-words.ts";
import type { Entry } from "./entry.ts";
import { entriesOf, type Outcome, symptomsOf } from "./outcome.ts";
import { programsFor } from "./places.ts";
import type { Description } from "./question.ts";
import type { Questions } from "./questions.ts";
import { SPLIT } from "./split.ts";
import { quoteOf } from "./text.ts";
import { nodeOf } from "./titles.ts";

/** The files in this folder don't end in `.scenario.ts`, so no search runs them as saved findings. */
export const DIFFERENCES_FOLDER = "differences";

type Place = Pick<FindingsOptions, "saved" | "session" | "setting"> & {
  readonly findings: Pick<Findings, "addComparison" | "listDifferences">;
};

/**
 * Writes the missing pages, and returns the outcome with their paths.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export function withPages(outcome: Outcome, questions: Questions, place: Place): Outcome {
  const pages = new Map<Entry, string>();
  const { new: fresh, undecided } = entriesOf(outcome);
  for (const entry of [...fresh, ...undecided]) {
    const symptoms = symptomsOf(entry, outcome).map((one) => ({ line: lineAbout(one), isPrivate: one.isPrivate }));
    if (entry.page && entry.evidence) place.findings.addComparison(entry.page, { rate: entry.evidence, symptoms });
  }
  for (const entry of fresh.filter(({ page }) => page === undefined)) {
    const named = questions.decider.questions.filter((one) => place.session.hide(one.name) === entry.name);
    const ofSplit = entry.name === SPLIT ? questions.splits : [];
    const described = [...named, ...ofSplit].find((one) => one.rule().state === "new")?.describe();
    const page = described && writePage(entry, described, symptomsOf(entry, outcome), place);
    if (page) pages.set(entry, page);
  }
  const confirmed = fresh.flatMap((entry) => [
    entry,
    ...symptomsOf(entry, outcome).filter(({ state }) => state === "new"),
  ]);
  place.findings.listDifferences(confirmed.map((entry) => ({ ...entry, page: pages.get(entry) })));
  const entries = outcome.entries.map((entry) => (pages.has(entry) ? { ...entry, page: pages.get(entry) } : entry));
  return { ...outcome, entries };
}

/**
 * Describes a symptom in Markdown. A chain split that is a symptom has no page of its own, so its line includes all its
 * evidence.
 */
function lineAbout(symptom: Entry): string {
  const { name, what, evidence, path } = symptom;
  const facts = [what, ...(name === SPLIT ? [evidence, quoteOf(symptom), path && `the logs are in ${path}`] : [])];
  return [code(name), prose(facts.filter(Boolean).join("; "))].filter(Boolean).join(": ");
}

function writePage(entry: Entry, described: Description, symptoms: readonly Entry[], place: Place): string | undefined {
  const { saved, session, setting } = place;
  const { best, disagreement } = described;
  const run = best?.first.run;
  if (!best || !run) return undefined;
  const folder = join(saved, DIFFERENCES_FOLDER);
  makePrivateFolder(folder, "file");
  const title = entry.title ?? entry.name;
  // The numbers and ids in the title of a differing answer change from run to run.
  const words = fewWords(session.hide(title).replace(/\b(\d\w*|\w{21,})/g, ""));
  const stem = freeStem(join(folder, words.join("-")), entry);
  const document = failingOn(described, run.document);
  const how = { clock: run.clock ?? "real", proofs: proofsOf(document, session) } as const;
  const command = runCommand(session.shown(`${stem}.ts`), setting, session, how);
  const lender = setting.original && lenderOf(setting.original, realpathSync(folder));
  const heading = [title, command];
  const { hide } = session;
  const source = scenarioSource(hide(document), hide(heading), hide(lender), hide(programsOf(described, document)));
  const also = symptoms.map((one) => `- ${lineAbout(one)}`);
  const steps = stepsInWords(hide(document)).map((step, i) => `${i + 1}. ${prose(step)}`);
  const parts = [
    `# ${prose(title)}`,
    ...(entry.isPrivate ? ["**Keep this page private.** A stranger may be able to cause this bug."] : []),
    `${code(entry.name)}${entry.what ? `: ${prose(entry.what)}` : ""}`,
    ...(entry.evidence ? [`Evidence: ${prose(entry.evidence)}.`] : []),
    ...(entry.said ? [`This is what ${nodeOf(entry.saidBy)} logged:`, block(hide(entry.said), "text")] : []),
    ...(disagreement ? answersOf(hide(disagreement)) : []),
    ...(also.length > 0 ? ["## The same runs have also shown", also.join("\n")] : []),
    "## How to repeat it",
    steps.join("\n"),
    block(command, "sh"),
    ...(disagreement ? ["Only a comparison compares the nodes, so this run may pass although they differ."] : []),
    block(source, "ts"),
    ...(run.folder ? [`The logs of the first run are in ${code(session.shown(run.folder))}.`] : []),
  ];
  writeFileAtomicallySync(`${stem}.ts`, source);
  writeFileAtomicallySync(`${stem}.md`, sealed(hide(parts)));
  return session.shown(`${stem}.md`);
}

function answersOf({ request, subject, nodes, values }: Disagreement): string[] {
  const answers = ["old", "new"].map((build, i) => `- The ${build} build on ${nodes[i]}: ${code(values[i] ?? "")}`);
  const asked = request === undefined ? [] : ["Both nodes got this request:", block(request)];
  return ["## What differs", ...asked, `They differ in ${code(subject)}:`, answers.join("\n")];
}

/** Adds the check that makes a scenario fail on a logged error or a known bug. Other bugs get no extra check. */
function failingOn({ observation }: Description, document: WrittenDocument): WrittenDocument {
  if (observation?.topic === "known bug") return { ...document, failOnKnownFaults: true };
  const stem = observation?.lead?.stem;
  return stem === undefined ? document : withExpectation(document, logErrors.kind, { failOn: [stem] });
}

/** Returns both builds, each with the nodes that run it. Returns no programs for a scenario of a single build. */
function programsOf({ best }: Description, document: WrittenDocument): readonly WrittenProgram[] {
  if (best?.side !== "mixed") return [];
  const { both, programs = [] } = best.scenario.jobFor("mixed", 1);
  return both ? programsFor(document, both) : programs;
}

/**
 * Returns a path without an extension that is free, or has only unedited files of an earlier comparison for this entry.
 */
function freeStem(wanted: string, { name }: Entry): string {
  for (let number = 1; ; number++) {
    const stem = number === 1 ? wanted : `${wanted}-${number}`;
    const file = `${stem}.ts`;
    // The page quotes the whole scenario file, so the page's checksum also reveals edits to that file.
    const isOurs = (page: string) =>
      isUnedited(page) &&
      page.includes(`\n${code(name)}`) &&
      (!isTaken(file) || isOwnFile(file, (source) => page.includes(block(source, "ts"))));
    if (isTaken(`${stem}.md`) ? isOwnFile(`${stem}.md`, isOurs) : !isTaken(file)) return stem;
  }
}
